/**
 * Tests records in the packed package, and through a relay of the released version.
 */
import test from 'tape'
import { records } from '../../addons/entries/records.js'
import { holdsText } from '../addons/records/lists.js'
import { meet } from '../addons/signed/hosts.js'
import { Clock } from '../support/clock.js'
import { forEachRelease, openToday } from '../support/released.js'
import { storesAt } from '../support/stores.js'

forEachRelease('records', (project, version) => {
  test(`keeps edits, order and deletions of rows when a host of ${version} relays them`, async (t) => {
    const { createStore } = await project.load<typeof import('../../index.js')>('.')
    const clock = new Clock()
    const relay = createStore({ host: 'relay', time: clock, now: clock.date })
    const [ann, bob] = storesAt(clock, 'ann', 'bob')
    const list = records(ann, 'todo/')
    const [a = '', b = '', secret = ''] = ['a', 'b', 'secret'].map((title) => list.insert({ title }))
    for (const store of [ann, bob]) meet(clock, store, relay)
    list.update(a, { title: 'A' })
    list.move(b, { before: a })
    list.delete(secret)
    for (const store of [ann, bob]) meet(clock, store, relay)
    t.deepEqual(records(bob, 'todo/').value, [{ id: b, title: 'b' }, { id: a, title: 'A' }])
    t.notOk(holdsText(bob, 'secret'))
  })
})

test('writes and deletes rows when the store is imported and records are required, or the reverse', async (t) => {
  const { out, err } = await openToday().run(`
    import { createRequire } from 'node:module'
    const loaders = [createRequire(import.meta.url), (entry) => import(entry)]
    for (const i of [0, 1]) {
      const { createStore } = await loaders[i]('pull-gossip')
      const { records } = await loaders[1 - i]('pull-gossip/records')
      const list = records(createStore({ host: 'ann' }), 'todo/')
      const ids = ['a', 'b', 'c'].map((title) => list.insert({ title }))
      for (const id of ids.slice(0, 2)) list.update(id, { title: 'edited' })
      list.move(ids[0], {})
      list.delete(ids[1])
      console.log(list.value.map(({ title }) => title).join())
    }`)
  t.deepEqual([out, err], ['c,edited\nc,edited\n', ''])
})
