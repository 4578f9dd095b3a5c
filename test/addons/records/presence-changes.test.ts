/**
 * Tests when presence calls its subscribers, writes a heartbeat, and reports a refusal.
 */
import test from 'tape'
import { link, type Store } from '../../../index.js'
import { presence } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { storeAt, storesAt } from '../../support/stores.js'

const at = (store: Store) => presence(store, 'here/')

test('calls a subscriber when a user comes, changes or leaves, and not after it unsubscribes', (t) => {
  const clock = new Clock()
  const [ann, bob] = storesAt(clock, 'ann', 'bob')
  link(ann, bob)
  const heard: unknown[] = []
  const stop = at(bob).subscribe(() => heard.push(at(bob).value.map(([, who]) => who)))
  const leave = at(ann).here('idle')
  clock.run(1_000)
  const stopTyping = at(ann).here('typing')
  clock.run(1_000)
  stopTyping()
  leave()
  clock.run(1_000)
  stop()
  at(ann).here('back')
  clock.run(1_000)
  t.deepEqual(heard, [['idle'], ['typing'], []])
  t.end()
})

test('writes no heartbeat when a further peer connects', (t) => {
  const clock = new Clock()
  const [ann, bob, cem] = storesAt(clock, 'ann', 'bob', 'cem')
  link(ann, bob)
  at(ann).here('Ann')
  clock.run(3_000)
  let writes = 0
  ann.on('change', () => void (writes += 1))
  link(ann, cem)
  clock.run(3_000)
  t.deepEqual([writes, at(cem).value.length], [0, 1])
  t.end()
})

test('reports within seconds that a peer forbids the heartbeats', (t) => {
  const clock = new Clock()
  const errors: string[] = []
  const ann = storeAt(clock, 'ann').on('error', (error) => void errors.push(String(error)))
  link(ann, storeAt(clock, 'strict', { authorize: () => ({ write: false }) }))
  clock.run(100)
  at(ann).here('Ann')
  clock.run(10_000)
  t.match(errors.join(), /ERR_RIGHT/)
  t.end()
})

test('reports nothing when a peer refuses a heartbeat only until its clock has caught up', (t) => {
  const clock = new Clock()
  const errors: unknown[] = []
  const ann = storeAt(clock, 'ann', { now: () => clock.date() + 12_000 }).on('error', (error) => void errors.push(error))
  const bob = storeAt(clock, 'bob', { limits: { skewMsMax: 1_000 } })
  for (const store of [ann, bob]) store.on('clock', () => {})
  link(ann, bob)
  clock.run(100)
  at(ann).here('Ann')
  clock.run(5_000)
  t.equal(at(bob).value.length, 0)
  clock.run(15_000)
  t.deepEqual([errors, at(bob).value.length], [[], 1])
  t.end()
})
