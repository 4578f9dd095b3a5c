/**
 * Tests records in real groups that end or are copied, in virtual time.
 */
import test from 'tape'
import { records } from '../../../addons/entries/records.js'
import { play } from '../groups/world/world.js'
import { slow } from '../../support/slow.js'
import { refuses } from '../../support/thrown.js'
import { idOf, titles } from './lists.js'

test('lets a start insert its known default rows when the group is gone', (t) => play(async (world) => {
  const { ann, id } = await world.family()
  const list = records(await ann.groups.open(id), 'column/')
  const insertDefault = (title: string): string => list.insert({ title }, { key: title })
  const ids = ['kept', 'deleted'].map(insertDefault)
  list.delete(insertDefault('deleted'))
  await ann.groups.end(id)
  t.deepEqual(['kept', 'deleted'].map(insertDefault), ids)
  refuses(t, () => insertDefault('new'), 'ERR_RIGHT', 'a row that must be written')
  t.equal(titles(list), 'kept')
}))

test('reports no error when a group that has ended still holds replaced text', (t) => play(async (world) => {
  const { ann, id } = await world.family()
  const store = await ann.groups.open(id)
  const errors: unknown[] = []
  store.on('error', (error) => errors.push(error))
  store.register(`card/${idOf(1)}`).write({ title: 'old' })
  store.register(`card/${idOf(1)}.title`).write(['new'])
  await ann.groups.end(id)
  const list = records(store, 'card/')
  await world.sleep(100)
  t.deepEqual([titles(list), errors], ['new', []])
}))

test(
  'keeps about 4 kB at the pub when one member has edited a row twice, and another deletes it',
  slow,
  (t) => play(async (world) => {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    const anns = records(await ann.groups.open(id), 'card/')
    const bobs = records(await bob.groups.open(id), 'card/')
    const { rooms } = world.pub
    const before = rooms.statistics().bytes
    const count = 20
    for (let i = 0; i < count; i += 1) {
      const row = anns.insert({ title: `Call the plumber about tap ${i}`, column: 'to do' })
      await world.sleep(400)
      bobs.update(row, { column: 'doing' })
      bobs.update(row, { title: 'Pay the plumber' })
      await world.sleep(400)
      anns.delete(row)
    }
    await world.sleep(5_000)
    t.equal(Math.round((rooms.statistics().bytes - before) / count / 1_000), 4)
  })
)

test("keeps about 1 kB at the pub when a member deletes another member's large row", slow, (t) =>
  play(async (world) => {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    const anns = records(await ann.groups.open(id), 'card/')
    const bobs = records(await bob.groups.open(id), 'card/')
    const before = world.pub.rooms.statistics().bytes
    const rows = Array.from({ length: 20 }, () => anns.insert({ text: 'x'.repeat(8_000) }))
    await world.sleep(5_000)
    for (const row of rows) bobs.delete(row)
    await world.sleep(5_000)
    t.equal(Math.round((world.pub.rooms.statistics().bytes - before) / rows.length / 1_000), 1)
  }))

for (const call of ['copy', 'renew'] as const) {
  test(`keeps the IDs, edits and order of rows after ${call}`, (t) => play(async (world) => {
    const { ann, id, link } = await world.family()
    const bob = await world.member('bob', link)
    const bobs = records(await bob.groups.open(id), 'todo/')
    const edited = bobs.insert({ title: 'a', note: 'old' })
    const deleted = bobs.insert({ title: 'b' })
    const moved = bobs.insert({ title: 'c' })
    await world.sleep(120_000)
    const anns = records(await ann.groups.open(id), 'todo/')
    anns.update(edited, { title: 'A', note: undefined })
    anns.move(moved, { before: edited })
    anns.insert({ title: 'd' }, { before: edited })
    anns.delete(deleted)

    const newId = await ann.groups[call](id)
    await ann.groups.ready(newId)
    const eve = await world.member('eve', ann.row(newId).link)
    const eves = records(await eve.groups.open(newId), 'todo/')
    t.deepEqual(eves.value, anns.value)
    eves.insert({ title: 'e' })
    t.equal(titles(eves), 'c d A e')
  }))
}
