/**
 * Tests that the codec follows the pull-stream protocol on aborts, errors and overlapping reads.
 */
import test from 'tape'
import pull from 'pull-stream'
import published from 'pull-json-doubleline'
import checker from 'pull-stream-protocol-checker'
import type { Abort, Source, SourceCallback } from '../../../../lib/base/pull.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { codeOf } from '../../../support/thrown.js'

type Result<T> = { end: Abort; items: T[] }

/** Reads a synchronous source to its end. */
function run<T>(source: Source<T>): Result<T> {
  const result: Result<T> = { end: null, items: [] }
  pull(
    source,
    pull.drain((item: T) => {
      result.items.push(item)
    }, (end) => {
      result.end = end ?? true
    })
  )
  return result
}

/** A source that the test answers by hand. */
class Manual<T> {
  readonly asked: Abort[] = []
  readonly open: SourceCallback<T>[] = []
  readonly source: Source<T> = (abort, cb) => {
    this.asked.push(abort)
    this.open.push(cb)
  }

  answer(end: Abort, data?: T): void {
    this.open.shift()?.(end, data)
  }
}

test('passes on an upstream error unchanged, even inside a frame', (t) => {
  const error = new Error('broken')
  const source: Source<string> = pull.error(error)
  t.equal(run(doubleline.parse()(source)).end, error)
  t.equal(run(doubleline.stringify()(source)).end, error)
  const upstream = new Manual<string>()
  const ends: Abort[] = []
  doubleline.parse()(upstream.source)(null, (end) => ends.push(end))
  upstream.answer(null, '{"a"')
  upstream.answer(error)
  t.deepEqual(ends, [error])
  t.deepEqual(upstream.asked, [null, null], 'and upstream is not aborted after its end')
  t.end()
})

test('passes an abort upstream with its reason, and answers it once', (t) => {
  for (const through of [doubleline.parse(), doubleline.stringify()]) {
    for (const reason of [true, new Error('enough')]) {
      const upstream = new Manual<never>()
      const source = through(upstream.source)
      const answers: Abort[] = []
      source(reason, (end) => answers.push(end))
      t.deepEqual(answers, [], 'not before upstream has answered')
      upstream.answer(reason)
      source(null, (end) => answers.push(end))
      source(true, (end) => answers.push(end))
      t.deepEqual(answers, [reason, reason, reason])
      t.deepEqual(upstream.asked, [reason], 'and upstream is asked once')
    }
  }
  t.end()
})

test('answers the pending read first when aborted, whatever upstream does', (t) => {
  const manners: Record<string, (upstream: Manual<never>) => void> = {
    'answers both': (upstream) => {
      upstream.answer(true)
      upstream.answer(true)
    },
    'forgets the read': (upstream) => {
      upstream.open.shift()
      upstream.answer(true)
    },
    'gives data still': (upstream) => {
      upstream.answer(null, '[1]\n\n' as never)
      upstream.answer(true)
    }
  }
  for (const [name, manner] of Object.entries(manners)) {
    for (const through of [doubleline.parse(), doubleline.stringify()]) {
      const upstream = new Manual<never>()
      const source = through(upstream.source)
      const answers: [string, Abort][] = []
      source(null, (end) => answers.push(['read', end]))
      source(true, (end) => answers.push(['abort', end]))
      manner(upstream)
      t.deepEqual(answers, [['read', true], ['abort', true]], name)
    }
  }
  t.end()
})

test('passes an abort upstream between two frames of one chunk', (t) => {
  const upstream = new Manual<string>()
  const source = doubleline.parse()(upstream.source)
  const answers: unknown[] = []
  source(null, (end, data) => answers.push(end ?? data))
  upstream.answer(null, '1\n\n2\n\n')
  source(true, (end) => answers.push(end))
  upstream.answer(true)
  t.deepEqual(answers, [1, true])
  t.deepEqual(upstream.asked, [null, true])
  t.end()
})

test('does not abort upstream after its end, neither on ERR_CUT nor on an early abort', (t) => {
  for (const rest of ['{"a"', '[1]\n\n[2]']) {
    const upstream = new Manual<string>()
    const source = doubleline.parse()(upstream.source)
    const answers: unknown[] = []
    const read = () => source(null, (end, data) => answers.push(end ? codeOf(end) : data))
    read()
    upstream.answer(null, rest)
    if (answers.length > 0) read()
    upstream.answer(true)
    source(true, (end) => answers.push(codeOf(end)))
    t.deepEqual(answers, rest === '{"a"' ? ['ERR_CUT', 'ERR_CUT'] : [[1], [2], 'true'])
    t.deepEqual(upstream.asked, [null, null])
  }
  t.end()
})

test('answers a second read with ERR_BUSY, and keeps the first', (t) => {
  for (const through of [doubleline.parse(), doubleline.stringify()]) {
    const upstream = new Manual<never>()
    const source = through(upstream.source)
    const answers: unknown[] = []
    source(null, (end) => answers.push(['first', end]))
    source(null, (end) => answers.push(['second', codeOf(end)]))
    upstream.answer(null, '[1]\n\n' as never)
    t.deepEqual(answers, [['second', 'ERR_BUSY'], ['first', null]])
    t.deepEqual(upstream.asked, [null])
  }
  t.end()
})

test('follows the pull-stream protocol on both sides of parse and stringify', (t) => {
  const before = checker(true, true, false)
  const between = checker(true, true, false)
  const after = checker(true, true, false)
  const frames = Array.from({ length: 50 }, (_, i) => ({ i }))
  const { items } = run(after(doubleline.parse()(between(doubleline.stringify()(before(pull.values(frames)))))))
  t.equal(items.length, 50)
  for (const probe of [before, between, after]) t.deepEqual(probe.terminate(), [])
  t.end()
})

test('PINNED: stringify of pull-json-doubleline turns an abort into a read', (t) => {
  const upstream = new Manual<object>()
  published.stringify()(upstream.source)(true, () => {})
  t.deepEqual(upstream.asked, [null], 'fails once that package is fixed; then update the docs')
  t.end()
})
