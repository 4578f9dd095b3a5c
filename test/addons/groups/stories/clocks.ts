/**
 * Stories of devices whose clocks are wrong.
 */
import assert from 'node:assert/strict'
import type { Story } from '../world/world.js'

export const clockStories = {
  async 'renews with all saved messages, and warns the owner once, when its clock is slow'(world) {
    const { groups } = await (await world.person('ann')).tab({ now: () => world.clock.date() - 300_000 })
    const minutes: number[] = []
    groups.on('clock', ({ aheadMs }) => minutes.push(Math.round(aheadMs / 60_000)))
    const id = await groups.create()
    await groups.ready(id)
    const bob = await world.member('bob', groups.list.value[0]?.link ?? '')
    const store = await bob.groups.open(id)
    store.register('chat/1').write('hello')
    await bob.groups.ready(id)
    const next = await groups.renew(id)
    await groups.ready(next)
    assert.equal((await groups.open(next)).register('chat/1').value, 'hello')
    assert.deepEqual(minutes, [-5])
  }
} satisfies Record<string, Story>
