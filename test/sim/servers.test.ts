/**
 * Plays random histories of servers and pages. No page may hold a name of servers, and what is
 * withheld from a page must still reach every server.
 */
import test from 'tape'
import { Network, type SimHost } from '../../addons/entries/sim.js'
import { plant, replace, type Patch } from './plant.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'

const [servers, pages] = [['s1', 's2', 's3'], ['p1', 'p2']]

/** Returns the faults of one history. Audits are off, because they would repair a false claim. */
function history(seed: number): string[] {
  const network = new Network({ seed, hosts: { audit: false }, links: { latencyMs: { mean: 5 } } })
  const { chance } = network
  for (const name of servers) network.add(name, { authorize: ({ host }) => ({ server: servers.includes(host) }) })
  for (const name of pages) network.add(name)
  for (const [i, server] of servers.entries()) {
    for (const other of [...servers.slice(i + 1), ...pages]) network.link(server, other)
  }
  const sums = new Map<string, number>()
  for (let step = 0; step < 60; step += 1) {
    const link = chance.pick(network.links)
    if (chance.odds(0.6)) link.cut()
    else link.heal()
    const host = chance.pick(network.hosts)
    // The first name of servers comes while sessions are open.
    const name = `${step > 10 && servers.includes(host.name) && chance.odds(0.5) ? '_server/' : ''}${chance.whole(1, 20)}`
    host.store.counter(name).increment()
    sums.set(name, (sums.get(name) ?? 0) + 1)
    network.run(chance.span(100))
  }
  network.heal()
  const faultsAt = ({ name: host, store }: SimHost): string[] =>
    [...sums].flatMap(([name, sum]) => {
      const [held, due] = [store.counter(name).value, pages.includes(host) && name.startsWith('_server/') ? 0 : sum]
      return held === due ? [] : [`${host} has ${held} in ${name}, not ${due}`]
    }).concat(store.coherent ? [] : [`${host} is not coherent`])
  network.run(3_000)
  return network.hosts.flatMap(faultsAt)
}

test('keeps the names of servers from pages, and brings them to all servers', (t) => {
  const seeds = seedsOf(50)
  t.deepEqual(faultsIn(seeds, history), [], toldOf(seeds))
  t.end()
})

const bugs: Record<string, Patch> = {
  'a server makes claims to a page from which it withholds names': replace(
    'whether this host filters what the peer reads',
    () =>
      function() {
        return this.permit?.partial === true
      }
  ),
  'a page may read the names of servers': replace('whether a peer may read a change', () => () => true)
}

for (const [name, patch] of Object.entries(bugs)) {
  testOnce(`finds the planted bug: ${name}`, (t) => {
    const undo = plant([patch])
    t.teardown(undo)
    t.ok([1, 2, 3, 4, 5, 6, 7, 8].some((seed) => history(seed).length > 0))
    t.end()
  })
}
