/**
 * Tests `reset()` and `exists` of counters.
 */
import test from 'tape'
import { bigint, link, type Store } from '../../../../index.js'
import { ann, bob, hostOf, meet } from '../../../addons/signed/hosts.js'
import { Clock } from '../../../support/clock.js'
import { storeAt, storesAt } from '../../../support/stores.js'
import { thrown } from '../../../support/thrown.js'

test('keeps what another host counts while a counter is reset', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  b.counter('x').increment(5)
  clock.run(100)
  b.counter('x').increment(2)
  t.equal(a.counter('x').reset().value, 0)
  clock.run(100)
  t.deepEqual([a.counter('x').value, b.counter('x').value], [2, 2])
  for (const store of [a, b]) store.counter('x').reset()
  clock.run(100)
  t.equal(a.counter('x').value, 0, 'two resets at once subtract once')
  t.deepEqual([a, b].map((store) => store.counter('x').exists), [true, true])
  a.counter('x').decrement(4)
  t.equal(a.counter('x').reset().value, 0)
  a.counter('x', bigint).increment(2n ** 70n)
  t.equal(a.counter('x', bigint).reset().value, 0n)
  t.end()
})

test('tells a counter that is 0 from one that was never written or has expired', async (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'a')
  const counter = store.counter('x', { expire: store.now() + 60_000 })
  counter.reset()
  t.equal(counter.exists, false)
  counter.increment()
  t.deepEqual([counter.reset().value, counter.exists], [0, true])
  counter.increment()
  clock.run(60_000)
  t.deepEqual([store.counter('x', { expire: 'never' }).reset().value, counter.exists], [0, false], 'a reset revives nothing')
  await store.close()
  t.equal(thrown(() => counter.reset()), 'ERR_CLOSED')
})

test('ends at 0 when one host resets a counter while another deletes it', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  a.counter('x').increment(5)
  clock.run(100)
  a.delete({ kind: 'counter', name: 'x' })
  b.counter('x').reset()
  clock.run(100)
  t.deepEqual([a.counter('x').value, b.counter('x').increment().value], [0, 1])
  t.end()
})

test('keeps the expiry of a counter that is reset, and leaves nothing after it', (t) => {
  const clock = new Clock()
  const [a, b] = storesAt(clock, 'a', 'b')
  link(a, b)
  const expire = a.now() + 60_000
  a.counter('x').increment(5, { expire })
  clock.run(100)
  b.counter('x').reset()
  clock.run(100)
  t.equal(a.counter('x').expire, expire)
  a.counter('x').extend(expire + 3_600_000)
  clock.run(3_600_000)
  t.deepEqual([a.counter('x').value, b.counter('x').value], [0, 0], 'the counts stay removed when it is extended')
  clock.run(3_600_000)
  t.deepEqual([a, b].map((store) => store.statistics().cells), [0, 0])
  t.end()
})

test('resets a counter whose own total is the largest safe integer', (t) => {
  const counter = storeAt(new Clock(), 'a').counter('x')
  counter.increment(Number.MAX_SAFE_INTEGER)
  t.equal(counter.reset().value, 0)
  t.end()
})

test('ends at 0 when two devices of one identity reset a signed counter', (t) => {
  const clock = new Clock()
  const [phone, laptop] = [hostOf(clock, ann, { device: 'phone' }), hostOf(clock, ann, { device: 'laptop' })]
  phone.counter('unread').increment(5)
  meet(clock, phone, laptop)
  for (const store of [phone, laptop]) store.counter('unread', { expire: 'never' }).reset()
  meet(clock, phone, laptop)
  t.deepEqual([phone, laptop].map((store) => [store.counter('unread').value, store.counter('unread').exists]), [
    [0, true],
    [0, true]
  ])
  t.end()
})

test('ends at 0 when two identities reset a shared counter, because each removes only its own counts', (t) => {
  const clock = new Clock()
  const [anns, bobs] = [hostOf(clock, ann, { follow: [bob] }), hostOf(clock, bob, { follow: [ann] })]
  anns.counter('shared').increment(2)
  bobs.counter('shared').increment(3)
  meet(clock, anns, bobs)
  t.deepEqual([anns, bobs].map((store) => store.counter('shared').reset().value), [3, 2])
  meet(clock, anns, bobs)
  t.deepEqual([anns, bobs].map((store) => store.counter('shared').value), [0, 0])
  t.end()
})

test('ends at 0 when two devices reset a signed counter that expires, and counts anew after its expiry', (t) => {
  const clock = new Clock()
  const devices = [hostOf(clock, ann, { device: 'phone' }), hostOf(clock, ann, { device: 'laptop' })] as const
  devices[0].counter('brief').increment(5, { expire: clock.date() + 60_000 })
  meet(clock, ...devices)
  for (const store of devices) store.counter('brief').reset()
  meet(clock, ...devices)
  t.deepEqual(devices.map((store) => store.counter('brief').value), [0, 0])
  clock.run(60_000)
  t.deepEqual(devices.map((store) => store.counter('brief').exists), [false, false])
  for (const store of devices) store.counter('brief').increment()
  meet(clock, ...devices)
  t.deepEqual(devices.map((store) => store.counter('brief').value), [2, 2])
  t.end()
})

test('keeps a signed counter reset when the counts of one device outlast those of the other', (t) => {
  for (const order of ['the phone counts during the reset', 'the phone counts later', 'the laptop counts, then the phone']) {
    const clock = new Clock()
    const [phone, laptop] = [hostOf(clock, ann, { device: 'phone' }), hostOf(clock, ann, { device: 'laptop' })]
    const count = (store: Store, minutes: number): unknown =>
      store.counter('n').increment(1, { expire: clock.date() + minutes * 60_000 })
    phone.counter('n').increment(5, { expire: clock.date() + 60_000 })
    meet(clock, phone, laptop)
    laptop.counter('n').reset()
    if (order.endsWith('reset')) count(phone, 10)
    if (order.startsWith('the laptop')) count(laptop, 3)
    meet(clock, phone, laptop)
    if (order.startsWith('the laptop')) clock.run(120_000)
    if (!order.endsWith('reset')) count(phone, 10)
    clock.run(240_000)
    meet(clock, phone, laptop)
    t.deepEqual([phone, laptop].map((store) => store.counter('n').value), [1, 1], order)
  }
  t.end()
})

test('resets a signed counter at a device whose own counts were reset and have expired', (t) => {
  const clock = new Clock()
  const [phone, laptop] = [hostOf(clock, ann, { device: 'phone' }), hostOf(clock, ann, { device: 'laptop' })]
  phone.counter('n').increment(5, { expire: clock.date() + 60_000 })
  meet(clock, phone, laptop)
  laptop.counter('n').reset()
  laptop.counter('n').increment(1, { expire: clock.date() + 600_000 })
  meet(clock, phone, laptop)
  clock.run(120_000)
  t.deepEqual([phone.counter('n').value, phone.counter('n').reset().value], [1, 0])
  t.end()
})
