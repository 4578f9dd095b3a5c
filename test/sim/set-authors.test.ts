/**
 * Plays random histories of one set with more authors than a clear can name, against a model that
 * remembers every add and every removal.
 */
import test from 'tape'
import { link, type Store } from '../../index.js'
import type { Author } from '../../lib/protocol/log/author.js'
import { Chance } from '../../addons/sim/chance.js'
import { replicaOf } from '../../addons/sim/checks/check.js'
import { Clock } from '../support/clock.js'
import { slow } from '../support/slow.js'
import { storeAt } from '../support/stores.js'
import { thrown } from '../support/thrown.js'
import { find, type Mutation } from './mutations.js'
import { replace } from './plant.js'
import { faultsIn, seedsOf, testOnce, toldOf } from './seeds.js'

type Add = { element: string }
type Host = { store: Store; adds: Set<Add>; removed: Set<Add> }

function history(seed: number): string[] {
  const [clock, chance] = [new Clock(), new Chance(seed)]
  let serial = 0
  const start = (): Host => {
    const options = { limits: { removedBytesMax: 400 }, audit: false, random: () => chance.next() }
    return { store: storeAt(clock, `h${serial += 1}`, options), adds: new Set(), removed: new Set() }
  }
  const meet = (one: Host, other: Host): void => {
    const cut = link(one.store, other.store)
    clock.run(60)
    cut()
    clock.run(1)
    for (const key of ['adds', 'removed'] as const) other[key] = new Set(one[key] = new Set([...one[key], ...other[key]]))
  }
  const hosts = [start(), start(), start(), start()]
  for (let step = 0; step < 300; step += 1) {
    const [at, what, element] = [chance.whole(0, 3), chance.whole(0, 99), `e${chance.odds(0.5) ? 0 : chance.whole(1, 60)}`]
    const host = hosts[at] as Host
    const { store, adds, removed } = host
    if (what < 50) {
      const { nextSeq } = replicaOf(store)
      store.set('s').add(element)
      if (replicaOf(store).nextSeq > nextSeq) adds.add({ element })
    } else if (what < 70) {
      const isClear = what < 54
      if (!isClear && element === 'e0') continue
      const error = thrown(() => (isClear ? store.set('s').clear() : store.set('s').delete(element)))
      if (error === null) { for (const add of adds) if (isClear || add.element === element) removed.add(add) }
    } else if (what < 80) meet(host, hosts[(at + chance.whole(1, 3)) % 4] as Host)
    // The first host stays, so its clear fills up. Each other one hands over to a new process.
    else if (at > 0) meet(host, hosts[at] = start())
    for (const one of hosts) {
      const expected = new Set([...one.adds].filter((add) => !one.removed.has(add)).map((add) => add.element))
      const values = one.store.set('s').values().sort().join()
      if (values !== [...expected].sort().join()) return [`step ${step}: ${one.store.host} has ${values}`]
    }
  }
  return []
}

test('holds exactly the adds that nobody removed when clears cannot name all authors', slow, (t) => {
  const seeds = seedsOf(50)
  t.deepEqual(faultsIn(seeds, history), [], toldOf(seeds))
  t.end()
})

const mutations: Mutation[] = [
  {
    name: "a clear leaves out its author's earlier clear",
    patches: [replace('what a clear of a set covers', (real) =>
      function(name, have) {
        return real.call(this, name, have, {} as Author)
      })]
  }
]

for (const mutation of mutations) {
  testOnce(`finds the planted bug: ${mutation.name}`, slow, (t) => {
    const found = find(mutation, 50, history)
    t.ok(typeof found === 'number' && history(found).length === 0, `seed ${found} fails only with the bug`)
    t.end()
  })
}
