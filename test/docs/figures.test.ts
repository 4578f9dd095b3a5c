/**
 * Compares the figures of docs/reference/benchmarks.md, bench/scoreboard.md and README.md with the simulation
 * and the last benchmark.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import { capacityOf, planningOf } from '../../bench/planning.js'
import type { Result } from '../../bench/results.js'
import { headlineOf, ratiosOf } from '../../bench/scoreboard.js'
import { createStore, link, type Source, type Store } from '../../index.js'
import { doubleline } from '../../lib/protocol/wire/codec.js'
import { renewed } from '../../scripts/page.js'
import { until } from '../support/nodes.js'
import { flood, frame } from '../sim/cost.js'
import { pageOf, readme, root } from './pages.js'

const figures = pageOf('docs/reference/benchmarks.md').text
const scoreboard = pageOf('bench/scoreboard.md').text

/** Connects two stores until both are coherent, and returns the bytes of both directions. */
async function reconnect(a: Store, b: Store): Promise<number> {
  let bytes = 0
  const counted = (read: Source<Uint8Array>): Source<Uint8Array> => (abort, cb) => read(abort, (end, chunk) => {
    bytes += chunk?.length ?? 0
    cb(end, chunk)
  })
  const [left, right] = [a.createStream({ host: b.host }), b.createStream({ host: a.host })]
  right.sink(doubleline.parse()(counted(doubleline.stringify()(left.source))))
  left.sink(doubleline.parse()(counted(doubleline.stringify()(right.source))))
  await until('both are coherent', () => a.coherent && b.coherent)
  left.source(true, () => {})
  return bytes
}

test('an idle reconnect takes the stated bytes, with 2 authors and with 102', async (t) => {
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  t.teardown(() => Promise.all([alpha.close(), beta.close()]))
  for (const store of [alpha, beta]) store.counter('calls').increment()
  await reconnect(alpha, beta)
  const bytes = await reconnect(alpha, beta)
  for (const text of [figures, readme.text]) t.match(text, new RegExp(`^\\| idle reconnect.* \\| ${bytes} bytes`, 'm'))

  for (let i = 0; i < 100; i += 1) {
    const guest = createStore({ host: `guest ${i}` })
    guest.counter('calls').increment()
    const cut = link(guest, alpha)
    await guest.settled()
    cut()
  }
  for (const { host } of alpha.doubts()) if (host !== 'beta') alpha.forget(host)
  await reconnect(alpha, beta)
  t.deepEqual([await reconnect(alpha, beta), beta.counter('calls').value], [bytes, 102])
})

test('the figures of changes and floods match the simulation', (t) => {
  const { perWrite, most } = flood(false)
  t.ok(figures.includes(`| ${frame(1).bytes} bytes |`), `${frame(1).bytes} bytes for one change`)
  t.ok(figures.includes(`| ${Math.round(frame(1_000).bytesEach)} bytes a change |`), `${frame(1_000).bytesEach} bytes in a batch`)
  t.ok(scoreboard.includes(`sent ${Math.round(perWrite)} times, bound 2E − (N − 1) = ${most} |`), `${perWrite} of ${most}`)
  t.end()
})

test('the ratios match the last full benchmark', (t) => {
  const { outcomes } = JSON.parse(readFileSync(`${root}bench/bench.json`, 'utf8')) as { outcomes: Result[] }
  t.equal(scoreboard, renewed(scoreboard, 'ratios', ratiosOf(outcomes)))
  t.equal(figures, renewed(figures, 'planning', planningOf(outcomes)), 'and so do the figures of the manual')
  const accounts = pageOf('docs/recipes/accounts.md').text
  t.equal(accounts, renewed(accounts, 'capacity', capacityOf(outcomes)), 'and those of a page')
  t.equal(readme.text, renewed(readme.text, 'headline', headlineOf(outcomes)), 'and so do those of the README')
  t.doesNotMatch(headlineOf(outcomes), /: \./, 'whose lines all have a figure')
  t.end()
})
