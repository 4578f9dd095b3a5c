/**
 * Tests export and import of whole, repeated, partial and damaged input, with pull-streams and
 * Node's streams.
 */
import { createReadStream, createWriteStream, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough, Readable, Writable } from 'node:stream'
import { runInNewContext } from 'node:vm'
import pull from 'pull-stream'
import test from 'tape'
import { bigint, createStore, limits, link, type Imported, type Sink, type Store } from '../../../../index.js'
import { openJournal } from '../../../../addons/entries/journal.js'
import { sweep } from '../../../../lib/protocol/replica/sweep.js'
import { rejected } from '../../../addons/journal/places.js'
import { chunksOf } from '../../../support/exports.js'
import { slow } from '../../../support/slow.js'
import { scratchFolder } from '../../../support/scratch.js'

const root = scratchFolder()

/** A store with something of every kind. */
function filled(): Store {
  const alpha = createStore({ host: 'alpha' })
  for (let i = 0; i < 500; i += 1) alpha.counter(`n${i % 300}`).increment(i)
  alpha.counter('cents', bigint).increment(2n ** 70n)
  alpha.register('motd', { expire: Date.now() + 1_000_000 }).write({ of: ['any', 'é', '\u2028'] })
  alpha.register('ever', { expire: 'never' }).write(null)
  alpha.set('tags').add('x')
  alpha.set('tags').add('')
  alpha.set('tags').delete('x')
  return alpha
}

/** Two linked stores and one apart. `alpha` has counted 5 in `month`, which ends in an hour. */
function monthly(): {
  alpha: Store
  beta: Store
  other: Store
  inHours: (hours: number) => number
  pass: (hours: number) => void
} {
  let now = Date.parse('2030-01-01T00:00:00Z')
  const inHours = (hours: number): number => now + hours * 3_600_000
  const [alpha, beta, other] = ['alpha', 'beta', 'other'].map((host) => createStore({ host, now: () => now })) as [
    Store,
    Store,
    Store
  ]
  link(alpha, beta)
  alpha.counter('month').increment(5, { expire: inHours(1) })
  return {
    alpha,
    beta,
    other,
    inHours,
    pass: (hours) => {
      now = inHours(hours)
    }
  }
}

async function text(store: Store, options = {}): Promise<{ lines: string[]; position: number; changes: number }> {
  const pieces: string[] = []
  const exported = await store.exportTo(
    pull.drain((piece: string) => {
      pieces.push(piece)
    }),
    options
  )
  return { lines: pieces.join('').split('\n').slice(0, -1), ...exported }
}

function shape(store: Store): unknown {
  return store.names().map((
    { kind, name }
  ) => [
    kind,
    name,
    kind === 'counter'
      ? store.counter(name).value
      : kind === 'register'
      ? [store.register(name).value, store.register(name).expire]
      : kind === 'set'
      ? store.set(name).values()
      : store.counter(name, bigint).value
  ])
}

const none: Imported = { lines: 0, kept: 0, duplicates: 0, past: 0, refused: {} }

test('imports an export into another store, once', async (t) => {
  const alpha = filled()
  const { lines, changes } = await text(alpha)
  t.equal(lines.length, changes + 1)
  const other = createStore({ host: 'other' })
  const progress: Imported[] = []
  t.deepEqual(
    await other.importFrom(pull.values([`${lines.join('\n')}\n`]), { onProgress: (imported) => progress.push(imported) }),
    { ...none, lines: lines.length, kept: changes }
  )
  t.deepEqual(shape(other), shape(alpha))
  t.equal(progress.at(-1)?.kept, changes)
  t.deepEqual(
    await other.importFrom([lines.join('\n')]),
    { ...none, lines: lines.length, duplicates: changes },
    'without a newline at the end, again'
  )
  other.counter('n1').increment()
  t.equal(other.counter('n1').value, alpha.counter('n1').value + 1)
  link(other, alpha)
  await Promise.all([other.settled(), alpha.settled()])
  t.deepEqual(shape(other), shape(alpha), 'and the two go on together')
  await Promise.all([other.close(), alpha.close()])
})

test("exports and imports files through Node's streams, in chunks of any size", slow, async (t) => {
  const alpha = filled()
  const path = join(root, 'alpha.ndjson')
  const positions: number[] = []
  const { changes } = await alpha.exportTo(createWriteStream(path), { onProgress: ({ position }) => positions.push(position) })
  t.deepEqual([...positions].sort((a, b) => a - b), positions)
  const [one, two] = [createStore({ host: 'one' }), createStore({ host: 'two' })]
  t.equal((await one.importFrom(createReadStream(path))).kept, changes)
  t.equal((await two.importFrom(Readable.from([...readFileSync(path)].map((byte) => Uint8Array.of(byte))))).kept, changes)
  t.deepEqual([shape(one), shape(two)], [shape(alpha), shape(alpha)])
  await Promise.all([alpha, one, two].map((store) => store.close()))
})

test('resumes an export from a position, and an import from a line', async (t) => {
  const alpha = filled()
  const first = await text(alpha)
  alpha.counter('n1').increment(1_000)
  alpha.counter('new').increment()
  const second = await text(alpha, { after: first.position })
  t.deepEqual(second.lines.slice(1).map((line) => (JSON.parse(line) as { name: string }).name), ['n1', 'new'])
  const all = [...first.lines, ...second.lines]
  const other = createStore({ host: 'other' })
  const begun = await other.importFrom([all.slice(0, 100).join('\n').replace(',"whole":false', '')])
  const rest = await other.importFrom([all.join('\n')], { after: begun.lines })
  t.deepEqual([begun.kept, rest.kept + rest.duplicates, rest.lines], [99, all.length - 101, all.length])
  t.deepEqual(shape(other), shape(alpha))
  await Promise.all([alpha.close(), other.close()])
})

test('exports everything for a position from before a restart', async (t) => {
  const before = filled()
  const { position, changes } = await text(before)
  const [first, second] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  first.counter('n').increment()
  await second.importFrom([(await text(before)).lines.join('\n')])
  t.equal((await text(first, { after: position })).changes, 1)
  t.equal((await text(second, { after: position })).changes, changes)
  await Promise.all([before, first, second].map((store) => store.close()))
})

test('imports all of a name whose expiry was extended between two exports', async (t) => {
  const { alpha, beta, other, inHours, pass } = monthly()
  beta.counter('ever').increment()
  await alpha.settled()
  const first = await text(beta)
  beta.counter('month').increment(2, { expire: inHours(9) })
  const second = await text(beta, { after: first.position })
  t.equal(second.changes, 2, 'what has no end comes once')
  pass(3)
  await other.importFrom([[...first.lines, ...second.lines].join('\n')])
  t.deepEqual([beta.counter('month').value, other.counter('month').value], [7, 7])
  await Promise.all([alpha, beta, other].map((store) => store.close()))
})

test('imports all of a name whose expiry was extended during the export', async (t) => {
  const { alpha, beta, other, inHours, pass } = monthly()
  for (let i = 0; i < 1_000; i += 1) alpha.counter(`calls-${i}`).increment()
  await alpha.settled()
  const pieces: string[] = []
  const sink = new Writable({
    decodeStrings: false,
    write: (piece: string, _encoding, done) => {
      if (pieces.push(piece) === 1) beta.counter('month').increment(2, { expire: inHours(9) })
      done()
    }
  })
  await beta.exportTo(sink)
  t.ok(pieces.length > 1)
  pass(3)
  await other.importFrom([pieces.join('')])
  t.deepEqual([beta.counter('month').value, other.counter('month').value], [7, 7])
  await Promise.all([alpha, beta, other].map((store) => store.close()))
})

test('exports only new changes when it resumes, even for names that expire', async (t) => {
  const store = createStore({ host: 'alpha' })
  const expire = Date.now() + 3_600_000
  for (let i = 0; i < 100; i += 1) store.set('online').add(`user-${i}`, { expire })
  const first = await text(store)
  store.set('online').add('one more')
  const second = await text(store, { after: first.position })
  store.set('online').add('and another', { expire })
  const third = await text(store, { after: second.position })
  t.deepEqual([first.changes, second.changes, third.changes], [100, 1, 1])
  await store.close()
})

test('refuses and counts invalid lines, and imports the others', slow, async (t) => {
  const alpha = filled()
  const { lines } = await text(alpha)
  const line = { author: 'x~1', seq: 1, kind: 'counter', name: 'n', body: [1, 0] }
  const bad: unknown[] = [
    { ...line, author: 1 },
    { ...line, author: 'nobody' },
    { ...line, seq: 0 },
    { ...line, seq: 1.5 },
    { ...line, kind: '' },
    { ...line, kind: 'event', part: '1', expire: 1e15 },
    { ...line, name: '' },
    { ...line, name: 'x'.repeat(2_000) },
    { ...line, part: 3 },
    { ...line, body: [1] },
    { ...line, expire: 'never' },
    { ...line, expire: -1 },
    [],
    null,
    7
  ]
  const other = createStore({ host: 'other' })
  const own = `other~${other['replica'].own.life}`
  const told: string[] = []
  const deep = (levels: number): string =>
    `{"author":"x~1","seq":1,"kind":"later","name":"n","body":${'['.repeat(levels)}${']'.repeat(levels)}}`
  const many = [
    lines[0],
    '{',
    deep(100),
    deep(limits.frameDepthMax),
    deep(1_000_000),
    ...bad.map((one) => JSON.stringify(one)),
    '\u0000',
    'y'.repeat(3_000_000),
    JSON.stringify({ ...line, author: own, seq: 9 }),
    ...lines.slice(1)
  ]
  const { refused, kept, lines: read } = await other.importFrom([many.join('\n')], {
    onRefused: ({ line: at, code }) => told.push(`${at} ${code}`)
  })
  t.deepEqual(refused, { line: 17, name: 2, body: 2, impostor: 1 })
  t.deepEqual([kept, read, told.length], [lines.length - 1, many.length, 22])
  t.deepEqual(shape(other), shape(alpha))
  t.equal(other.statistics().authors, 2, 'of those who were refused nobody is known')
  await Promise.all([alpha.close(), other.close()])
})

test('imports an export that an editor has saved again', slow, async (t) => {
  const alpha = filled()
  const { lines, changes } = await text(alpha)
  const forms: Record<string, string | Uint8Array> = {
    'with a byte-order mark': `\ufeff${lines.join('\n')}\n`,
    'with CRLF and empty last lines': `${lines.join('\r\n')}\r\n\r\n \r\n`,
    'as a Buffer': Buffer.from(lines.join('\n')),
    'with empty lines between': lines.join('\n\n'),
    'joined to another with a mark of its own': `${lines.join('\n')}\n\ufeff${lines[0]?.replace('false', 'true')}\n`,
    'with an empty line before it': `\n${lines.join('\n')}`
  }
  for (const [form, given] of Object.entries(forms)) {
    const other = createStore({ host: 'other' })
    const { kept, refused } = await other.importFrom(given)
    t.deepEqual([kept, refused, shape(other)], [changes, {}, shape(alpha)], form)
    await other.close()
  }
  await alpha.close()
})

test('reports the line number of a refused line, or of one in another encoding', async (t) => {
  const alpha = createStore({ host: 'alpha' })
  alpha.counter('first').increment()
  alpha.counter('café').increment()
  alpha.counter('last').increment()
  const { lines } = await text(alpha)
  const other = createStore({ host: 'other' })
  const told: number[] = []
  const { lines: read } = await other.importFrom([`${lines[0]}\n\n\n`, 'oops\n', `${lines.at(-1)}\n`], {
    onRefused: ({ line }) => told.push(line)
  })
  t.deepEqual([told, read], [[4], 5])

  const latin = Buffer.from(`${lines.join('\n')}\n`, 'latin1')
  for (const size of [latin.length, 7, 1]) {
    const pieces = Array.from({ length: Math.ceil(latin.length / size) }, (_, i) => latin.subarray(i * size, (i + 1) * size))
    const third = createStore({ host: 'third' })
    t.match(
      await third.importFrom(pieces).then(String, String),
      /ERR_IMPORT: line 3 is not text in UTF-8/,
      `in pieces of ${size}`
    )
    t.deepEqual(third.names().map(({ name }) => name), ['first'], 'and what stands before it is taken in')
    await third.close()
  }
  await Promise.all([alpha.close(), other.close()])
})

test('refuses input that is not an export immediately, and reports failures', async (t) => {
  const store = createStore({ host: 'alpha' })
  t.equal(await rejected(store.importFrom(['hello\n'])), 'ERR_IMPORT')
  t.equal(await rejected(store.importFrom([JSON.stringify({ pullGossip: 'changes', version: 2 })])), 'ERR_IMPORT')
  t.equal(await rejected(store.importFrom([7] as never)), 'ERR_IMPORT')
  t.equal(await rejected(store.importFrom(7 as never)), 'ERR_OPTION')
  t.equal(await rejected(store.importFrom([], { from: 1 } as object)), 'ERR_OPTION')
  t.equal(await rejected(store.importFrom([], { after: -1 })), 'ERR_OPTION')
  t.equal(await rejected(store.importFrom(pull.error(new Error('mine')))), 'Error: mine')
  t.equal(await rejected(store.exportTo(7 as never)), 'ERR_OPTION')
  t.equal(await rejected(store.exportTo((read) => read(true, () => {}))), 'ERR_CUT')
  t.equal(await rejected(store.exportTo((read) => read(new Error('mine'), () => {}))), 'Error: mine')
  const noError = { name: 'Error', message: 'mine' } // As muxrpc brings it from its peer.
  t.equal(await store.exportTo((read) => read(noError, () => {})).catch((error: unknown) => error), noError)
  t.equal(await rejected(store.exportTo({ write: (_, cb) => cb(new Error('full')), end: (cb) => cb() })), 'Error: full')
  await store.close()
  t.equal(await rejected(store.importFrom([])), 'ERR_CLOSED')
})

test('imports bytes of another realm, as under Jest with jsdom', async (t) => {
  const [alpha, beta] = [filled(), createStore({ host: 'beta' })]
  const { lines } = await text(alpha)
  const foreign = runInNewContext('(bytes) => Uint8Array.from(bytes)') as (bytes: Uint8Array) => Uint8Array
  const bytes = foreign(Buffer.from(lines.join('\n')))
  await beta.importFrom([bytes.subarray(0, 999), bytes.subarray(999)])
  t.deepEqual(shape(beta), shape(alpha))
  t.equal((await beta.importFrom(bytes)).kept, 0, 'also all at once')
  await Promise.all([alpha.close(), beta.close()])
})

test("rejects an import with its source's failure, even if that is not an Error, as with muxrpc", async (t) => {
  const alpha = filled()
  const { lines } = await text(alpha)
  for (const reason of [{ name: 'Error', message: 'mine' }, 'mine']) {
    const told = lines.slice(0, 9).map((line) => `${line}\n`)
    const beta = createStore({ host: 'beta' })
    const outcome = beta.importFrom((abort, cb) => {
      if (abort || told.length === 0) cb(abort || reason as Error)
      else cb(null, told.shift())
    })
    t.deepEqual(await outcome.catch((error: unknown) => error), reason)
    t.ok(beta.names().length > 0, 'what came before is taken in')
    await beta.close()
  }
  await alpha.close()
})

test('rejects an export without a crash when the file cannot be written', async (t) => {
  // The file fails while the export still waits for the journal.
  const store = createStore({ host: 'alpha', journal: await openJournal(join(root, 'journal'), { durable: 'sync' }) })
  store.counter('calls').increment()
  const file = createWriteStream(join(root, 'no such folder', 'alpha.ndjson'))
  let uncaught = (_: unknown): void => {}
  const ended = new Promise((resolve) => {
    uncaught = resolve
    process.on('uncaughtException', uncaught)
    file.on('close', () => resolve('closed'))
  })
  t.match(await store.exportTo(file).then(String, String), /ENOENT/)
  t.equal(await ended, 'closed')
  process.off('uncaughtException', uncaught)
  await store.close()
})

test('rejects an export when its stream closes during a write', async (t) => {
  const store = filled()
  for (let i = 0; i < 3_000; i += 1) store.counter(`a counter with a longer name ${i}`).increment()
  for (const [error, expected] of [[undefined, 'ERR_CUT'], [new Error('mine'), 'Error: mine']] as const) {
    const unread = new PassThrough()
    const exported = rejected(store.exportTo(unread))
    await new Promise(setImmediate)
    unread.destroy(error)
    t.equal(await exported, expected)
  }
  await store.close()
})

test("rejects an export with the error of the stream's end, or of onProgress", async (t) => {
  const store = filled()
  const write = (_chunk: unknown, _encoding: string, done: () => void): void => done()
  t.equal(await rejected(store.exportTo(new Writable({ write, final: (done) => done(new Error('full')) }))), 'Error: full')
  const onProgress = ({ changes }: { changes: number }): void => {
    if (changes > 1_500) throw new Error('mine')
  }
  for (let i = 0; i < 3_000; i += 1) store.counter(`a counter with a longer name ${i}`).increment()
  t.equal(await rejected(store.exportTo(new Writable({ write }), { onProgress })), 'Error: mine')
  await store.close()
})

/** A store whose export has three chunks, of ten long registers at most. */
function long(host = 'alpha'): Store {
  const store = createStore({ host })
  for (let i = 0; i < 25; i += 1) store.register(`r${i}`).write('x'.repeat(7_000))
  return store
}

/** Imports into a new store. Returns the number of its names, and the error or 'whole'. */
async function outcomeOf(input: readonly string[] | Uint8Array): Promise<string> {
  const store = createStore({ host: 'new' })
  const outcome = await store.importFrom(input).then(() => 'whole', String)
  return `${store.names().length} ${outcome}`
}

test('rejects an import wherever its export was cut, and resumes it without a gap', async (t) => {
  const alpha = createStore({ host: 'alpha' })
  for (const name of ['a', '日本']) alpha.counter(name).increment()
  const bytes = Buffer.from((await chunksOf(alpha)).join(''))
  const faults: string[] = []
  for (let length = 0; length < bytes.length - 1; length += 1) {
    const store = createStore({ host: 'new' })
    let after = 0
    const options = { onProgress: ({ lines }: Imported) => (after = lines), onRefused() {} }
    const error = await store.importFrom(bytes.subarray(0, length), options).then(String, String)
    await store.importFrom(bytes, { after })
    if (!/ERR_IMPORT.*(empty|not the header|truncated)/.test(error) || store.names().length !== 2)
      faults.push(`${length} ${error}`)
  }
  t.deepEqual(faults, [])
  t.equal(await outcomeOf(bytes.subarray(0, -1)), '2 whole', 'the last newline may be missing')
})

test('takes a truncated export as whole only when an appended one resumes or repeats it', async (t) => {
  const [alpha, positions] = [long(), [] as number[]]
  const all = await chunksOf(alpha, { onProgress: ({ position }) => positions.push(position) })
  const [first = '', second = ''] = all
  const [resumed, tooLate, nothing] = await Promise.all(positions.map((after) => chunksOf(alpha, { after }))) as [
    string[],
    string[],
    string[]
  ]
  t.equal(await outcomeOf([first, ...resumed]), '25 whole')
  t.equal(await outcomeOf([first, second.slice(0, 10_000), ...resumed]), '25 whole', 'also after half a line')
  t.equal(await outcomeOf([first, ...all]), '25 whole')
  t.match(await outcomeOf([first, ...tooLate]), /^15 .*ERR_IMPORT.*truncated after line 11,/)
  t.match(await outcomeOf([first, ...nothing]), /^10 .*ERR_IMPORT.*truncated after line 11,/)
  t.match(await outcomeOf([first, ...await chunksOf(long('beta'))]), /ERR_IMPORT.*truncated after line 11,/)
})

test('ends an export as whole when its last changes have gone before their turn', async (t) => {
  const { alpha, beta, other, inHours, pass } = monthly()
  for (let i = 0; i < 11; i += 1) alpha.register(`r${i}`).write('x'.repeat(7_000), { expire: inHours(1) })
  const onProgress = (): void => {
    pass(24)
    sweep(alpha['replica'])
  }
  const chunks = await chunksOf(alpha, { onProgress })
  t.match(chunks.at(-1) ?? '', /^{"pullGossip"/)
  t.equal((await other.importFrom(chunks)).past, 11)
  await Promise.all([alpha.close(), beta.close()])
})

test('rejects an import after its last line when it has refused one, unless onRefused is given', async (t) => {
  const alpha = createStore({ host: 'alpha', limits: { bodyBytesMax: 40_000 } })
  alpha.register('long').write('x'.repeat(30_000))
  alpha.register('short').write('x')
  const chunks = await chunksOf(alpha)
  t.match(await outcomeOf(chunks), /^1 .*ERR_IMPORT.*1 as "body"/)
  t.deepEqual((await createStore({ host: 'new' }).importFrom(chunks, { onRefused() {} })).refused, { body: 1 })
})

test('reports only the chunks that its sink has taken when an export fails', async (t) => {
  const alpha = long()
  const taken: string[] = []
  const reported: number[] = []
  let after = 0
  const onProgress = ({ changes, position }: { changes: number; position: number }): void => {
    reported.push(changes)
    after = position
  }
  const sink = new Writable({
    write: (chunk: Buffer, _encoding, done) => (taken.length === 0 ? done(void taken.push(String(chunk))) : void sink.destroy())
  })
  t.match(await alpha.exportTo(sink, { onProgress }).then(String, String), /ERR_CUT.* 10 changes/)
  t.deepEqual(reported, [10])
  const takeOne: Sink<string> = (read) => read(null, (_, chunk) => read(true, () => taken.push(String(chunk))))
  t.equal(await rejected(alpha.exportTo(takeOne, { after, onProgress })), 'ERR_CUT')
  t.equal(await outcomeOf([...taken, ...await chunksOf(alpha, { after })]), '25 whole')
  t.deepEqual(reported, [10, 10], 'a sink that stops without an error has taken its chunk')
})

test('rejects an export, and ends a slow pull-stream sink, when onProgress throws', async (t) => {
  const ends: unknown[] = []
  const sink: Sink<string> = (read) => read(null, (end) => (end ? ends.push(String(end)) : setImmediate(sink, read)))
  const onProgress = (): never => {
    throw new Error('mine')
  }
  t.deepEqual([await rejected(long().exportTo(sink, { onProgress })), ends], ['Error: mine', ['Error: mine']])
})
