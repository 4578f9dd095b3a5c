/**
 * Tests what closing rooms say about a write that their pub has missed.
 */
import test from 'tape'
import { warningsIn } from '../../support/warnings.js'
import { second, World } from './world.js'

for (const listens of [true, false]) {
  test(`${listens ? 'names the pub' : 'prints no warning'} when a room closes with a write that only its journal has`, async (t) => {
    const [world, warnings, hosts] = [new World(), warningsIn(t), [] as string[]]
    const [ann, pub] = [await world.start('ann'), await world.start('pub')]
    world.connect(ann, pub, { client: { id: 'uplink', want: true } })
    const stores = [await ann.open('notes'), await pub.open('notes')]
    await world.run(5 * second)
    world.cut()
    await world.run(second)
    for (const store of stores) {
      if (listens) store.on('undelivered', (missing) => hosts.push(...missing))
      store.counter('n').increment()
    }
    for (const host of [ann, pub]) await world.wait(host.close())
    t.deepEqual([hosts, warnings], [listens ? ['pub'] : [], []], 'the pub names no visitor')
  })
}
