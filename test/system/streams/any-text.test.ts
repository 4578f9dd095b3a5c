/**
 * Sends random names and values, with all that codecs are known to change, through each codec that
 * the manual lists. `SEED` replays a run.
 */
import { existsSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import published from 'pull-json-doubleline'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import * as main from '../../../index.js'
import type { Duplex, Json, Store } from '../../../index.js'
import * as groups from '../../../addons/entries/private.js'
import * as rooms from '../../../addons/entries/rooms.js'
import * as signing from '../../../addons/entries/signed.js'
import { doubleline } from '../../../addons/entries/codec.js'
import { deadlineMs, until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { openRelease, type Project } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'
import type * as Stacks from './stacks.mjs'

const folder = new URL('../../../test/system/streams/', import.meta.url)
const isInstalled = existsSync(new URL('node_modules', folder))
const skip = lack(
  isInstalled ? null : 'the packages of test/system/streams are not installed: npm ci --prefix test/system/streams'
)
const { pipeThrough } = await import(new URL('stacks.mjs', folder).href) as typeof Stacks

const seed = Number(process.env['SEED'] ?? 1)
const codecs = ['cbor-x', 'msgpackr', '@msgpack/msgpack', 'bipf', 'pull-ndjson', 'pull-json-doubleline', 'doubleline']

// Decoders treat long strings in another way than short ones.
const long = 'x'.repeat(210)
const wellFormed = fc.constantFrom('a', 'é', '😀', '\ufeff', '\ufffd', '\uffff', '\u2028', '"', '\\')
const special = fc.constantFrom(
  '__proto__',
  'constructor',
  'toJSON',
  'hasOwnProperty',
  'length',
  'ascii',
  '$',
  '0',
  `\ufeff${long}`
)
const pieces = fc.oneof(wellFormed, fc.constantFrom('\ud83d', '\ude00', '\0', '\n\n', long))
const texts = fc.oneof(special, fc.string({ unit: pieces, maxLength: 3 }))
const names = fc.oneof(special, fc.string({ unit: wellFormed, minLength: 1, maxLength: 4 }))
const numbers = fc.oneof(fc.maxSafeInteger(), fc.constantFrom(2 ** 31, -(2 ** 31) - 1, 2 ** 32, 2 ** 63, -1e300, 0.1, 5e-324))
const { values } = fc.letrec<{ values: Json }>((tie) => ({
  values: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(texts, numbers, fc.constantFrom(null, true)),
    fc.array(tie('values'), { maxLength: 2 }),
    fc.array(fc.tuple(texts, tie('values')), { maxLength: 2 }).map((entries) => Object.fromEntries(entries))
  )
}))

const nested = (levels: number): Json => (levels === 0 ? 1 : [nested(levels - 1)])
const known: Json[] = [
  'Soup 😀'.slice(0, -1),
  `\ufeff${long}`,
  Object.fromEntries([['__proto__', { isAdmin: true }]]),
  { constructor: 1, toJSON: 1 },
  ...[95, 96, 97, 98, 99].map(nested)
]
const samples = [
  ...known.map((value) => ['known', value] as const),
  ...await fc.sample(fc.tuple(names, values), { seed, numRuns: 30 })
]
const limits = { depthMax: 100 }

type Version = { main: typeof main; groups: typeof groups; rooms: typeof rooms; signing: typeof signing }
type Host = { createStream(options: object): Duplex<unknown, unknown> }

async function versionIn(project: Project): Promise<Version> {
  return {
    main: await project.load('.'),
    groups: await project.load('./private'),
    rooms: await project.load('./rooms'),
    signing: await project.load('./signed')
  }
}

/** Pipes two streams into each other through a codec. Returns the bytes that have passed so far. */
function join(codec: string, ...streams: [Duplex<unknown, unknown>, Duplex<unknown, unknown>]): () => string {
  const chunks: Buffer[] = []
  const copy = (chunk: string | Uint8Array): Buffer => {
    chunks.push(Buffer.from(chunk))
    return Buffer.from(chunk)
  }
  const [near, far] = streams.map((stream) => encoded(codec, stream)) as [Bytes, Bytes]
  near.sink(pull(far.source, pull.map(copy)))
  far.sink(pull(near.source, pull.map(copy)))
  return () => Buffer.concat(chunks).toString()
}

type Bytes = pull.Duplex<Uint8Array, Uint8Array>

/** Returns a stream of frames as a stream of bytes. */
function encoded(codec: string, stream: Duplex<unknown, unknown>): Bytes {
  const json = ({ doubleline, 'pull-json-doubleline': published } as Record<string, typeof doubleline | undefined>)[codec]
  if (json !== undefined)
    return { source: json.stringify()(stream.source), sink: (read) => stream.sink(json.parse()(read)) }
  const bytes = {} as Bytes
  const early: Parameters<Bytes['source']>[] = []
  let incoming: Bytes['source'] = (...read) => void early.push(read)
  bytes.sink = (read) => {
    incoming = read
    for (const [abort, cb] of early) read(abort, cb)
  }
  const source: Bytes['source'] = (abort, cb) => incoming(abort, cb)
  pipeThrough(codec, stream, { source, sink: (read: Bytes['source']) => void (bytes.source = read) })
  return bytes
}

function link(t: Test, codec: string, a: Host, b: Host, options: [object?, object?] = []): () => string {
  const onEnd = (error: Error | null): void => void (error !== null && t.fail(`${codec}: ${error.message}`))
  return join(codec, a.createStream({ ...options[0], onEnd }), b.createStream({ ...options[1], onEnd }))
}

/** Writes one sample at a time, because a frame with one fragile value is protected as a whole. */
async function changedBetween(writer: Store, reader: Store): Promise<unknown[]> {
  const changed: unknown[] = []
  for (const [name, value] of samples) {
    writer.register(name).write(value)
    await writer.settled({ timeoutMs: deadlineMs })
    if (!isDeepStrictEqual(reader.register(name).value, value)) changed.push([name, value])
    if (typeof value !== 'string' || !isElement(writer, value)) continue
    await writer.settled({ timeoutMs: deadlineMs })
    if (!reader.set('elements').has(value)) changed.push(['elements', value])
  }
  return changed
}

/** Adds a string to a set, and returns whether the set has accepted it. */
function isElement(store: Store, text: string): boolean {
  try {
    store.set('elements').add(text)
    return true
  } catch {
    return false
  }
}

async function changedIn(t: Test, codec: string, writer: Store, reader: Store): Promise<unknown[]> {
  link(t, codec, writer, reader)
  const changed = await changedBetween(writer, reader)
  await Promise.all([writer.close(), reader.close()])
  return changed
}

const [writerName, readerName, net] = ['\ufeffwriter 😀', '__proto__', '\ufeffnät']

/** Each sort sends all samples from today's version to `other`, and returns those that arrive changed. */
const sorts: Record<string, (t: Test, codec: string, other: Version) => Promise<unknown[]>> = {
  'plain stores': (t, codec, other) =>
    changedIn(
      t,
      codec,
      main.createStore({ host: writerName, net, limits }),
      other.main.createStore({ host: readerName, net, limits })
    ),

  async 'signed stores'(t, codec, other) {
    const storeOf = async ({ main: { createStore }, signing: { createKeys, signed } }: Version): Promise<Store> =>
      createStore({ signed: await signed({ keys: await createKeys(), follow: 'all', device: '\ufeff😀' }), net, limits })
    return changedIn(t, codec, await storeOf(today), await storeOf(other))
  },

  async 'private stores'(t, codec, other) {
    const secret = await groups.createSecret()
    const writer = main.createStore({ host: 'writer', group: await groups.openGroup(secret), limits })
    const reader = other.main.createStore({ host: 'reader', group: await other.groups.openGroup(secret), limits })
    return changedIn(t, codec, writer, reader)
  },

  async buses(t, codec, other) {
    const [writer, reader] = [main.createBus({ host: writerName, limits }), other.main.createBus({ host: readerName, limits })]
    link(t, codec, writer, reader)
    await until('the buses are connected', () => writer.peers().some(({ synced }) => synced))
    const changed: unknown[] = []
    for (const [name, value] of samples) {
      let heard: unknown
      reader.once(name, (given) => void (heard = given))
      writer.emit(name, value)
      await writer.settled({ timeoutMs: deadlineMs })
      if (!isDeepStrictEqual(heard, value)) changed.push([name, value])
    }
    await Promise.all([writer.end(), reader.end()])
    return changed
  },

  async rooms(t, codec, other) {
    const options = () => ({ limits })
    const writer = await rooms.createRooms({ host: writerName, journal: scratchFolder(), options })
    const reader = await other.rooms.createRooms({ host: readerName, journal: scratchFolder(), options })
    link(t, codec, writer, reader, [{ want: true }, { allow: true }])
    const changed = await changedBetween(await writer.open('__proto__'), await reader.open('__proto__'))
    await Promise.all([writer.close(), reader.close()])
    return changed
  }
}

const today: Version = { main, groups, rooms, signing }
const release = openRelease()

for (const [sort, changedBy] of Object.entries(sorts)) {
  for (const [version, project] of [['today', null], ['the last release', release.project]] as const) {
    const options = { ...slow, skip: skip || (version !== 'today' && lack(release.why)) }
    test(
      `keeps all names and values of ${sort} in every codec when the reader is of ${version} (SEED=${seed})`,
      options,
      async (t) => {
        const other = project === null ? today : await versionIn(project)
        const changed = await Promise.all(codecs.map((codec) => changedBy(t, codec, other)))
        for (const [i, codec] of codecs.entries()) t.deepEqual(changed[i], [], codec)
      }
    )
  }
}

test('packs no frame when its text is ordinary, or the codec is JSON', { skip }, async (t) => {
  const isPacked = async (codec: string, value: Json): Promise<boolean> => {
    const [writer, reader] = [main.createStore({ host: 'köln' }), main.createStore({ host: '東京' })]
    const passed = link(t, codec, writer, reader)
    writer.register('größe').write(value)
    await writer.settled()
    await Promise.all([writer.close(), reader.close()])
    return passed().includes('ascii')
  }
  t.equal(await isPacked('cbor-x', { '価格': ['😀', 'a\ufeff'] }), false)
  t.equal(await isPacked('cbor-x', '\ud83d'), true)
  t.equal(await isPacked('doubleline', '\ud83d'), false)
})
