/**
 * Defines the command `watch`, which prints changes and other events of a host as they happen.
 */
import { isatty } from 'node:tty'
import type { Command } from 'commander'
import type { Doubt } from '../../lib/host/core/coherence.js'
import type { ChangeView } from '../../lib/host/core/change-view.js'
import { flag } from '../common/flags.js'
import { figure, plain, shownValue } from '../common/text.js'
import { asks, begin, type AskFlags } from './shared.js'

type WatchFlags = AskFlags & { kind?: string; old?: boolean; count?: number }

export function watchCommand(program: Command): void {
  asks(program.command('watch [pattern]')).summary('print changes of values as they happen')
    .description(
      'Prints changes of the names that match a pattern (* is any text, ? any one character). ' +
        'Also prints hosts that connect and disconnect. A slow reader gets only the newest change of each name.'
    )
    .addOption(flag('--kind <kind>', 'changes of one kind only'))
    .addOption(flag('--old', 'start with the stored changes'))
    .addHelpText(
      'after',
      '\nExamples:\n  $ pull-gossip watch\n' +
        "  $ pull-gossip watch 'calls/*' --kind counter --json | jq 'select(.event == \"change\").value'"
    )
    .action(watch)
}

async function watch(pattern: string | undefined, flags: WatchFlags): Promise<void> {
  const { client, terminal } = await begin(flags)
  const query = new URLSearchParams()
  if (pattern !== undefined) query.set('names', pattern)
  if (flags.kind !== undefined) query.set('kind', flags.kind)
  if (flags.old === true) query.set('old', '1')
  const signal = interrupted()
  for await (const { event, data } of client.events(`/events?${query}`, signal)) {
    const at = Date.now()
    const text = (): string => (
      event === 'change' ? changed(data as ChangeView & { value: string }) : happened(event, data as Happened)
    )
    await terminal.item({ event, at, ...(data as object) }, () => `${terminal.paint('gray', timeOf(at))}  ${plain(text())}`)
  }
}

/** Formats a change: the name, its current value, and the host that wrote it. */
function changed({ host, kind, name, value }: ChangeView & { value: string }): string {
  return `${kind} ${plain(name)} = ${plain(value)}  (${plain(host)})`
}

/** The fields of events other than changes. */
type Happened = {
  host?: string
  coherent?: boolean
  doubts?: readonly Doubt[]
  code?: string
  count?: number
  by?: 'us' | 'peer'
  kind?: string
  name?: string
  kept?: number
}

/** Formats an event other than a change. A newer host may send unknown events. */
export function happened(event: string, data: Happened): string {
  const { host = '', coherent = event === 'coherent', doubts = [], code, count = 0, by, kind, name = '' } = data
  const state = coherent ? 'coherent' : `not coherent: ${doubts.map((doubt) => `${plain(doubt.host)} ${doubt.why}`).join(', ')}`
  if (event === 'host') return `watching at ${plain(host)}, which is ${state}`
  if (event === 'coherent' || event === 'incoherent') return state
  if (event === 'refused') return `refused ${by === 'us' ? 'here, from' : 'by'} ${plain(host)}: ${code} (${figure(count)})`
  if (event === 'delete' && data.kept !== undefined)
    return `${kind} ${plain(name)} lost one identity's part, and stays  (${plain(host)})`
  if (event === 'delete') return `${kind} ${plain(name)} was deleted  (${plain(host)})`
  if (event === 'expire') return `${kind} ${plain(name)} has ended`
  return `${event} ${host === '' ? shownValue(data) : plain(host)}`
}

/** Formats the local time of day. */
function timeOf(at: number): string {
  return new Date(at).toTimeString().slice(0, 8)
}

/** Returns a signal that aborts at SIGINT or SIGTERM. The exit code is then 130 or 143. */
export function interrupted(): AbortSignal {
  const abort = new AbortController()
  for (const [signal, code] of [['SIGINT', 130], ['SIGTERM', 143]] as const) {
    process.once(signal, () => {
      process.exitCode = code
      abort.abort()
    })
  }
  // Ignore SIGHUP without a terminal. `nohup` does that too, but Node resets it at startup.
  if (![0, 1, 2].some((descriptor) => isatty(descriptor))) process.on('SIGHUP', () => {})
  return abort.signal
}
