/**
 * Tests a page's clock and its words, with stand-ins for the browser and the pub.
 */
import test, { type Test } from 'tape'
import { PubClock } from '../../../addons/club/page/pub-clock.js'
import { nodeSummaryOf } from '../../../addons/club/page/status.js'
import { GossipError } from '../../../lib/base/errors.js'
import { lostError } from '../journal/page-storage.js'

const hourMs = 3_600_000

/** Returns the true time, the error of the device's clock, and the state of its network, for the test to set. */
function device(t: Test, aheadMs: number) {
  const state = { trueAt: 1e12, aheadMs, isOnline: true }
  const stored = new Map<string, string>()
  const [{ fetch }, { now }] = [globalThis, Date]
  Object.assign(globalThis, {
    localStorage: { getItem: (key: string) => stored.get(key) ?? null, setItem: stored.set.bind(stored) },
    location: { origin: '' },
    fetch: async () => (state.isOnline ? Response.json(state.trueAt) : Promise.reject(new TypeError('Failed to fetch')))
  })
  Date.now = () => state.trueAt + state.aheadMs
  t.teardown(() => {
    for (const name of ['localStorage', 'location']) Reflect.deleteProperty(globalThis, name)
    Object.assign(globalThis, { fetch })
    Date.now = now
  })
  return state
}

for (const isReloaded of [true, false]) {
  test(`dates nothing in the future when a slow clock is corrected offline, ${isReloaded ? 'before' : 'after'} the page loads`, async (t) => {
    const state = device(t, -2 * hourMs)
    const open = new PubClock()
    await open.compare()
    const errorMs = (): number => (isReloaded ? new PubClock() : open).now() - state.trueAt
    Object.assign(state, { isOnline: false, trueAt: state.trueAt + hourMs })
    t.equal(errorMs(), 0, 'the clock is certainly still slow')
    state.aheadMs = 0
    t.equal(errorMs(), 0, 'the clock is corrected')
  })
}

test('keeps correcting a fast clock offline', async (t) => {
  const state = device(t, 2 * hourMs)
  await new PubClock().compare()
  Object.assign(state, { isOnline: false, trueAt: state.trueAt + 24 * hourMs })
  t.equal(new PubClock().now(), state.trueAt)
})

test("tells a member of each obstacle without the store's message", async (t) => {
  const words = new URL('../../../example/friends/club/page/words.js', import.meta.url).href
  const { sentenceOf } = await import(words) as { sentenceOf: (summary: unknown) => string }
  const summaryOf = (cause: unknown) => {
    const error = new GossipError('ERR_RIGHT', "See the store's peers().", { cause })
    return nodeSummaryOf({ connected: true, synced: false, saved: false, error }, true)
  }
  t.equal(summaryOf(['disk']).status, 'full')
  for (const cause of [['disk'], ['skew'], ['signature'], undefined]) t.doesNotMatch(sentenceOf(summaryOf(cause)), /peers\(\)|\{/)
})

test('tells a member to reload when Safari has lost its storage, and to free space when the disk is full', async (t) => {
  const words = new URL('../../../example/friends/club/page/words.js', import.meta.url).href
  const { sentenceOf, problemOf } = await import(words) as Record<'sentenceOf' | 'problemOf', (given: unknown) => string>
  const inCommit = new DOMException('An internal error was encountered in the Indexed Database server', 'UnknownError')
  const full = new DOMException('The quota has been exceeded.', 'QuotaExceededError')
  for (const [cause, advice] of [[lostError, /Reload/], [inCommit, /Reload/], [full, /Free some space/]] as const) {
    const error = new GossipError('ERR_DISK', 'the journal cannot be written.', { cause })
    t.match(sentenceOf(nodeSummaryOf({ connected: false, synced: false, saved: false, error }, true)), advice)
    t.match(problemOf(error), advice)
  }
})
