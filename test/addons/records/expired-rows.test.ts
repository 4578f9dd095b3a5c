/**
 * Tests that expired rows leave lists, views and counts: during the build of an index, and after a sleep.
 */
import test from 'tape'
import { link } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { storeAt } from '../../support/stores.js'
import { fill, idOf, longRows } from './lists.js'

test('removes a row from its view and count when it expires between the search and the build', (t) => {
  const clock = new Clock()
  let busyMs = 0
  const store = storeAt(clock, 'ann', { now: () => clock.date() + busyMs })
  fill(store, 'chat/', longRows, (i) => ({ room: i < 2 ? 'ours' : 'other' }))
  store.register(`chat/${idOf(0)}`).extend(store.now() + 100)
  const chat = records(store, 'chat/')
  const ours = chat.where('room', 'ours')
  let heard = ours.value.length
  ours.subscribe(() => heard = ours.value.length)
  t.equal(heard, 2)
  busyMs = 100
  t.deepEqual(chat.where('room', null).value, [], 'this read finishes the build')
  void ours.value
  clock.run(200)
  t.deepEqual([heard, ours.count.value, ours.value.map(({ id }) => id)], [1, 1, [idOf(1)]])
  t.end()
})

test('moves a row back to its first view when only its edit expires between the search and the build', (t) => {
  const clock = new Clock()
  let busyMs = 0
  const store = storeAt(clock, 'ann', { now: () => clock.date() + busyMs })
  const bob = storeAt(clock, 'bob')
  fill(bob, 'chat/', 1, () => ({ room: 'first' }))
  bob.register(`chat/${idOf(0)}.room`).write(['second'], { expire: bob.now() + 1_000 })
  link(store, bob)
  clock.run(100)
  for (let i = 1; i < longRows; i += 1) store.register(`chat/${idOf(i)}`).write({ room: 'other' })
  const chat = records(store, 'chat/')
  const second = chat.where('room', 'second')
  t.equal(second.value.length, 1)
  busyMs = 1_000
  t.deepEqual(chat.where('room', null).value, [], 'this read finishes the build')
  void second.value
  clock.run(1_000)
  t.deepEqual([second.value, second.count.value, chat.where('room', 'first').count.value], [[], 0, 1])
  t.end()
})

for (const what of ['list', 'window', 'view', 'count', 'row'] as const) {
  test(`removes an expired row just after the first read of a ${what} when the machine has slept`, (t) => {
    const clock = new Clock()
    let sleptMs = 0
    const store = storeAt(clock, 'ann', { now: () => clock.date() + sleptMs })
    const list = records(store, 'chat/')
    const id = list.insert({ room: 'ours' }, { expire: store.now() + 100_000 })
    const view = list.where('room', 'ours')
    const handle = { list, window: list.newest(5), view, count: view.count, row: list.row(id) }[what]
    void handle.value
    clock.run(100)
    const calls: string[] = []
    store.on('expire', () => calls.push('expire'))
    handle.subscribe(() => calls.push('subscriber'))
    sleptMs = 100_000
    void handle.value
    t.deepEqual(calls, [], 'the read calls no listener')
    clock.run(10)
    t.deepEqual(calls, ['expire', 'subscriber'])
    t.deepEqual([list.value, view.count.value], [[], 0])
    t.end()
  })
}
