/**
 * Tests that escaped keys are read correctly. Only Node 24 and 26 can fail.
 */
import test from 'tape'
import { parseJson } from '../../lib/base/parse-json.js'

test('reads each key as it was written when similar objects are alive', (t) => {
  const keys = ['\\', '"', '\n', '\\\\', '\\d', '#0', '__proto__', '1']
  const texts = keys.map((key) => JSON.stringify([{ first: '"\\":', [key]: { inner: 0, [key]: 0, '\t': 1 } }]))
  t.deepEqual(texts.map(parseJson).map((value) => JSON.stringify(value)), texts)
  t.throws(() => parseJson('{"\\n":'), SyntaxError)
  t.end()
})
