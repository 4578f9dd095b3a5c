/**
 * A full peer refuses writes, and their writer sees that. The writes arrive once there is space.
 */
import type { Store } from '../../../index.js'
import { hour, minute, second } from '../world/time.js'
import { doubtsOf, obstaclesOf, outcomeOf, watchObstacles, watchRefusals, watchUndelivered } from '../world/watch.js'
import type { Case } from '../world/world.js'

const small = { limits: { cellsMax: 20 } }

function post(store: Store, prefix: string, count: number, expire?: number): void {
  for (let i = 0; i < count; i += 1) store.register(`${prefix}${i}`).write('hello', { expire })
}

export const full: Case[] = [{
  name: 'shows the writer an obstacle, also at its close, when the pub is full',
  async play(t, world) {
    const pub = await world.pub('pub', small)
    const ann = await world.member('ann', pub)
    const { store } = ann
    const [obstacles, refusals, missed] = [watchObstacles(store), watchRefusals(store), watchUndelivered(store)]
    post(store, 'posts/', 30)
    await world.run(minute)
    t.ok((await world.wait(outcomeOf(store))).includes(`"${pub.host}" refuses changes for lack of space`))
    t.deepEqual([obstacles, obstaclesOf(store), doubtsOf(store)], [['refused'], ['refused'], ['refused']])
    t.deepEqual([...refusals], ['room by peer'])
    t.equal(ann.stores.filter(({ coherent }) => !coherent).length, 1, 'other rooms go on')
    await world.wait(ann.close(), second / 2)
    t.deepEqual(missed, [pub.host])
  }
}, {
  name: 'is not coherent, and says why, when the reader itself is full',
  async play(t, world) {
    const { ann, bob } = await world.pair({ ann: small })
    const refusals = watchRefusals(ann.store)
    post(bob.store, 'posts/', 30)
    await world.run(minute)
    t.deepEqual([[...refusals], doubtsOf(ann.store), doubtsOf(bob.store)], [['room by us'], ['refused'], []])
  }
}, {
  name: 'delivers refused writes when an expiry has freed the full pub',
  async play(t, world) {
    const { ann, bob } = await world.pair({ pub: small })
    post(ann.store, 'notes/', 15, world.date() + minute)
    await world.wait(ann.store.settled())
    post(ann.store, 'posts/', 15)
    await world.until(() => obstaclesOf(ann.store).includes('refused'))
    await world.runOffline(2 * hour)
    for (const member of [ann, bob]) await member.reconnect()
    t.deepEqual([bob.store.names('notes/').length, bob.store.names('posts/').length], [0, 15])
  }
}, {
  name: 'forwards a deletion when the pub is full',
  async play(t, world) {
    const { ann, bob } = await world.pair({ pub: small })
    post(ann.store, 'posts/', 30)
    await world.until(() => obstaclesOf(ann.store).includes('refused') && bob.store.register('posts/0').value === 'hello')
    ann.store.delete({ kind: 'register', name: 'posts/0' })
    await world.run(minute)
    t.equal(bob.store.register('posts/0').value, undefined)
  }
}]
