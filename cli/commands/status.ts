/**
 * Defines the commands `names`, `peers`, `stats`, `health` and `explain`.
 *
 * Their routes are in `http/routes/status.ts`.
 */
import type { Command } from 'commander'
import { remedyOf } from '../../addons/journal/error-remedies.js'
import type { NodePeer } from '../../addons/node/node.js'
import type { Explanation } from '../../lib/host/store/explain-name.js'
import { exits } from '../common/exit-codes.js'
import { flag, numberFlag } from '../common/flags.js'
import { kinds } from '../common/kinds.js'
import { shownSpan } from '../common/parse-time.js'
import { groupPending } from '../common/not-sent-groups.js'
import type { Doubted, Row } from '../http/routes/status.js'
import type { Terminal } from '../common/terminal.js'
import { bytes, figure, moment, plain, shownValue, table } from '../common/text.js'
import type { Problems } from '../groups/response-types.js'
import { ask, asks, begin, reads, type AskFlags, type Coherent } from './shared.js'
import { list, lists, type ListFlags } from './name-list.js'

export function factCommands(program: Command): void {
  lists(program.command('names [text]')).summary('list the names in the store, with their values')
    .description('Lists the names that contain the text, or all names, with their values.')
    .addOption(flag('--kind <kind>', `one of ${kinds.join(', ')}`))
    .addOption(numberFlag('--top [count]', 'only the highest counters, the highest first').preset('10'))
    .addHelpText(
      'after',
      '\nExamples:\n  $ pull-gossip names\n  $ pull-gossip names calls/ --kind counter --json\n' +
        '  $ pull-gossip names --prefix votes/ --top 3\n' +
        '  $ pull-gossip names --prefix calls/2030-01/ --kind counter --csv > january.csv'
    )
    .action((text: string | undefined, flags: ListFlags) => (
      list(text, flags, { command: 'names', columns: ['kind', 'name', 'value'], itemOf: (row) => row, text: shownRow })
    ))
  reads(program.command('peers')).summary('list connected and missing peers')
    .description('Lists the connected, kept and expected peers: state, lag in changes, round trip, traffic.')
    .addHelpText('after', '\nExample:\n  $ pull-gossip peers')
    .action(peers)
  asks(program.command('stats')).summary("show a host's statistics, such as its memory and traffic")
    .description('Prints the traffic since the host started, and the size of its store.')
    .addHelpText('after', '\nExample:\n  $ pull-gossip stats --json')
    .action(stats)
  asks(program.command('health')).summary('check that a host is in sync with its peers, and accepts writes')
    .description(
      'Prints whether the host has heard from every expected host, since when, and why not. ' +
        'Also prints why writes are refused. Exit code 3 if the host is not coherent; ' +
        'otherwise 1 if its journal cannot be written, or if it cannot use its key file, follow file or tickets file.'
    )
    .addHelpText('after', '\nExample:\n  $ pull-gossip health || echo look after it')
    .action(health)
  asks(program.command('explain <name>')).summary('show which hosts have not received a value, and why')
    .description(
      'Prints the expiry of a name, the last changes of each author, and the peers that hold them. ' +
        'Then prints the changes that this host refused, and the reason for each peer that lacks a change.'
    )
    .addHelpText('after', '\nExample:\n  $ pull-gossip explain calls')
    .action(explain)
}

/** Formats a name and its value for people. */
function shownRow({ kind, name, value, elements, spans }: Row, terminal: Terminal): string {
  const more = elements === undefined
    ? spans?.map((one) => `${one.value} in ${shownSpan(one.spanMs)}`).join(', ')
    : figure(elements)
  const size = more === undefined ? '' : `  (${more})`
  return `${terminal.paint('gray', plain(kind).padEnd(14))}  ${plain(name)}  ${terminal.paint('bold', plain(value))}${size}`
}

async function peers(flags: AskFlags): Promise<void> {
  // Loaded here, because its Unicode tables would slow the start of every command.
  const { default: widthOf } = await import('string-width')
  await ask<Coherent & { value: NodePeer[] }>(flags, '/peers', null, ({ value }) => {
    if (value.length === 0) return 'nobody'
    const state = ({ connected, silent, synced }: NodePeer): string => (
      !connected ? 'away' : silent ? 'silent' : synced ? 'in sync' : 'catching up'
    )
    const rows = value.map((peer) => [
      plain(peer.host),
      state(peer),
      figure(peer.lag),
      peer.rttMs === null ? '–' : `${peer.rttMs.toFixed(1)} ms`,
      `${figure(peer.changesIn)} / ${figure(peer.changesOut)}`,
      `${bytes(peer.bytesIn ?? 0)} / ${bytes(peer.bytesOut ?? 0)}`,
      plain(peer.uri ?? '')
    ])
    return table([['host', 'state', 'lag', 'round trip', 'changes in / out', 'bytes in / out', 'address'], ...rows], widthOf)
  })
}

async function stats(flags: AskFlags): Promise<void> {
  const { client, terminal } = await begin(flags)
  const answer = await client.get('/stats') as Record<string, string | number | boolean>
  terminal.answer(
    answer,
    () =>
      table(
        Object.entries(answer).map((
          [key, value]
        ) => [
          key,
          typeof value === 'number' ? figure(value) : typeof value === 'boolean' ? (value ? 'yes' : 'no') : plain(value)
        ])
      )
  )
}

type Health =
  & { coherent: boolean; doubts: Doubted[]; since: number; host: string; oldKey?: string; oldFollows?: string }
  & Problems

/** Default explanations, for doubts that come without a cause. */
const meanings: Partial<Record<Doubted['why'], string>> = {
  silent: 'it is connected, but has sent nothing for a while',
  unclaimed: 'it is not in sync yet',
  unproven: 'it sends no checksum of its data',
  differs: 'its data differs, and is being repaired',
  missing: 'no host is connected to it; if it is gone for good, run pull-gossip members rm',
  unlisted: 'it does not report the hosts that it knows, so some may be missing here; both must be nodes that trust each other',
  visitor: 'it is taken for a visitor, so the names under _server/ are not shared; give all servers a key'
}

async function health(flags: AskFlags): Promise<void> {
  const { client, terminal } = await begin(flags)
  const answer = await client.get('/health', [503]) as Health
  const unused = Object.entries({
    'the old tickets stay': answer.oldTickets,
    'the old key stays': answer.oldKey,
    'the old follows stay': answer.oldFollows
  }).filter((entry): entry is [string, string] => entry[1] !== undefined)
  terminal.answer(answer, () => {
    const doubts = answer.doubts.map(({ host, why, since, cause = meanings[why] }) => (
      `\n  ${plain(host)}: ${why} since ${moment(since)}${cause === undefined ? '' : `: ${plain(cause)}`}`
    ))
    const said = answer.coherent ? terminal.paint('green', 'coherent') : terminal.paint('red', 'not coherent')
    const refused = answer.unwritable === undefined
      ? ''
      : `\n  ${terminal.paint('red', 'writes are refused')}: ${plain(answer.unwritable)}${remedyOf(answer.unwritable)}`
    const old = unused.map(([what, why]) => `\n  ${terminal.paint('red', what)}: ${plain(why)}`)
    return `${plain(answer.host)} is ${said} since ${moment(answer.since)}${doubts.join('')}${refused}${old.join('')}`
  })
  if (!answer.coherent) process.exitCode = exits.incoherent
  else if (answer.unwritable !== undefined || unused.length > 0) process.exitCode = exits.failed
}

async function explain(name: string, flags: AskFlags): Promise<void> {
  const path = `/explain/${encodeURIComponent(name)}`
  const { value } = await ask<Coherent & { value: Explanation[]; unfollowed?: string }>(
    flags,
    path,
    null,
    ({ value, unfollowed }) => (
      value.map(explained).join('\n') ||
      `nothing is known of that name here${
        unfollowed === undefined ? '' : `: this host does not follow its owner ${plain(unfollowed)}`
      }`
    )
  )
  if (value.length === 0) process.exitCode = exits.failed
}

/** Formats the explanation of one name of one kind. */
function explained({ kind, name, phase, expire, cells, refused }: Explanation): string {
  const list = (hosts: readonly string[]): string => hosts.map(plain).join(', ')
  return [
    `${plain(kind)} "${plain(name)}" is ${phase}; it ends: ${moment(expire)}`,
    ...cells.flatMap((cell) => [
      `  ${plain(cell.author)} wrote ${shownValue(cell.body)}${cell.part === '' ? '' : ` at ${plain(cell.part)}`} (its change ` +
      `${figure(cell.seq)}, ends: ${moment(cell.expire)})`,
      `    held here${cell.heldBy.length === 0 ? '' : ` and by ${list(cell.heldBy)}`}; ${
        cell.lackedBy.length > 0
          ? `not yet by ${list(cell.lackedBy)}`
          : cell.heldBy.length > 0
          ? 'no connected host lacks it'
          : 'no other host is connected'
      }`
    ]),
    ...refused.map(({ author, seq, code, peer }) => (
      `  REFUSED change ${figure(seq)} of ${plain(author)} from ${plain(peer ?? 'an unnamed peer')}: ${code}`
    )),
    // The reasons come last, so that they stay on the screen after many cells.
    ...groupPending(cells).map(({ host, why, summary, reason }) => `  ${plain(host)} ${summary}: ${reason} (${plain(why)})`)
  ].join('\n')
}
