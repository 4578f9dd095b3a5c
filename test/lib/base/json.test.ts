/**
 * Tests that checking and copying a value see the same properties as `JSON.stringify`.
 */
import test from 'tape'
import { bytesOf, copyOf, textOf, type Json } from '../../../lib/base/json.js'

test('ignores inherited properties when it checks and copies a value', (t) => {
  const above = Object.assign(Object.create(null) as object, { inherited: new Date() })
  const value = Object.assign(Object.create(above) as object, { own: [1] }) as Json
  t.equal(textOf(value, 100, 10), '{"own":[1]}')
  t.deepEqual(copyOf(value), { own: [1] })
  t.end()
})

test('copies every level, a key __proto__ and a negative zero as parsing does', (t) => {
  const value = JSON.parse('{"__proto__":{"a":[{"b":-0}]},"c":-0,"d":null}') as Record<string, Json>
  const copy = copyOf(value) as Record<string, Json>
  t.deepEqual(copy, JSON.parse(JSON.stringify(value)))
  t.notEqual(copy['__proto__'], value['__proto__'])
  t.end()
})

test('counts the bytes of short and long texts', (t) => {
  const texts = [0, 1, 8_191, 8_192, 8_193, 40_000].flatMap((count) => ['a', 'é', '😀'].map((unit) => `a${unit.repeat(count)}`))
  t.deepEqual(texts.map(bytesOf), texts.map((text) => Buffer.byteLength(text)))
  t.end()
})
