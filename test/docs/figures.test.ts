/**
 * Compares the figures of docs/reference/benchmarks.md, bench/scoreboard.md and README.md with the simulation
 * and the last benchmark.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import { headlineOf } from '../../bench/headline.js'
import { capacityOf, planningOf } from '../../bench/planning.js'
import type { Result } from '../../bench/results.js'
import { ratiosOf } from '../../bench/scoreboard.js'
import { createStore, link, type Source, type Store } from '../../index.js'
import { createStore as createPageStore } from '../../lib/entries/browser.js'
import { doubleline } from '../../lib/protocol/wire/codec.js'
import { renewed } from '../../scripts/page.js'
import { until } from '../support/nodes.js'
import { flood, frame } from '../sim/cost.js'
import { crowd } from '../sim/sketch-stories.js'
import { Clock } from '../support/clock.js'
import { pageOf, readme, root } from './pages.js'

const figures = pageOf('docs/reference/benchmarks.md').text
const scoreboard = pageOf('bench/scoreboard.md').text
const { outcomes } = JSON.parse(readFileSync(`${root}bench/bench.json`, 'utf8')) as { outcomes: Result[] }

/** Connects two stores until both are coherent, and returns the bytes of both directions. */
async function reconnect(a: Store, b: Pick<Store, 'host' | 'coherent' | 'createStream'>, clock?: Clock): Promise<number> {
  let bytes = 0
  const counted = (read: Source<Uint8Array>): Source<Uint8Array> => (abort, cb) => read(abort, (end, chunk) => {
    bytes += chunk?.length ?? 0
    cb(end, chunk)
  })
  const [left, right] = [a.createStream({ host: b.host }), b.createStream({ host: a.host })]
  right.sink(doubleline.parse()(counted(doubleline.stringify()(left.source))))
  left.sink(doubleline.parse()(counted(doubleline.stringify()(right.source))))
  clock?.run(100)
  await until('both are coherent', () => a.coherent && b.coherent)
  left.source(true, () => {})
  return bytes
}

test('an idle reconnect takes the stated bytes, with 2 authors and with 62', async (t) => {
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  t.teardown(() => Promise.all([alpha.close(), beta.close()]))
  for (const store of [alpha, beta]) store.counter('calls').increment()
  await reconnect(alpha, beta)
  const bytes = await reconnect(alpha, beta)
  for (const text of [figures, readme.text]) t.match(text, new RegExp(`^\\| idle reconnect.* \\| ${bytes} bytes`, 'm'))

  for (let i = 0; i < 60; i += 1) {
    const guest = createStore({ host: `guest ${i}` })
    guest.counter('calls').increment()
    const cut = link(guest, alpha)
    await guest.settled()
    cut()
  }
  for (const { host } of alpha.doubts()) if (host !== 'beta') alpha.forget(host)
  await reconnect(alpha, beta)
  t.deepEqual([await reconnect(alpha, beta), beta.counter('calls').value], [bytes, 62])
})

test("an idle reconnect takes the stated bytes with 300 writers, and no more when one store is a page's", async (t) => {
  const bytesWith = (create: typeof createPageStore | typeof createStore, writers: number): Promise<number> => {
    const clock = new Clock()
    const options = { time: clock, now: clock.date }
    const [alpha, beta] = [createStore({ ...options, host: 'alpha' }), create({ ...options, host: 'beta' })]
    return reconnect(crowd(clock, alpha, writers), crowd(clock, beta, writers), clock)
  }
  const [few, many] = [await bytesWith(createStore, 62), await bytesWith(createStore, 300)]
  t.ok(figures.includes(`| ${few} bytes; ${many} with 300 writers |`), `${few} and ${many} bytes`)
  t.ok(await bytesWith(createPageStore, 62) <= few)
  t.ok(await bytesWith(createPageStore, 300) <= many)
})

test('the figures of changes and floods match the simulation', (t) => {
  const { perWrite, most } = flood(false)
  t.ok(figures.includes(`| ${frame(1).bytes} bytes |`), `${frame(1).bytes} bytes for one change`)
  t.ok(figures.includes(`| ${Math.round(frame(1_000).bytesEach)} bytes a change |`), `${frame(1_000).bytesEach} bytes in a batch`)
  t.ok(scoreboard.includes(`sent ${Math.round(perWrite)} times, bound 2E − (N − 1) = ${most} |`), `${perWrite} of ${most}`)
  t.end()
})

test('the ratios match the last full benchmark', (t) => {
  t.equal(scoreboard, renewed(scoreboard, 'ratios', ratiosOf(outcomes)))
  t.equal(figures, renewed(figures, 'planning', planningOf(outcomes)), 'and so do the figures of the manual')
  const accounts = pageOf('docs/recipes/accounts.md').text
  t.equal(accounts, renewed(accounts, 'capacity', capacityOf(outcomes)), 'and those of a page')
  t.equal(readme.text, renewed(readme.text, 'headline', headlineOf(outcomes)), 'and so do those of the README')
  t.end()
})

/** A row with these runs for each subject, and without verdicts. */
function resultOf(row: string, unit: string, runsBySubject: Record<string, number[]>): Result {
  const measured = Object.entries(runsBySubject).map(([subject, runs]) => ({ subject, unit, runs }))
  return { row, title: '', figures: measured, verdicts: [], notes: [], machine: 'a machine', isQuick: false }
}

test('the README, the manual and the scoreboard divide the same medians when single runs have other ratios', (t) => {
  const results = [resultOf('store', 'changes/s', { ours: [100, 400, 900], yjs: [100, 50, 200], Loro: [800] })]
  t.match(planningOf(results), /\| 400 a second \| Yjs 100; Loro 800 \| 1 to 3 \|/)
  t.match(headlineOf(results), /better.*: 4\.0 times as many as Yjs\..*worse.*: 0\.50 times as many as Loro\./s)
  t.ok(ratiosOf(results).includes('| changes/s | 400 | yjs 100 (4.0 ×) |  | Loro 800 (2.0 ×) | 1 to 3 |'))
  t.end()
})

test('the README lacks none of its ratios when no recorded result is a tie', (t) => {
  const apart = outcomes.map((result) => ({
    ...result,
    figures: result.figures.map((figure) => ({ ...figure, runs: [/^(ours|a group)/.test(figure.subject) ? 2 : 1] }))
  }))
  t.equal(headlineOf(apart).match(/2\.0 times as/g)?.length, 19)
  t.end()
})

test('the README and the scoreboard name no winner when a ratio is printed as 0.9 to 1.1', (t) => {
  for (const [ours, isTie] of [[86, false], [90, true], [100, true], [110, true], [114, true], [116, false]] as const) {
    const results = [resultOf('peers', 'ms', { ours: [ours], NATS: [100] })]
    const isLevel = /\| {2}\| NATS [^|]+\| {2}\|/.test(ratiosOf(results))
    t.deepEqual([headlineOf(results).includes('NATS'), isLevel], [!isTie, isTie], `${ours} to 100`)
  }
  t.end()
})

test('the README gives a range when a hub was measured cold and warm, and one ratio when only cold', (t) => {
  const writes = (when: string, ms: number) => ({
    [`ours: a write that all confirm, ${when}`]: [ms],
    [`socket.io: a write that all confirm, ${when}`]: [10]
  })
  t.match(headlineOf([resultOf('hub', 'ms', writes('cold', 30))]), /: 3\.0 times/)
  t.match(headlineOf([resultOf('hub', 'ms', { ...writes('cold', 30), ...writes('warm', 20) })]), /: 2\.0 to 3\.0 times/)
  t.end()
})

test('the scoreboard sorts costs into wins, ties and losses, and leaves out what is no rival', (t) => {
  const runs = {
    ours: [10],
    NATS: [25],
    Redis: [10.2],
    'a new rival': [4],
    EBT: [0],
    'raw JSON': [1],
    'NATS at 300': [1],
    'NATS: heap': [1]
  }
  const board = ratiosOf([resultOf('peers', 'ms', runs)])
  t.ok(board.includes('| ms | 10 | NATS 25 (2.5 ×) | Redis 10 (1.0 ×) | a new rival 4 (2.5 ×); EBT 0 | 1 |'), board)
  t.end()
})

test('the scoreboard has every rival of every recorded row, and no version of our own', (t) => {
  const rival =
    /yjs|automerge|TinyBase|Loro|scuttlebutt|EBT|gossipsub|ssb-db2|hypercore|corestore|Hocuspocus|NATS|Redis|socket\.io/
  const missing = outcomes.flatMap((result) => {
    const board = ratiosOf([result])
    const names = result.figures.flatMap(({ subject }) => rival.exec(subject)?.[0] ?? [])
    return names.filter((name) => !board.includes(` ${name}`)).map((name) => `${result.row}: ${name}`)
  })
  t.deepEqual(missing, [])
  const subjects = outcomes.flatMap((result) => result.figures.map(({ subject }) => subject))
  t.deepEqual(subjects.filter((subject) => /\b\d+\.\d+\.\d+\b/.test(subject)), [])
  t.end()
})
