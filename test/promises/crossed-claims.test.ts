/**
 * Tests confirmations when two hosts fill a new pub at once, and one has dropped a change that the
 * other still holds. The pub then distrusts the first host's claim, perhaps before acknowledging it.
 */
import test from 'tape'
import { slow } from '../support/slow.js'
import type { Sort } from './world/sort.js'
import { hour, minute, second } from './world/time.js'
import { World } from './world/world.js'

/** Returns what Ann sees wrongly if Bob connects `laterMs` after her. She asks after `idleMs`. */
async function faultsOf(sort: Sort, laterMs: number, idleMs: number): Promise<string[]> {
  const world = new World(sort)
  let aheadMs = 0
  const old = await world.pub('old')
  const [ann, bob] = [await world.user('ann', { now: () => world.date() + aheadMs }), await world.user('bob')]
  for (const user of [ann, bob]) world.connect(user, old)
  for (const { store } of [ann, bob]) store.on('clock', () => {})
  // The first write leaves a gap in the seqs, which only a claim closes.
  for (let i = 0; i < 2; i += 1) ann.store.counter('calls').increment()
  ann.store.counter('brief').increment(1, { expire: world.date() + hour })
  ann.store.counter('last').increment()
  await world.until(() => bob.store.counter('last').value === 1)
  ann.store.forget(old.host)
  aheadMs = 2 * hour
  await world.runOffline(2 * minute)

  const pub = await world.pub()
  world.connect(ann, pub)
  await world.run(laterMs)
  world.connect(bob, pub)
  await world.run(idleMs)
  const faults: string[] = []
  const lag = (): number | undefined => ann.store.peers().find(({ host }) => host === pub.host)?.lag
  if (idleMs > second && lag() !== 0) faults.push(`a lag of ${lag()}`)
  if (!await world.isSettledIn(500, ann.store.settled({ peers: 1 }))) faults.push('settled() waits')
  ann.store.on('undelivered', (hosts) => void (hosts.includes(pub.host) && faults.push('close() reports the pub')))
  await world.close()
  return faults.map((fault) => `${fault} when Bob is ${laterMs} ms later`)
}

const sorts: Sort[] = [
  { name: 'a store', mode: 'plain', openRooms: 0 },
  { name: 'a signed store', mode: 'signed', openRooms: 0 },
  { name: 'a group', mode: 'group', openRooms: 0 },
  { name: 'a room', mode: 'plain', openRooms: 1 },
  { name: 'a signed room', mode: 'signed', openRooms: 1 },
  { name: "a group's room", mode: 'group', openRooms: 1 }
]

for (const sort of sorts) {
  // Without a caller, pings reveal the lag. An idle room pings only once a minute.
  const whileMs = sort.openRooms === 0 ? 20 * second : 4 * minute
  for (const [what, idleMs] of [['is settled', second], ['shows no lag after a while', whileMs]] as const) {
    test(`${what} when the pub has distrusted its claim, in ${sort.name}`, sort === sorts[0] ? {} : slow, async (t) => {
      for (const laterMs of [0, 5, 15, 25]) t.deepEqual(await faultsOf(sort, laterMs, idleMs), [])
    })
  }
}
