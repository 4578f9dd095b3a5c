/**
 * Defines the commands `emit` and `listen`, which use the event bus of the network.
 */
import type { Command } from 'commander'
import type { Gap } from '../../lib/protocol/events/topic-readers.js'
import type { Json } from '../../lib/base/json.js'
import { requestBytesMax } from '../common/limits.js'
import type { HostClient } from '../common/host-client.js'
import { decodeLine, decoderOf, LineSplitter } from '../count/line-splitter.js'
import { exits, Failure } from '../common/exit-codes.js'
import { flag, numberFlag } from '../common/flags.js'
import { jsonArgument } from '../common/parse-number.js'
import type { EmitAnswer } from '../http/routes/bus.js'
import type { Terminal } from '../common/terminal.js'
import { span } from '../common/parse-time.js'
import { figure, plain } from '../common/text.js'
import { asks, begin, repeats, printAnswer, printRepeated, type AskFlags } from './shared.js'
import { interrupted } from './watch.js'

type EmitFlags = AskFlags & { text?: boolean; lines?: boolean; settle?: number; once?: string }
type ListenFlags = AskFlags & { old?: boolean; count?: number }
type StreamItem = { host: string; name: string; args: readonly Json[]; events: number | null; atMost?: boolean } & Gap

export function busCommands(program: Command): void {
  repeats(asks(program.command('emit <event> [json...]'))).summary('send an event to all hosts')
    .description(
      'Emits an event with JSON arguments: every listener hears it once, ' +
        'in the order in which its host emitted it. An absent host hears it later, if that host kept running or has a journal. ' +
        'Events are kept within the limits bufferMax and bufferMs.'
    )
    .addOption(flag('--text', 'the arguments are text, not JSON'))
    .addOption(flag(
      '--lines',
      'emit one event for each line of stdin, with the line as its argument. With --once NAME the notes are NAME/1, ' +
        'NAME/2 and so on, and the same lines can be sent again'
    ))
    .addOption(
      flag('--settle <span>', 'how long to wait until all hosts acknowledge it; exit code 1 if they do not')
        .argParser(span)
    )
    .addHelpText(
      'after',
      `\nExamples:\n  $ pull-gossip emit deploy '"v1.2.3"' '{"by":"alice"}'\n` +
        `  $ pull-gossip emit say 'any text' --text --settle 5s\n  $ jq -c '.orders[]' day.json | pull-gossip emit order --lines`
    )
    .action(emit)
  asks(program.command('listen [pattern]')).summary('print events as they arrive')
    .description(
      'Prints events whose names match a pattern (* is any text, ? any one character). Also prints gaps: ' +
        'events that no host keeps any more. A slow reader loses the oldest events, and gets their number.'
    )
    .addOption(flag('--old', 'start with the events that the host has buffered'))
    .addOption(numberFlag('--count <n>', 'exit after n events'))
    .addHelpText(
      'after',
      '\nExamples:\n  $ pull-gossip listen\n  $ pull-gossip listen deploy --count 1 && ./restart\n' +
        "  $ pull-gossip listen 'call*' --json | jq 'select(.event == \"heard\").args[0]'"
    )
    .action(listen)
}

async function emit(event: string, given: readonly string[], flags: EmitFlags): Promise<void> {
  if (flags.lines === true) return emitLines(event, given, flags)
  const args = argumentsIn(given, flags)
  const { client, terminal } = await begin(flags)
  const answer = await post(client, event, args, flags.settle, flags.once)
  printAnswer(terminal, flags, answer, ({ connected }) => (
    connected === 0 ? '' : `${figure(connected)} ${connected === 1 ? 'host is' : 'hosts are'} connected`
  ))
  printRepeated(terminal, answer)
  if (!terminal.json) warn(terminal, answer)
  if (answer.settled === false) process.exitCode = exits.failed
}

function argumentsIn(given: readonly string[], { text }: EmitFlags): readonly unknown[] {
  return text === true ? given : given.map(jsonArgument)
}

async function post(
  client: HostClient,
  event: string,
  args: readonly unknown[],
  settle?: number,
  once?: string
): Promise<EmitAnswer> {
  return await client.post(`/bus/${encodeURIComponent(event)}`, { args, settleMs: settle ?? null, once }, settle) as EmitAnswer
}

/**
 * Emits one event for each line of stdin. An error names its line and the number of earlier events.
 */
async function emitLines(event: string, given: readonly string[], flags: EmitFlags): Promise<void> {
  if (given.length > 0) throw new Failure('with --lines the arguments come from stdin; nothing was emitted.', exits.usage)
  const { client, terminal } = await begin(flags)
  let [line, emitted, repeated] = [0, 0, 0]
  /** The first answer that lacks acknowledgements, or else the last. Its warnings are printed. */
  let last: EmitAnswer | null = null
  for await (const text of linesOf(process.stdin as AsyncIterable<Buffer>)) {
    line += 1
    if (text?.trim() === '') continue
    try {
      if (text === null)
        throw new Failure('this is not text in UTF-8; convert it with `iconv -f ENCODING -t UTF-8`.', exits.usage)
      const answer = await post(client, event, argumentsIn([text], flags), flags.settle, flags.once && `${flags.once}/${line}`)
      if (answer.repeated === true) repeated += 1
      else emitted += 1
      if (last?.settled !== false) last = answer
    } catch (error) {
      if (!(error instanceof Failure)) throw error
      throw new Failure(
        `line ${line}: ${error.message} ${figure(emitted)} ${emitted === 1 ? 'event was' : 'events were'} emitted before it.`,
        error.exitCode,
        error.code
      )
    }
  }
  terminal.answer({ emitted, repeated }, () => (
    `${figure(emitted)} emitted${repeated === 0 ? '' : `, ${figure(repeated)} before`}`
  ))
  if (last !== null && !terminal.json) warn(terminal, last)
  if (last?.settled === false) process.exitCode = exits.failed
}

/** Yields the lines of a text in any form that `count` reads, and null for a line that is not text. */
async function* linesOf(input: AsyncIterable<Buffer>): AsyncGenerator<string | null> {
  // Loaded here, because zlib would slow the start of every command.
  const { textOf } = await import('../count/unpack.js')
  const [lines, decoder] = [new LineSplitter(requestBytesMax), decoderOf()]
  for await (const piece of textOf(input)) for (const line of lines.take(piece)) yield decodeLine(line, decoder)
  for (const line of lines.end()) yield decodeLine(line, decoder)
}

/** Warns if some hosts may not get the event. */
function warn(terminal: Terminal, { connected, drained, settled, why }: EmitAnswer): void {
  if (connected === 0) terminal.note('no host is connected: the event is kept for hosts that come back')
  if (!drained) terminal.note('the buffer for absent hosts is full: the oldest events will be dropped')
  if (settled === false) {
    terminal.note(`not acknowledged by all hosts in time; the event was emitted${why === undefined ? '' : `: ${why}`}`)
  }
}

async function listen(pattern: string | undefined, flags: ListenFlags): Promise<void> {
  const { client, terminal } = await begin(flags)
  const query = new URLSearchParams({
    ...(pattern === undefined ? {} : { names: pattern }),
    ...(flags.old === true ? { old: '1' } : {})
  })
  let left = flags.count ?? Infinity
  for await (const { event, data } of client.events(`/bus?${query}`, interrupted())) {
    if (terminal.json || event === 'heard') await terminal.item({ event, ...(data as object) }, () => heard(data as StreamItem))
    else terminal.note(noted(event, data as StreamItem))
    if (event === 'heard') left -= 1
    if (left === 0) return
  }
}

function heard({ name, args, host }: StreamItem): string {
  return `${plain([name, ...args.map((arg) => JSON.stringify(arg))].join(' '))}  (${plain(host)})`
}

/** Formats a stream item that is not a bus event, for stderr. */
function noted(event: string, { host, events, atMost, from, to }: StreamItem): string {
  if (event === 'host') return `listening at ${plain(host)}`
  if (event === 'skipped' && events === null) return 'the host restarted: events that it heard before may be missing'
  if (event === 'skipped') {
    return `${atMost === true ? 'up to ' : ''}${figure(events ?? 0)} events were skipped: they were read too slowly`
  }
  return `gap: ${figure(to - from + 1)} events of ${plain(host)} were dropped before they arrived here`
}
