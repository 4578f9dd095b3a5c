/**
 * Defines the JSON schemas that several routes share, and builds schemas of objects and arrays.
 */
import type { Json } from '../../../lib/base/json.js'
import type { DoubtReason } from '../../../lib/host/core/coherence.js'
import type { PeerView, Statistics } from '../../../lib/host/core/peer-view.js'

export type Schema = { [keyword: string]: Json }

export type Fields = Record<string, Schema>

const typed = (type: string | string[]) => (description?: string): Schema => (
  description === undefined ? { type } : { type, description }
)

export const text = typed('string')
/** Without a format, generators choose numbers of 32 bits. */
export const whole = (description?: string): Schema => ({ ...typed('integer')(description), format: 'int64' })
export const real = (description?: string): Schema => ({ ...typed('number')(description), format: 'double' })
export const truth = typed('boolean')
export const textOrNull = typed(['string', 'null'])

export const anyJson = (description: string): Schema => ({ description })
export const oneOf = (words: readonly string[], description: string): Schema => ({ ...text(description), enum: [...words] })
export const yes: Schema = { type: 'boolean', const: true }
export const mapOf = (values: Schema): Schema => ({ type: 'object', additionalProperties: values })
export const arrayOf = (items: Schema): Schema => ({ type: 'array', items })

/** Later versions may add fields, so the schema allows others. */
export function objectOf(required: Fields, optional: Fields = {}): Schema {
  return { type: 'object', properties: { ...required, ...optional }, required: Object.keys(required) }
}

export const ref = (name: 'Doubt' | 'Error' | 'Row' | 'Peer' | 'Member' | 'Explanation'): Schema => ({
  $ref: `#/components/schemas/${name}`
})

export const instant = (what: string): Schema => real(`${what}, in milliseconds since 1970.`)

export const until: Schema = {
  anyOf: [real(), { type: 'string', const: 'never' }, { type: 'null' }],
  description: 'When the name expires, in milliseconds since 1970, or "never".'
}

/** An answer that says whether the host is coherent. */
export function answerOf(required: Fields, optional: Fields = {}): Schema {
  return objectOf(
    { ...required, coherent: truth('Whether the host has heard from every expected host.') },
    { doubts: arrayOf(ref('Doubt')), ...optional }
  )
}

export const statistics: Record<keyof Statistics, Schema> = {
  recv: whole('Frames received.'),
  recvChanges: whole('Changes received.'),
  sent: whole('Frames sent.'),
  sentChanges: whole('Changes sent.'),
  recvBytes: whole(),
  sentBytes: whole(),
  duplicates: whole('Received changes that this host already held.'),
  refused: whole('Received changes that this host refused.'),
  unknown: whole('Messages of unknown types.'),
  misled: whole('False claims that this host holds a change.'),
  rounds: whole('Comparisons of checksums.'),
  audits: whole('Comparisons that found a difference.'),
  differences: whole('About how many names or cells differed.'),
  mended: whole('Changes that repaired differences.'),
  cells: whole('Stored changes.'),
  historyCells: whole('About how many of the cells are history.'),
  historyBytes: whole('About how many of the bytes are history.'),
  bytes: whole('Bytes that count against bytesMax.'),
  authors: whole(),
  peers: whole('Open streams.')
}

const byCode = mapOf(whole())

const peer: Record<Exclude<keyof PeerView, 'obstacle'>, Schema> = {
  host: text(),
  id: textOrNull('The label of its stream.'),
  connected: truth(),
  silent: truth(),
  synced: truth(),
  lag: whole('Changes that the peer has not acknowledged.'),
  rttMs: { ...real(), type: ['number', 'null'] },
  changesIn: whole(),
  changesOut: whole(),
  bytesIn: whole(),
  bytesOut: whole(),
  differs: real(),
  duplicates: whole(),
  paced: whole(),
  refused: byCode,
  refusedByPeer: byCode
}

const reasons: DoubtReason[] = [
  'disconnected',
  'silent',
  'unclaimed',
  'refused',
  'differs',
  'unproven',
  'missing',
  'unlisted',
  'visitor'
]

const change = { author: text('HOST~LIFE'), seq: whole(), part: text() }

export const components: Record<Parameters<typeof ref>[0], Schema> = {
  Error: objectOf(
    { code: text('See docs/operations/http.md and docs/reference/errors.md.'), message: text() },
    {
      written: { type: ['boolean', 'null'], description: 'True: the write happened, but is not safe yet. Null: it may be lost.' }
    }
  ),
  Doubt: objectOf(
    {
      host: text('A host whose writes may be missing.'),
      why: text(`For example ${reasons.join(', ')}.`),
      since: instant('When the reason began')
    },
    { count: real(), cause: text() }
  ),
  Row: objectOf(
    { kind: text(), name: text(), value: text('The value as text, cut at 120 characters.') },
    {
      elements: whole('The size of a set.'),
      granted: whole('The grants of a budget.'),
      spans: arrayOf(objectOf({ spanMs: whole(), value: whole() })),
      expire: instant('When the name or its value ends')
    }
  ),
  Peer: objectOf(
    { ...peer, uri: textOrNull(), kept: truth(), keptThere: { type: ['boolean', 'null'] }, packets: whole() },
    { obstacle: text('Why the peer does not get all writes of this host. See docs/operations/troubleshooting.md.') }
  ),
  Member: objectOf({
    host: text(),
    state: oneOf(['there', 'missing', 'closed'], 'See docs/addons/nodes.md.'),
    since: instant('When the state began'),
    uris: arrayOf(text())
  }),
  Explanation: objectOf({
    kind: text(),
    name: text(),
    phase: oneOf(
      ['live', 'absent', 'dying', 'resting', 'new'],
      'Where the name stands with its expiry. Writes fail while it is dying or resting.'
    ),
    expire: until,
    cells: arrayOf(objectOf({
      ...change,
      expire: until,
      body: anyJson('The change as on the wire.'),
      heldBy: arrayOf(text()),
      lackedBy: arrayOf(text()),
      pending: arrayOf(objectOf({ host: text(), why: text() }))
    })),
    refused: arrayOf(objectOf({ ...change, code: text(), peer: textOrNull() }))
  })
}
