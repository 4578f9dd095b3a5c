/**
 * Plays random histories of real clients and servers in virtual time (histories/history.ts), and
 * plants bugs that they must find. `npm run sim -- --clients --seed 7` shrinks and prints one that fails.
 */
import test from 'tape'
import { plant } from '../../sim/plant.js'
import { seedsOf, testOnce, toldOf } from '../../sim/seeds.js'
import { slow } from '../../support/slow.js'
import { clientHistory } from './histories/history.js'
import { mutations } from './histories/mutations.js'
import { sceneOf } from './stories.js'

test('counts no write twice, loses none silently, and shows true values, when pages, lines and hubs fail', async (t) => {
  const seeds = seedsOf(400)
  const faults: string[] = []
  for (const seed of seeds) faults.push(...(await clientHistory(seed)).slice(0, 1).map((fault) => `seed ${seed}: ${fault}`))
  t.deepEqual(faults.slice(0, 10), [], toldOf(seeds))
})

for (const { name, rule, seed, patches } of mutations) {
  testOnce(`finds the planted bug: ${name}`, slow, async (t) => {
    t.teardown(plant(patches))
    // A change of timing may spoil the known seed.
    for (const one of [seed, ...Array.from({ length: 200 }, (_, i) => i + 1)]) {
      const fault = (await clientHistory(one)).find((text) => text.startsWith(`${rule}:`))
      if (fault !== undefined) return t.pass(`seed ${one}: ${fault}`)
    }
    t.fail(`no history breaks the rule "${rule}"`)
  })
}

test('shows the last readable names of each prefix when names come and go at random', slow, async (t) => {
  for (const seed of seedsOf(20)) {
    const canRead = (name: string): boolean => !name.endsWith('3')
    const { world, server, page } = await sceneOf({ authorize: () => ({ read: ({ name }) => canRead(name) }) }, () => ({}), seed)
    const [{ chance }, writer] = [world, world.page().client]
    const lists = ['', 'a', 'a1', 'b'].flatMap((prefix) => [1, 5, 1_000].map((last) => ({ prefix, last })))
    const model = new Map<string, number>()
    let wrong = 0
    for (let step = 0; step < 40; step += 1) {
      if (step === seed % 10) {
        for (const { prefix, last } of lists) page.watch(page.client.list(prefix, { last }))
      }
      const connection = server.connections[0] as (typeof server.connections)[number]
      if (chance.odds(0.2)) connection.isFull = true
      for (let i = chance.odds(0.03) ? 3_000 : chance.whole(1, 8); i > 0; i -= 1) {
        const name = chance.pick(['a', 'b', 'c']) + chance.whole(0, i > 10 ? 2_000 : 15)
        if (chance.odds(0.4) && model.delete(name)) server.node.store.register(name).clear()
        else server.node.store.register(name).write(model.set(name, step).get(name) ?? 0)
      }
      // The answer to another client's write starts a round that leaves this page out.
      writer.counter('x').increment()
      await world.run(chance.pick([15, 100]))
      if (step < seed % 10 || chance.odds(0.6)) continue
      connection.drain()
      await world.run(200)
      const all = [...model].filter(([name]) => canRead(name)).sort(([a], [b]) => (a < b ? -1 : 1))
      wrong += lists.filter(({ prefix, last }) => (
        String(page.client.list(prefix, { last }).value) !== String(all.filter(([name]) => name.startsWith(prefix)).slice(-last))
      )).length
    }
    t.equal(wrong, 0, `seed ${seed}`)
  }
})
