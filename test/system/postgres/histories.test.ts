/**
 * Plays random histories of three servers on one database, in virtual time.
 */
import assert from 'node:assert/strict'
import test from 'tape'
import { createStore, type GossipError, type Store } from '../../../index.js'
import { Chance } from '../../../addons/sim/chance.js'
import { minute } from '../../promises/world/time.js'
import { knownSeeds, seedsOf } from '../../sim/seeds.js'
import { skip } from './cluster.js'
import { atEach, broken, direct, Fleet, inRoom, type Detour, type Server, type ServerOptions } from './fleet.js'

type History = (fleet: Fleet, servers: Server[], seed: number) => Promise<void>

function testHistories(name: string, seeds: number[], options: ServerOptions, play: History): void {
  test(name, { skip }, async (t) => {
    const faults: string[] = []
    for (const seed of seeds) {
      await Fleet.play(async (fleet) => play(fleet, await Promise.all([1, 2, 3].map(() => fleet.server(options))), seed))
        .catch((error: Error) => faults.push(`seed ${seed}: ${error.message}`))
    }
    t.deepEqual(faults, [], `seeds ${seeds.join(' ')}`)
  })
}

/** Xorshift. The known seeds depend on it, and on the order of the draws. */
function diceOf(seed: number) {
  let state = Math.imul(seed, 0x9e3779b1) | 1
  const below = (size: number): number => {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return (state >>> 4) % size
  }
  return { below, pick: <Item>(items: readonly Item[]): Item => items[below(items.length)] as Item }
}

type Call = { kind: string; action: number; element: string; amount: number; expire: number | undefined }

function apply(store: Store, { kind, action, element, amount, expire }: Call): void {
  if (action === 0) store.delete({ kind, name: 'a' })
  else if (kind === 'counter') store.counter('a').increment(amount, { expire })
  else if (kind === 'register') store.register('a').write(amount, { expire })
  else store.set('a')[action === 1 ? 'delete' : 'add'](element, { expire })
}

/** A new load does not know that a dropped name is blocked for a minute. So the model decides what is refused. */
function isTakenBy(model: Store, call: Call): boolean {
  try {
    apply(model, call)
    return true
  } catch (error) {
    assert.equal((error as GossipError).code, 'ERR_EXPIRED')
    return false
  }
}

function valuesOf(store: Store): unknown[] {
  return [store.counter('a').value, store.register('a').value, store.set('a').values().sort()]
}

/** In odd seeds, all servers read each write. In even ones, they sleep for hours with the room in memory. */
const days: History = async (fleet, servers, seed) => {
  const { below, pick } = diceOf(seed)
  const model = fleet.keep(createStore({ host: 'model', now: fleet.now, time: fleet.clock }))
  const kinds = pick([['counter'], ['set'], ['counter', 'register', 'set']])
  for (let step = 1; step <= 30; step += 1) {
    fleet.jumpedMs += pick([1, 1, 1, 10, 25, 50, 50, 200]) * minute + 1
    const minutes = pick([undefined, 30, 60, 60, 120])
    const expire = minutes && fleet.now() + minutes * minute
    const call = { kind: pick(kinds), action: below(6), element: pick(['x', 'y', 'z']), amount: step, expire }
    const server = pick(servers)
    await inRoom(server, async (store) => {
      assert.deepEqual([step, valuesOf(store)], [step, valuesOf(model)])
      if (isTakenBy(model, call)) apply(store, call)
      if (below(15) === 0) await store.compact()
    })
    if (seed % 2 === 1) { for (const { loader } of servers) await loader.refresh('r') }
    if (below(2) > 0) continue
    // A killed server does not compact at its close.
    if (below(4) > 0) atEach(server, 'scrub', broken)
    await fleet.unload(server)
    server.detour = direct
  }
}

/** Statements are delayed, fail, lose their answer, or are committed after their failure. */
function troubleOf(fleet: Fleet, chance: Chance): Detour {
  return async (send, call) => {
    const [fate, beforeMs, afterMs] = [chance.whole(0, 40), chance.whole(0, 15), chance.whole(0, 15)]
    await fleet.sleep(beforeMs)
    if (fate === 0) void fleet.sleep(10 * afterMs).then(send)
    if (fate === 1) await send()
    return fate <= 2 ? broken(send, call) : send().then((answer) => fleet.sleep(afterMs).then(() => answer))
  }
}

const races: History = async (fleet, servers, seed) => {
  const [chance, judge] = [new Chance(seed), await fleet.server()]
  const confirmed: string[] = []
  let writes = 0
  const visit = (server: Server, work: (store: Store) => unknown = () => {}): Promise<unknown> => {
    const due = [...confirmed]
    return inRoom(server, (store) => {
      assert.deepEqual(due.filter((element) => !store.set('s').has(element)), [])
      return work(store)
    })
  }
  const write = async (store: Store): Promise<void> => {
    store.counter('n').increment()
    const element = `${writes += 1}`
    store.set('s').add(element)
    await (chance.odds(0.2) ? store.compact() : store.settled({ disk: true }))
    confirmed.push(element)
  }
  for (const server of servers) server.detour = troubleOf(fleet, chance)
  await Promise.all([...servers, ...servers].map(async (server) => {
    for (let round = 0; round < 6; round += 1) {
      await visit(server, write).catch((error: GossipError) => assert.ok(error.code === 'ERR_DISK', error))
      if (chance.odds(0.4)) await fleet.unload(server)
      if (chance.odds(0.1)) await visit(judge).then(() => fleet.unload(judge))
    }
  }))
  for (const server of servers) server.detour = direct
  await fleet.sleep(1_000)
  assert.equal(confirmed.length > 0, true)
  for (const server of [judge, ...servers]) {
    await visit(server, (store) => assert.deepEqual([store.counter('n').value, store.set('s').size], [writes, writes]))
  }
}

testHistories(
  'reads like one store over days of expiries, deletions, loads and compactions',
  [...knownSeeds(108, 118), ...seedsOf(120, 2)],
  {},
  days
)
testHistories('counts each write once when statements fail while all servers compact', seedsOf(80), {
  compactBytesMin: 600,
  options: () => ({ limits: { diskRetryMs: 5 } })
}, races)
