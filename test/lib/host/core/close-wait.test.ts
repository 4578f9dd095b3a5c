/**
 * Tests how long `close` waits while the only copy of a write is on its way.
 */
import test from 'tape'
import { limits, type Store, type StoreOptions, type StreamOptions } from '../../../../index.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Fleet, uriOf } from '../../../addons/node/mesh/fleet.js'
import { Clock, runPromises } from '../../../support/clock.js'
import { codeOf, FakePeer, storeAt } from '../../../support/stores.js'

const { closeMs, pingMs, timeoutMs } = limits

type Story = {
  /** When the peer acknowledges the write, after the call of `close`. */
  acknowledgesAfterMs?: number
  isFrozen?: boolean
  stream?: StreamOptions
  options?: (clock: Clock) => Partial<StoreOptions>
}

/** Closes a store that has one write and a slow peer. Returns the outcome, and how long the call has taken. */
async function close({ acknowledgesAfterMs, isFrozen = false, stream, options }: Story): Promise<[string, number]> {
  const clock = new Clock()
  const store: Store = storeAt(clock, 'job', options?.(clock))
  const peer = new FakePeer(store.createStream(stream)).hello('server').say({ a: {}, u: 0 })
  let [author, outcome, ms] = ['', '', 0]
  store.on('change', (change) => (author = change.author)).counter('calls').increment()
  clock.run(10)
  store.close().then(() => (outcome = 'resolves'), (error: unknown) => (outcome = codeOf(error)))
  for (; ms < 2 * timeoutMs && await runPromises().then(() => outcome === ''); ms += 250) {
    if (ms === acknowledgesAfterMs) peer.say({ a: { [author]: 1 }, u: 0 })
    else if (!isFrozen && ms % pingMs === 0) peer.say({ a: {}, u: 0 })
    clock.run(250)
  }
  return [outcome, ms]
}

const stories: Record<string, [Story, outcome: string, msMin: number, msMax: number]> = {
  'its peer acknowledges at the last moment': [
    { acknowledgesAfterMs: timeoutMs - 250 },
    'resolves',
    timeoutMs - 250,
    timeoutMs + closeMs
  ],
  'its peer answers, but acknowledges too late': [
    { acknowledgesAfterMs: timeoutMs + closeMs },
    'ERR_UNSENT',
    timeoutMs,
    timeoutMs + closeMs
  ],
  'its peer is frozen': [{ isFrozen: true }, 'ERR_UNSENT', pingMs, 7_000],
  'its peer is a visitor': [{ stream: { expected: false } }, 'resolves', pingMs, 7_000],
  'it has a journal': [{ options: (clock) => ({ journal: new Shelf(new Chance(1)).open(clock) }) }, 'resolves', 0, closeMs + 250]
}

for (const [when, [story, outcome, msMin, msMax]] of Object.entries(stories)) {
  test(`ends a close within ${msMax} ms when ${when}`, async (t) => {
    const [seen, ms] = await close(story)
    t.deepEqual([seen, ms >= msMin && ms <= msMax], [outcome, true], `after ${ms} ms`)
  })
}

test('fails the close of a node only for a slow peer that it has dialled, or that is in its mesh', async (t) => {
  const sorts = [
    { closes: 'visitor', isMesh: false, isMember: false, outcome: 'ERR_UNSENT' },
    { closes: 'server', isMesh: false, isMember: false, outcome: 'resolves' },
    { closes: 'server', isMesh: true, isMember: false, outcome: 'resolves' },
    { closes: 'server', isMesh: true, isMember: true, outcome: 'ERR_UNSENT' }
  ]
  for (const { closes, isMesh, isMember, outcome } of sorts) {
    const fleet = new Fleet(1, {})
    fleet.start('server', { mesh: isMesh })
    fleet.start('visitor', { mesh: isMember, listen: [], connect: uriOf(1) })
    await fleet.run(1_000)
    fleet.crash(closes === 'server' ? 'visitor' : 'server', 'power')
    const node = fleet.node(closes)
    node.store.counter('calls').increment()
    const closing = node.close().then(() => 'resolves', codeOf)
    await fleet.run(7_000)
    t.equal(await Promise.race([closing, runPromises()]), outcome, JSON.stringify({ closes, isMesh, isMember }))
  }
})
