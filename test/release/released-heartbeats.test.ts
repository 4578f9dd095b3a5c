/**
 * Connects idle rooms with those of the released version, over slow links.
 */
import test from 'tape'
import { minute, World } from '../addons/rooms/world.js'
import { forEachRelease } from '../support/released.js'

forEachRelease('heartbeats of rooms', (project, version) => {
  for (const old of ['ann', 'pub']) {
    test(`stays coherent at both ends when ${old} is of ${version}, and a round trip takes up to 9 s`, async (t) => {
      const { createRooms } = await project.load<typeof import('../../addons/entries/rooms.js')>('./rooms')
      for (const latencyMs of [10, 1_000, 1_900, 2_500, 3_600, 4_000, 4_500]) {
        const world = new World()
        const start = (host: string, peer: string) =>
          world.start({ host, options: () => ({ expect: [peer] }), ...host === old && { create: createRooms } })
        const [ann, pub] = [await start('ann', 'pub'), await start('pub', 'ann')]
        world.connect(ann, pub, { latencyMs })
        const stores = [await ann.open(), await pub.open()]
        stores[0]?.counter('n').increment()
        await world.run(minute)
        let alarms = 0
        for (const store of stores) store.on('incoherent', () => (alarms += 1))
        await world.run(5 * minute)
        t.deepEqual([alarms, ...stores.map(({ coherent }) => coherent)], [0, true, true], `${latencyMs} ms each way`)
      }
    })
  }
})
