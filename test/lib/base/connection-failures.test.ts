/**
 * Tests the table of failed connections: each end gets a remedy, whatever the other end says.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import { byeError, byes, otherNet } from '../../../lib/base/connection-failures.js'

test('explains every word of a bye that the protocol lists as an error', (t) => {
  const spec = readFileSync(new URL('../../../spec/protocol.md', import.meta.url), 'utf8')
  const table = /^\| bye \| meaning \|\n.*\n.*a normal end \|\n((?:\|.*\n)+)/m.exec(spec)?.[1] ?? ''
  const words = table.split('\n').flatMap((row) => row.split('|')[1]?.match(/\w+/g) ?? [])
  t.deepEqual([...words, 'other'].sort(), Object.keys(byes).sort())
  t.end()
})

test('names the word of a bye that it does not know', (t) => {
  for (const word of ['future', 'constructor', '__proto__']) {
    const error = byeError(byes, 'ERR_BYE', word, { peer: 'beta', cause: word })
    t.match(error.message, new RegExp(`^ERR_BYE.*"beta".*"${word}"`))
    t.equal(error.cause, word)
  }
  t.end()
})

test("keeps a peer's text from forging lines or facts, or filling the message", (t) => {
  const error = otherNet({ peer: '{ours}$&', theirs: 'a\nb\u001b\u2028c', ours: 'x'.repeat(100_000) })
  t.match(error.message, /^.*"\{ours\}\$&".*a b {2}c.{1,500}$/)
  t.notOk('cause' in error)
  t.end()
})
