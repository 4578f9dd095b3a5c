/**
 * The rows of a list arrive whole and in one order. Their edits merge, and their deletions are final.
 */
import type { Store } from '../../../index.js'
import { records } from '../../../addons/entries/records.js'
import { holdsText, titles } from '../../addons/records/lists.js'
import { arrivalMs, minute, second } from '../world/time.js'
import type { Case } from '../world/world.js'

const listOf = (store: Store) => records(store, 'todo/')

export const lists: Case[] = [{
  name: 'shows the same records at every host when writers insert, edit and delete their rows, and one expires',
  needs: 'records',
  async play(t, world) {
    const { pub, ann, bob } = await world.pair()
    const hers = listOf(ann.store)
    let heard = ''
    listOf(bob.store).subscribe(() => heard = titles(listOf(bob.store)))
    const kept = hers.insert({ title: 'a' })
    const deleted = hers.insert({ title: 'secret' })
    hers.update(deleted, { note: 'secret' })
    hers.update(hers.insert({}, { expire: world.date() + minute }), { title: 'brief' })
    await world.until(() => heard === 'a secret brief')
    listOf(bob.store).insert({ title: 'b' })
    hers.update(kept, { title: 'A' })
    hers.delete(deleted)
    await world.run(arrivalMs)
    await world.runOffline(minute)
    t.equal(heard, 'A b')
    for (const { store } of [ann, bob, await world.member('carl', pub)]) {
      t.deepEqual([titles(listOf(store)), store.names().length, holdsText(store, 'secret')], ['A b', 3, false])
    }
  }
}, {
  name: 'keeps the views of records current when a peer inserts, edits and deletes rows, and one expires',
  needs: 'records',
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const hers = listOf(ann.store)
    const open = listOf(bob.store).where('done', false)
    const [a = '', b = ''] = ['a', 'b', 'c'].map((title) => hers.insert({ title, done: false }))
    const row = listOf(bob.store).row(a)
    let heard = ''
    for (const { subscribe } of [open, row])
      subscribe(() => heard = `${titles(open)}, ${open.count.value}, ${row.value?.['done']}`)
    hers.insert({ title: 'brief', done: false }, { expire: world.date() + minute })
    await world.until(() => heard === 'a b c brief, 4, false')
    hers.update(a, { done: true })
    hers.delete(b)
    await world.run(arrivalMs)
    await world.runOffline(minute)
    t.equal(heard, 'c, 1, true')
  }
}, {
  name: 'does each job once when subscribers of a list and of its view delete the rows that they have done',
  needs: "changing others' records",
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const jobs = listOf(bob.store)
    const done: unknown[] = []
    for (const rows of [jobs, jobs.where('urgent', true)]) {
      rows.subscribe(() => {
        for (const { id, title } of rows.value) {
          done.push(title)
          jobs.delete(id)
        }
      })
    }
    for (const title of ['a', 'b', 'c']) listOf(ann.store).insert({ title, urgent: true })
    await world.run(arrivalMs)
    t.deepEqual(done, ['a', 'b', 'c'])
  }
}, {
  name: 'merges edits and moves of records, and keeps a deletion, when two hosts change the same rows offline',
  needs: "changing others' records",
  async play(t, world) {
    const { ann, bob } = await world.pair()
    const hers = listOf(ann.store)
    const his = listOf(bob.store)
    const [a = '', b = '', c = ''] = ['a', 'b', 'c'].map((title) => hers.insert({ title }))
    await world.until(() => his.value.length === 3)
    await world.runOffline(second)
    hers.update(c, { title: 'C' })
    hers.delete(b)
    await world.run(second)
    his.update(c, { done: true })
    his.update(b, { title: 'secret' })
    for (const list of [hers, his]) list.move(c, { before: a })
    for (const member of [bob, ann]) await member.reconnect()
    await world.run(arrivalMs)
    for (const { store } of [ann, bob]) {
      t.deepEqual(listOf(store).value, [{ id: c, title: 'C', done: true }, { id: a, title: 'a' }])
      t.notOk(holdsText(store, 'secret'))
    }
  }
}]
