/**
 * Tests that the codec does not count the indentation of pull-json-doubleline against its limit.
 */
import * as fc from 'fast-check'
import published from 'pull-json-doubleline'
import pull from 'pull-stream'
import test from 'tape'
import { createStore } from '../../../../index.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { joined } from '../../../../addons/transports/memory-pipe.js'
import { replicate } from '../../../../addons/entries/stream.js'
import { soon } from '../../../support/loopback.js'
import { codeOf } from '../../../support/thrown.js'
import { seed } from '../../../support/seed.js'

console.log(`# indentation.test.ts: SEED=${seed}`)

/** Returns the frames as JSON, or the code of the error. */
function parse(text: string, chunkBytes: number, frameBytesMax: number): string | null {
  const bytes = Buffer.from(text)
  const chunks = Array.from(
    { length: Math.ceil(bytes.length / chunkBytes) },
    (_, i) => bytes.subarray(i * chunkBytes, (i + 1) * chunkBytes)
  )
  let result: string | null = null
  pull(
    doubleline.parse({ frameBytesMax })(pull.values(chunks)),
    pull.collect((error, frames) => {
      result = error ? codeOf(error) : JSON.stringify(frames)
    })
  )
  return result
}

test('takes an indented frame exactly when its compact form fits, however it is split', async (t) => {
  const texts = fc.string({ unit: fc.constantFrom(' ', '"', '\\', '\n', 'ü') })
  // After a key with a backslash, JSON.parse of Node 26.8 can misread other escaped keys:
  // https://github.com/nodejs/node/issues/63785. So only values have backslashes, and are scanned like keys.
  const keys = texts.map((text) => text.replaceAll('\\', ''))
  const frames = fc.tuple(fc.jsonValue(), fc.dictionary(keys, texts))
  await fc.assert(
    fc.property(frames, fc.integer({ min: 1, max: 300 }), (frame, chunkBytes) => {
      const text = `${JSON.stringify(frame, null, 2)}\n\n`.repeat(2)
      const size = Buffer.byteLength(JSON.stringify(frame))
      return parse(text, chunkBytes, size) === JSON.stringify([frame, frame]) &&
        parse(text, chunkBytes, size - 1) === 'ERR_SIZE'
    }),
    { seed, numRuns: 200 }
  )
  t.pass('200 runs')
})

test('refuses an indented frame that would be JSON only without its spaces', (t) => {
  for (const items of ['1 2', '1\n2', 'tr ue', '- 1', '1 .5']) {
    for (const chunkBytes of [1, 7, 100]) t.equal(parse(`[\n${' '.repeat(30)}${items}]\n\n`, chunkBytes, 20), 'ERR_FRAME')
  }
  t.end()
})

test('replicates deep values when the sender pipes through pull-json-doubleline', async (t) => {
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  t.teardown(async () => void await Promise.all([alpha.close(), beta.close()]))
  const value = [[[[[[[[[[Array.from({ length: 7_000 }, () => 1)]]]]]]]]]]
  for (let i = 0; i < 5; i += 1) alpha.register(`r${i}`).write(value)
  const [near, far] = joined()
  const stream = alpha.createStream()
  stream.sink(published.parse()(near.source))
  near.sink(published.stringify()(stream.source))
  replicate(beta, far)
  await soon(alpha.settled({ peers: 1 }))
  t.deepEqual(beta.register('r4').value, value)
})
