/**
 * Plays random histories of networks with small hosts. These relay kinds that they do not know, and
 * have neither audits nor digests.
 */
import { randomUUID } from 'node:crypto'
import test from 'tape'
import { bigint, createStore, link, type Store } from '../../../../index.js'
import { journals } from '../../../../lib/host/core/parts.js'
import { Chance } from '../../../../addons/sim/chance.js'
import type { BasicStore } from '../../../../lib/host/store/basic-store.js'
import { set } from '../../../../lib/host/store/handles/set.js'
import { register } from '../../../../lib/host/store/handles/register.js'
import { createSmallStore } from '../../../../addons/node/browser/create-small.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { Clock } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'
import { slow } from '../../../support/slow.js'

const { SEED = '1' } = process.env
const histories = Number(process.env['HISTORIES'] ?? 60)

type Cut = () => void

class Network {
  readonly clock = new Clock()
  readonly whole: readonly Store[]
  readonly small: readonly [BasicStore, BasicStore]
  count = 0
  private readonly links = new Map<string, Cut>()

  constructor(private readonly chance: Chance) {
    const { clock } = this
    this.whole = ['a', 'b', 'c'].map((host) => storeAt(clock, host))
    const options = { time: clock, now: clock.date }
    this.small = [
      createSmallStore({ host: 's', ...options }),
      createSmallStore({ host: 't', kinds: [set], ...options }, { journals })
    ]
  }

  /** Something happens: somebody writes, or a link comes or goes. */
  act(): void {
    const { chance, whole, small } = this
    const all = [...whole, ...small]
    const [store, name, n] = [chance.pick(whole), chance.pick(['x', 'y']), chance.whole(1, 9)]
    const acts: (() => void)[] = [
      () => {
        this.count += n
        chance.pick(all).counter('all').increment(n)
      },
      () => {
        store.set(name).add(`e${n}`)
      },
      () => {
        store.set(name).delete(`e${n}`)
      },
      () => store.set(name).clear(),
      () => {
        small[1].use(set, name).add(`e${n}`)
      },
      () => {
        small[1].use(set, name).delete(`e${n}`)
      },
      () => {
        store.register(name).write({ n })
      },
      () => {
        store.register(name).clear()
      },
      () => {
        store.counter(name, bigint).increment(BigInt(n))
      },
      () => {
        store.register('brief').write(n, { expire: this.clock.date() + 60_000 * n })
      },
      () => this.turn(chance.pick(all), chance.pick(all)),
      () => this.turn(chance.pick(all), chance.pick(all))
    ]
    chance.pick(acts)()
    this.clock.run(chance.span(200))
  }

  /** Two hosts are linked; or cut, if they were. */
  turn(one: Store | BasicStore, other: Store | BasicStore): void {
    if (one === other) return
    const pair = [one.host, other.host].sort().join()
    const cut = this.links.get(pair)
    if (cut === undefined) this.links.set(pair, link(one, other))
    else {
      cut()
      this.links.delete(pair)
    }
  }

  /** In the end whole hosts hear from each other through small ones alone. */
  settle(): void {
    for (const cut of this.links.values()) cut()
    this.links.clear()
    this.clock.run(1_000)
    const [a, b, c] = this.whole as [Store, Store, Store]
    const [s, t] = this.small
    for (const [one, other] of [[a, s], [s, b], [b, t], [t, c]] as const) this.turn(one, other)
    this.clock.run(30_000)
  }
}

/** What a whole store holds. */
function heldBy(store: Store): unknown {
  return store.names().map(({ kind, name }) => {
    if (kind === 'set') return [kind, name, store.set(name).values().sort()]
    if (kind === 'register') return [kind, name, store.register(name).value]
    return [kind, name, String(kind === 'counter' ? store.counter(name).value : store.counter(name, bigint).value)]
  })
}

test('converges when full hosts are connected only through small ones', slow, (t) => {
  const faults: string[] = []
  for (let seed = Number(SEED); seed < Number(SEED) + histories; seed += 1) {
    const chance = new Chance(seed)
    const network = new Network(chance)
    for (let i = 0; i < 120; i += 1) network.act()
    network.settle()
    const [first, ...others] = network.whole.map((store) => JSON.stringify(heldBy(store)))
    const sets = ['x', 'y'].map((name) =>
      JSON.stringify([network.small[1].use(set, name).values().sort(), network.whole[0]?.set(name).values().sort()])
    )
    if (others.some((other) => other !== first)) faults.push(`seed ${seed}: ${first} is not ${others.join(' and ')}`)
    for (const store of [...network.whole, ...network.small]) {
      const { value } = store.counter('all')
      const doubts = store.doubts().filter(({ why }) => why !== 'disconnected')
      if (value !== network.count || doubts.length > 0)
        faults.push(`seed ${seed}: ${store.host} has ${value} of ${network.count}, in doubt of ${JSON.stringify(doubts)}`)
    }
    for (const pair of sets) {
      const [one, other] = JSON.parse(pair) as [string[], string[]]
      if (one.join() !== other.join())
        faults.push(`seed ${seed}: a small host has ${one.join()} in a set, a whole one ${other.join()}`)
    }
  }
  t.deepEqual(faults.slice(0, 3), [], `${histories} histories from SEED=${SEED}`)
  t.end()
})

interface User {
  name: string
}

test('types a register by its check when the kind was added', (t) => {
  const isUser = (value: unknown): value is User => typeof value === 'object' && value !== null && 'name' in value
  const store = createSmallStore({ host: 'a', kinds: [register] })
  const user = store.use(register, 'user', { check: isUser })
  const ann: User = { name: 'ann' }
  user.write(ann)
  const name: string | undefined = user.value?.name
  t.equal(name, 'ann')
  store.use(register, 'user').write('no user')
  t.equal(user.value, undefined)
  return store.close()
})

test('sends an empty page 120 bytes for each author, as docs/addons/offline.md says, and gets fewer back', async (t) => {
  const [authors, hub, page] = [1_000, createStore({ host: 'hub' }), createSmallStore({ host: 'page' })]
  const changes = Array.from(
    { length: authors },
    () => JSON.stringify({ author: `${randomUUID()}~0mxxnxudwi0sa5q6co`, seq: 1, kind: 'counter', name: 'calls', body: 1 })
  )
  await hub.importFrom(['{"pullGossip":"changes","version":1}', ...changes].join('\n'))
  const [there, here] = [hub.createStream(), page.createStream()]
  there.sink(doubleline.parse()(doubleline.stringify()(here.source)))
  here.sink(doubleline.parse()(doubleline.stringify()(there.source)))
  await new Promise((resolve) => hub.once('sync', resolve))
  const [bytesIn, bytesOut] = [page.peers()[0]?.bytesIn ?? NaN, page.peers()[0]?.bytesOut ?? NaN]
  t.deepEqual(
    [page.counter('calls').value, bytesIn > 110 * authors && bytesIn < 122 * authors, bytesOut < 100 * authors],
    [authors, true, true],
    `${bytesIn}, ${bytesOut}`
  )
  await Promise.all([hub.close(), page.close()])
})
