/**
 * Defines the commands `budget`, `window` and `distinct`.
 */
import type { Command } from 'commander'
import { isWhole } from '../../lib/base/limits.js'
import { isSpan } from '../../addons/kinds/window/window-kind.js'
import { reclaimsMax } from '../common/limits.js'
import { exits, Failure } from '../common/exit-codes.js'
import { endingFlag, flag, numberFlag } from '../common/flags.js'
import { wholeDigits } from '../common/parse-number.js'
import { figure, plain } from '../common/text.js'
import { span } from '../common/parse-time.js'
import { ask, asks, begin, reads, repeats, printAnswer, printRepeated, type AskFlags, type Coherent } from './shared.js'
import { list, lists, type ListFlags } from './name-list.js'
import { namesOf } from './name-pages.js'

type Budgeted = Coherent & { value: { available: number; left: number }; spent?: boolean; reclaimed?: number; repeated?: boolean }
type Counted = Coherent & { value: number; added?: boolean }
type EndingFlags = AskFlags & { expire?: number | 'never' }
type GrantFlags = EndingFlags & { once?: string }
type SpendFlags = AskFlags & { wait?: number; once?: string }
type WindowFlags = AskFlags & { span?: number; max?: number }

const spanFlag = (): ReturnType<typeof flag> => (
  flag(
    '--span <span>',
    'the length of the window, like 10s or 1h; default 1m. Each span has its own counts, so use the same span to add and to read'
  ).argParser(span)
)
const example = (text: string): string => `\nExample:\n  $ pull-gossip ${text}`

export function addedCommands(program: Command): void {
  budgetCommand(program)
  const window = program.command('window').summary('count the events of the last minute or other span, as for a rate limit')
    .description('Windows: how often something happened in the last minute, or another span.')
  asks(window.command('add <name> [n]')).description('Adds n (default 1) at the current time, and prints the value.')
    .addOption(spanFlag())
    .addOption(numberFlag('--max <n>', 'add nothing if the value would exceed n; exit code 1 in that case', 0))
    .addHelpText(
      'after',
      '\nExamples:\n  $ pull-gossip window add calls\n' +
        '  $ pull-gossip window add logins/ann --max 5 && echo let in'
    )
    .action(async (name: string, n: string | undefined, flags: WindowFlags) => (
      count(`/windows/${encodeURIComponent(name)}${spanOf(flags)}`, { add: whole('n', n ?? '1'), max: flags.max }, flags)
    ))
  reads(window.command('get <name>')).description('Prints the count within the span.').addOption(spanFlag())
    .addHelpText('after', example('window get calls --span 1h'))
    .action(async (name: string, flags: WindowFlags) => (
      count(`/windows/${encodeURIComponent(name)}${spanOf(flags)}`, null, flags)
    ))
  const distinct = program.command('distinct').summary('estimate how many different texts were added, such as visitors')
    .description('Distinct counts: about how many different texts were added, to 1.6 %, in constant memory.')
  asks(distinct.command('add <name> <text...>')).description('Counts texts that were not counted before; prints the value.')
    .addOption(endingFlag())
    .addHelpText('after', example('distinct add callers ann bob'))
    .action(async (name: string, texts: string[], flags: EndingFlags) => (
      count(`/distinct/${encodeURIComponent(name)}`, { add: texts, expire: flags.expire ?? null }, flags)
    ))
  reads(distinct.command('get <name>')).description('Prints about how many different texts were added.')
    .addHelpText('after', example('distinct get callers'))
    .action(async (name: string, flags: AskFlags) => count(`/distinct/${encodeURIComponent(name)}`, null, flags))
}

function budgetCommand(program: Command): void {
  const budget = program.command('budget').summary('grant and spend an amount that the hosts together never overspend')
    .description('Budgets: amounts that all hosts together never overspend, connected or not.')
  repeats(asks(budget.command('grant <name> <n>'))).description('Adds n to the budget, and prints the remainder.')
    .addOption(endingFlag())
    .addHelpText('after', example('budget grant ann 100 --expire 30d'))
    .action(async (name: string, n: string, flags: GrantFlags) => {
      await ask<Budgeted>(
        flags,
        `/budgets/${encodeURIComponent(name)}`,
        { grant: whole('n', n), expire: flags.expire ?? null, once: flags.once },
        ({ value }) => String(value.left)
      )
    })
  repeats(asks(budget.command('spend <name> [n]'))).description('Spends n (default 1). Prints yes or no; exit code 1 for no.')
    .addOption(flag('--wait <span>', 'how long to wait for rights from other hosts, like 2s').argParser(span))
    .addHelpText('after', example('budget spend ann 5 --wait 2s && echo served'))
    .action(spend)
  asks(budget.command('reclaim [name]'))
    .description(
      'Takes over the unspent rights of earlier lives of this host, and prints the amount. Without a name, ' +
        'it does so for all budgets. Use it only when this host is coherent, and no earlier life or copy of it runs. ' +
        'Otherwise a budget can be overspent.'
    )
    .addHelpText('after', example('budget reclaim ann'))
    .action(reclaim)
  reads(budget.command('get <name>')).description('Prints the remainder, and how much of it this host can spend now.')
    .addHelpText('after', example('budget get ann'))
    .action(async (name: string, flags: AskFlags) => {
      await ask<Budgeted>(flags, `/budgets/${encodeURIComponent(name)}`, null, ({ value }) => (
        `${figure(value.left)} left, ${figure(value.available)} of it here`
      ))
    })
  lists(budget.command('ls [text]'))
    .description(
      'Lists the budgets whose names contain the text, or all. Prints the amounts granted, spent and left, ' +
        'summed over all hosts.'
    )
    .addHelpText(
      'after',
      '\nExamples:\n  $ pull-gossip budget ls ann\n' +
        '  $ pull-gossip budget ls --prefix credit/ --csv --require-coherent > bill.csv'
    )
    .action((text: string | undefined, flags: ListFlags) =>
      list(
        text,
        { ...flags, kind: 'budget' },
        {
          command: 'budget ls',
          columns: ['name', 'granted', 'spent', 'left'],
          itemOf: ({ name, value, granted = 0 }) => ({ name, granted, spent: granted - Number(value), left: Number(value) }),
          text: ({ name, granted, spent: gone, left }, terminal) => (
            `${plain(name)}  ${terminal.paint('bold', figure(left))} left of ${figure(granted)}, ${figure(gone)} spent`
          )
        }
      )
    )
}

async function spend(name: string, n: string | undefined, flags: SpendFlags): Promise<void> {
  const { client, terminal } = await begin(flags)
  const amount = whole('n', n ?? '1')
  const answer = await client.post(
    `/budgets/${encodeURIComponent(name)}`,
    { spend: amount, waitMs: flags.wait, once: flags.once },
    flags.wait
  ) as Budgeted
  printAnswer(terminal, flags, answer, ({ spent }) => (spent === true ? 'yes' : 'no'))
  printRepeated(terminal, answer)
  if (answer.spent === true) return
  process.exitCode ??= exits.failed
  // Without this note, a customer who has money would look like one who has none.
  if (!terminal.json && answer.value.left >= amount) {
    terminal.note(
      `other hosts hold the rest${flags.wait === undefined ? ': --wait 2s waits for it' : ', and did not hand it over in time'}`
    )
    terminal.note(
      'if a host has crashed or lost power, its share may be frozen: ' +
        '`pull-gossip budget reclaim NAME` at that host takes it back'
    )
  }
}

async function reclaim(name: string | undefined, flags: AskFlags): Promise<void> {
  const { client, terminal } = await begin(flags)
  const take = async (one: string): Promise<Budgeted> => (
    await client.post(`/budgets/${encodeURIComponent(one)}`, { reclaim: true }) as Budgeted
  )
  if (name !== undefined) return printAnswer(terminal, flags, await take(name), ({ reclaimed }) => String(reclaimed))
  let [sum, whole]: [number, Coherent] = [0, { coherent: true }]
  const names = namesOf(client, 'budget')
  const takeNext = async (): Promise<void> => {
    for await (const one of names) {
      const { reclaimed = 0, coherent, doubts = [] } = await take(one)
      sum += reclaimed
      if (!coherent) whole = { coherent, doubts }
    }
  }
  // Each answer waits for the journal, which writes concurrent requests in one batch.
  await Promise.all(Array.from({ length: reclaimsMax }, takeNext))
  printAnswer(terminal, flags, { reclaimed: sum, ...whole }, ({ reclaimed }) => String(reclaimed))
}

/** Writes a value that is one number, and prints it. Only reads it if `body` is null. */
async function count(path: string, body: object | null, flags: AskFlags): Promise<void> {
  const answer = await ask<Counted>(flags, path, body, ({ value }) => String(value))
  if (answer.added === false) process.exitCode ??= exits.failed
}

function spanOf({ span: spanMs }: WindowFlags): string {
  if (spanMs === undefined) return ''
  if (isSpan(spanMs)) return `?spanMs=${spanMs}`
  throw new Failure('--span takes a whole number of seconds, like 1s, 10s or 1h, and at most 366d; nothing was changed.')
}

function whole(what: string, text: string): number {
  const n = Number(wholeDigits(what, text, exits.usage))
  if (isWhole(n)) return n
  throw new Failure(`${what} takes a whole number from 1 to 2^53 - 1, not ${text}; nothing was changed.`, exits.usage)
}
