/**
 * Sends records through hosts of released versions, which know only their registers.
 */
import test from 'tape'
import { records } from '../../lib/records/index.js'
import { holdsText } from '../records/lists.js'
import { meet } from '../signed/hosts.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'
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
