/**
 * Tests how the runner decides from a file's output and exit status whether the file passed.
 */
import test from 'tape'

// By its address: what is compiled elsewhere does not have it beside itself.
const { begins, beginsTest, readAlone, readEnded, readTogether } = await import(
  new URL('../runner/tap.mjs', import.meta.url).href
) as typeof import('../runner/tap.mjs')

const ended = { err: '', ms: 900, code: 0, late: false }
const summary = (tests: number, fail = 0): string =>
  `\n1..${tests}\n# tests ${tests}\n# pass  ${tests - fail}\n${fail > 0 ? `# fail  ${fail}\n` : '\n# ok\n'}`

test('a file passes and names the missing requirement when all its tests were skipped', (t) => {
  const all =
    `TAP version 13\n# SKIP a page shows hosts not tried: there is no Chromium\n# SKIP a page turns not tried: there is no Chromium\n${
      summary(0)
    }`
  const [result] = readAlone(['test/a.test.ts'], { ...ended, all })
  t.deepEqual([result?.failed, result?.skipped, result?.why], [0, 2, ''])
  t.deepEqual([...new Set(result?.lacks)], ['there is no Chromium'])
  t.end()
})

test('counts no skipped or left-out test as passed, and names the reason of a skip inside a test', (t) => {
  const all = `TAP version 13\n# left out\n# a disk fills\nok 1 one\nok 2 nothing can be mounted # SKIP\n${summary(2)}`
  const [result] = readAlone(['test/a.test.ts'], { ...ended, all })
  t.deepEqual([result?.passed, result?.skipped, result?.leftOut, result?.lacks], [0, 1, 1, ['nothing can be mounted']])
  t.end()
})

test('counts a test once when it has several assertions', (t) => {
  const all = `# one\n# running\nok 1\nok 2\n# two\n# running\nok 3\nnot ok 4\nnot ok 5${summary(5, 2)}`
  const [result] = readAlone(['test/a.test.ts'], { ...ended, all, code: 1 })
  t.deepEqual([result?.passed, result?.failed], [1, 1])
  t.end()
})

test('reports a file of a shared process as soon as the next file begins', (t) => {
  const out = '# test/a.test.ts\n# at 10 ms\nnot ok 1 one\n# test/b.test.ts\n# at 30 ms\nok 2 two\n'
  t.deepEqual(readEnded({ out, err: '' }).map(({ name, failed, ms }) => [name, failed, ms]), [['test/a.test.ts', 1, 20]])
  t.end()
})

test('a file fails when it ran no test, stopped early, or exited with an error code', (t) => {
  const why = (all: string, end = {}): unknown[] =>
    readAlone(['test/a.test.ts'], { ...ended, ...end, all }).map(({ failed, why }) => [failed, why])
  t.deepEqual(why(summary(0)), [[1, 'no assertion']])
  t.deepEqual(why('ok 1 one\n'), [[1, 'no summary']])
  t.deepEqual(why(`ok 1 one${summary(1)}`, { code: 3 }), [[1, 'exit code 3']])
  t.deepEqual(why('ok 1 one\n', { code: null, late: true }), [[1, 'killed at its deadline']])
  t.deepEqual(why(`ok 1 one\nnot ok 2 two${summary(2, 1)}`, { code: 1 }), [[1, '1 failed']])
  t.end()
})

test('a file fails when it ends a shared process, and the files that had not started are run again', (t) => {
  const names = ['test/a.test.ts', 'test/b.test.ts', 'test/c.test.ts']
  const out = 'TAP version 13\n# test/a.test.ts\n# at 10 ms\nok 1 one\n# test/b.test.ts\n# at 30 ms\nok 2 two\n'
  const results = readTogether(names, { ...ended, out, code: null, late: true })
  t.deepEqual(results.map((result) => result && [result.failed, result.why]), [[0, ''], [1, 'killed at its deadline'], null])
  t.deepEqual(readTogether(names, { ...ended, out: '', code: 1 }).map((result) => result?.why ?? null), [
    'it did not begin',
    null,
    null
  ], 'where none began, the first has failed')
  t.ok(begins('ok 1 one\n# test/b.test.ts\n# at 30 ms\n'))
  t.notOk(begins('ok 1 one\n'))
  t.ok(beginsTest('ok 1 one\n# two\n# running\n'))
  t.notOk(beginsTest('ok 1 one\n'))
  t.end()
})
