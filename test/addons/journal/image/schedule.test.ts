/**
 * Holds when a host writes images, with the real waits in virtual time.
 */
import test from 'tape'
import { createStore } from '../../../../index.js'
import { PacedSchedule } from '../../../../addons/journal/image/schedule.js'
import { Clock } from '../../../support/clock.js'
import { Machine } from './machine.js'

const hourMs = 3_600_000

function hostWith(counters: number) {
  const machine = new Machine()
  const store = createStore({ host: 'alpha', ...machine.open({ schedule: new PacedSchedule(machine.clock) }) })
  let names = 0
  const add = (count: number): void => {
    for (const end = names + count; names < end; names += 1) store.counter(`n${names}`).increment()
  }
  add(counters)
  return { machine, store, add, images: () => machine.said.filter((line) => line.startsWith('wrote an image')).length }
}

test('an idle host writes its first image after five seconds, and no other', async (t) => {
  const { machine, images } = hostWith(600)
  await machine.run(4_999, 2)
  t.equal(images(), 0)
  await machine.run(1)
  t.equal(images(), 1)
  await machine.run(3 * hourMs, 6)
  t.equal(images(), 1)
})

test('a tail of an eighth brings the next image, and a shorter one does after an hour', async (t) => {
  const { machine, add, images } = hostWith(5_000)
  await machine.run(20_000, 4)
  add(800)
  await machine.run(1_000, 2)
  t.equal(images(), 2)
  add(600)
  await machine.run(hourMs - 10_000, 2)
  t.equal(images(), 2)
  await machine.run(20_000)
  t.equal(images(), 3)
})

test('a close writes an image, also of writes in its own turn, unless the store is small', async (t) => {
  for (const [counters, expected] of [[490, 0], [500, 1]] as const) {
    const { machine, store, images } = hostWith(counters)
    await machine.finish(store.close())
    t.equal(images(), expected)
  }
})

test('a close waits for no image above 50,000 entries or 32 MB', (t) => {
  const schedule = new PacedSchedule(new Clock())
  const isDue = (entries: number, bytes: number): boolean => schedule.isDueAtClose({ entries, tail: entries, bytes })
  t.deepEqual([isDue(50_000, 32e6), isDue(50_001, 1), isDue(1_000, 32e6 + 1)], [true, false, false])
  t.end()
})

test('the wait after an image grows with its entries and its bytes', (t) => {
  for (const [entries, bytes, waitMs] of [[1e6, 0, 1_000_000], [1_000, 1e9, 501_000]] as const) {
    const clock = new Clock()
    const schedule = new PacedSchedule(clock)
    const extent = { entries, tail: entries, bytes }
    schedule.rest(extent)
    clock.run(waitMs - 1)
    t.equal(schedule.isDue(extent), false)
    clock.run(1)
    t.equal(schedule.isDue(extent), true)
  }
  t.end()
})
