/**
 * Runs `pull-gossip decode`: prints the messages captured from one direction of a connection.
 */
import { limits } from '../../lib/base/limits.js'
import { parseJson } from '../../lib/base/parse-json.js'
import type { Parsed, VectorEntry } from '../../lib/protocol/wire/parse.js'
import { parseAll } from '../../lib/protocol/wire/parse-optional.js'
import { textOf } from '../count/unpack.js'
import { exits, Failure, messageOf } from '../common/exit-codes.js'
import { framesOf } from './decode-frames.js'
import { Terminal } from '../common/terminal.js'
import { moment, plain, shownValue } from '../common/text.js'

export type DecodeFlags = { json?: boolean }

/** A capture may start or end inside a frame. Any other invalid frame sets exit code 2. */
export async function decode({ json }: DecodeFlags): Promise<void> {
  const terminal = new Terminal(json === true)
  const names = new Map<number, string>()
  let [frame, read] = [0, 0]
  const frames = framesOf(textOf(process.stdin as AsyncIterable<Buffer>), limits.frameBytesMax)
  for await (const { text, isWhole } of frames) {
    frame += 1
    try {
      if (text === null) throw new Error('it is not in UTF-8')
      for (const message of parseAll(parseJson(text), limits)) {
        await terminal.item(asJson(message, frame), () => formatMessage(message, frame, names))
      }
      read += 1
    } catch (error) {
      if (frame === 1 || !isWhole) {
        terminal.note(`frame ${frame} is left out: the capture ${frame === 1 ? 'begins' : 'ends'} within it`)
      } else {
        terminal.note(`frame ${frame} is invalid: ${messageOf(error)}`)
        process.exitCode = exits.usage
      }
    }
  }
  if (frame > 0 && read === 0) throw new Failure('this is not a capture of a connection between hosts, in UTF-8.', exits.usage)
}

function asJson(message: Parsed, frame: number): object {
  return parseJson(JSON.stringify({ frame, ...message }, (_, value: unknown): unknown => {
    if (value instanceof Map) return Object.fromEntries(value as Map<string, unknown>)
    return value instanceof Set ? [...value as Set<string>] : value
  })) as object
}

/** Formats one message for people. */
function formatMessage(message: Parsed, frame: number, names: Map<number, string>): string {
  const at = `${String(frame).padStart(4)}  ${message.type.padEnd(6)}  `
  switch (message.type) {
    case 'hello':
      return `${at}${hello(message)}`
    case 'proof':
    case 'rekey':
      return `${at}proves that it knows ${keysOf(message.proofs)}`
    case 'have':
      return `${at}${vectorOf(message, names)}`
    case 'change':
      return `${at}${changes(message, names).join(`\n${' '.repeat(14)}`)}`
    case 'ping':
      return `${at}sent ${moment(message.sentAt)}` +
        `${message.echo === 0 ? '' : `, echoes ${moment(message.echo)} held ${message.held} ms`}`
    case 'ask':
      return `${at}serve from ` +
        `${listed(message.stated, names)}${message.names.map(([kind, name]) => `, ${plain(kind)} ${plain(name)}`).join('')}`
    case 'forget':
      return `${at}${message.forget.length} boxes are superseded`
    case 'packet':
      return `${at}${shownValue(message.packet)}`
    case 'bye':
      return `${at}${plain(message.code)}${message.leave ? ', leaves' : ''}`
    case 'link':
      return `${at}choice ${message.choice}${message.keeps ? ', keeps' : ''}` +
        (message.uris.length === 0 ? '' : `, listens at ${message.uris.map(plain).join(' ')}`)
    case 'audit':
      return `${at}${audited(message)}`
    case 'members':
      return `${at}${membersOf(message)}`
    case 'signed':
      return `${at}the follows or digests of a signed store`
    case 'unknown':
      return `${at}a message of an unknown type`
  }
}

function keysOf({ length }: readonly string[]): string {
  return length === 1 ? 'a key' : `${length} keys`
}

function vectorOf(message: Extract<Parsed, { type: 'have' }>, names: Map<number, string>): string {
  const refused = [...message.refused ?? []].map(([code, count]) => `, refused ${count}: ${plain(code)}`)
  return `${stanceOf(message)} ${listed(message.stated, names)}; ` +
    `${message.sent} changes sent${refused.join('')}${message.more ? ', more follows' : ''}`
}

function membersOf({ rows }: Extract<Parsed, { type: 'members' }>): string {
  const entries = rows.map(([host, count, ageMs, state = '', uris = []]) => {
    return [plain(host), `count ${count}`, `${ageMs} ms ago`, plain(state), ...uris.map(plain)].join(' ').trimEnd()
  })
  return entries.join(', ') || 'refuses to exchange lists'
}

function stanceOf({ claim, partial }: Extract<Parsed, { type: 'have' }>): string {
  if (claim === null) return partial ? 'has served all it is allowed to, and is at' : 'is at'
  return claim === 'all' ? 'claims' : 'claims these'
}

function hello({ version, host, life, net, digest, features, nonce }: Extract<Parsed, { type: 'hello' }>): string {
  const more = [
    ...(net === null ? [] : [`net ${plain(net)}`]),
    `digest ${plain(digest)}`,
    ...(features.size === 0 ? [] : [`features ${[...features].map(plain).join(' ')}`]),
    ...(nonce === null ? [] : ['asks for the key'])
  ]
  return `${plain(host)}~${life}, version ${version}, ${more.join(', ')}`
}

/** Formats an audit message, with the hash tree addresses that it names. */
function audited({ nodes, lists, found, serve, asked, held, spans }: Extract<Parsed, { type: 'audit' }>): string {
  const at = (address: string): string => (address === '' ? 'the top' : address)
  const parts = [
    ...nodes.map(([address]) => `sums at ${at(address)}`),
    ...lists.map(([address, list]) => `${list === '' ? 'wants cells' : 'places'} at ${at(address)}`),
    ...(spans === null ? [] : [`${spans.sums.size} spans`]),
    ...(found === null ? [] : [`${found} differ`]),
    ...(serve === null ? [] : [`wants ${serve}`]),
    ...(asked === null ? [] : [`asks what is held of ${plain(asked.name)}`]),
    ...(held === null ? [] : [`holds ${plain(held)}`])
  ]
  return parts.join(', ')
}

function changes(
  { number, id, kind, seqs, names: named, parts, expires, bodies }: Extract<Parsed, { type: 'change' }>,
  names: Map<number, string>
): string[] {
  if (id !== null) names.set(number, id)
  let seq = 0
  return named.map((name, i) => {
    seq += seqs[i] ?? 0
    const part = parts?.[i] ?? ''
    const expire = expires?.said[i] ?? null
    const until = expire === null ? '' : `, ends ${moment(expire === 0 ? 'never' : expire)}`
    return `${plain(names.get(number) ?? `author ${number}`)} ${seq}: ` +
      `${plain(kind)} ${plain(name)}${part === '' ? '' : ` at ${plain(part)}`} ${shownValue(bodies[i])}${until}`
  })
}

/** Formats a version vector: each author, its sequence number, and the ranges held above it. */
function listed(stated: readonly VectorEntry[], names: Map<number, string>): string {
  if (stated.length === 0) return 'nothing new'
  return stated.map(({ key, have, dots }) => {
    const [, digits = '', id] = /^(\d+)(?:~(.*))?$/.exec(key) ?? []
    if (id?.includes('~') === true) names.set(Number(digits), id)
    const author = id?.includes('~') === true
      ? id
      : digits !== '' && id === undefined
      ? names.get(Number(digits)) ?? `author ${digits}`
      : key
    return `${plain(author)} to ${have}${dots.map(([from, to]) => ` +${from}–${to}`).join('')}`
  }).join(', ')
}
