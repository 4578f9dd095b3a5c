/**
 * Tests imports from a pull-stream that answers a read more than once.
 */
import test from 'tape'
import { createStore, type SourceCallback } from '../../../../index.js'

type Chunk = string | Uint8Array

const value = 'a'.repeat(100)
const whole = { lines: 21, kept: 20, duplicates: 0, past: 0, refused: {} }

async function exported(): Promise<string> {
  const store = createStore({ host: 'a' })
  for (let i = 0; i < 20; i += 1) store.register(`r${i}`).write(value)
  let text = ''
  await store.exportTo((read) => {
    const next = (): void =>
      read(null, (end, chunk) => {
        if (end) return
        text += String(chunk)
        next()
      })
    next()
  })
  return text
}

/** Imports from a source that answers each read later, once with each chunk of the next batch. */
function imported(batches: (Chunk | undefined)[][]) {
  return createStore({ host: 'b' }).importFrom((abort, cb: SourceCallback<Chunk>) => {
    const batch = batches.shift()
    setImmediate(() => (abort || batch === undefined ? cb(true) : batch.forEach((chunk) => cb(null, chunk))))
  })
}

const mistakes: Record<string, (chunk: string) => (Chunk | undefined)[]> = {
  'answers again without an item': (chunk) => [chunk, undefined],
  'repeats each text as bytes': (chunk) => [chunk, Buffer.from(chunk)],
  'repeats all bytes as text': (chunk) => [Buffer.from(chunk), chunk]
}

for (const [name, answersOf] of Object.entries(mistakes)) {
  test(`imports each line once when a stage ${name}`, async (t) => {
    const chunks = (await exported()).match(/[^]{1,50}/g) ?? []
    t.deepEqual(await imported(chunks.map(answersOf)), whole)
  })
}

test('keeps equal chunks when a source answers one read with many messages, as pull-ws does', async (t) => {
  const text = await exported()
  const at = text.indexOf(value)
  const half = value.slice(50)
  t.deepEqual(await imported([[text.slice(0, at)], [half, half, text.slice(at + value.length)]]), whole)
})

test('keeps equal chunks when each has the end of one line and the start of the next', async (t) => {
  const [header] = (await exported()).split('\n')
  const lineOf = (host: string, seq: number, name: string): string =>
    JSON.stringify({ author: `${host}~0myh1z4pa9pxbge4wh`, seq, kind: 'counter', name, body: [1, 0] })
  const text = [header?.replace('false', 'true'), lineOf('x', 1, 'calls'), lineOf('y', 1, 'calls'), lineOf('y', 2, 'visits')]
    .join('\n')
  const chunks = text.split(/(?="seq")/)
  t.equal(chunks[1], chunks[2])
  t.equal((await imported([chunks.slice(0, 1), chunks.slice(1)])).kept, 3)
})
