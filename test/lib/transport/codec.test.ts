/**
 * Tests the public codec, whose output is Buffers on Node.
 */
import pull from 'pull-stream'
import test from 'tape'
import { doubleline } from '../../../addons/entries/codec.js'

test('writes each frame as a Buffer with only its own bytes, and takes an abort without a callback', (t) => {
  const chunks: unknown[] = []
  const source = doubleline.stringify()(pull.values([{ a: 'ä' }, { b: 2 }]) as never)
  pull(source, pull.drain((chunk) => void chunks.push(chunk)))
  t.ok(chunks.every((chunk) => Buffer.isBuffer(chunk)))
  t.equal(chunks.join(''), '{"a":"ä"}\n\n{"b":2}\n\n')
  t.doesNotThrow(() => doubleline.stringify()(pull.values([1]) as never)(true, undefined as never))
  t.end()
})
