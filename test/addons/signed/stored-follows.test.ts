/**
 * Tests that the journal keeps the calls of `follow` and `block`.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createStore, type Store } from '../../../index.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { signed, type Signed, type SignedOptions } from '../../../addons/entries/signed.js'
import { Machine as ImagedMachine } from '../journal/image/machine.js'
import { Clock } from '../../support/clock.js'
import { chunksOf } from '../../support/exports.js'
import { scratchFolder } from '../../support/scratch.js'
import { World } from './graph/world.js'
import { callsMark, graphMark } from '../../../lib/protocol/signed/seal-journal.js'
import { ann, bob, carl, eve, hostOf, link, Machine, meet, net, type Host, type HostOptions, type Person } from './hosts.js'

/** Ann's machine, beside a pub at which Bob has counted 1, Carl 10 and Eve 100. */
class Scene {
  readonly clock = new Clock()
  readonly machine: Machine
  readonly #pub = hostOf(this.clock, bob)

  constructor(options: HostOptions) {
    this.machine = new Machine(this.clock, ann, options)
    for (const [i, one] of [bob, carl, eve].entries()) {
      const host = hostOf(this.clock, one)
      host.counter('n').increment(10 ** i)
      meet(this.clock, host, this.#pub)
    }
  }

  get me(): Signed {
    return this.machine.host.me
  }

  sync(): number {
    meet(this.clock, this.machine.host, this.#pub)
    return this.machine.host.counter('n').value
  }

  /** Crashes, and returns what the next start has before it meets a peer. Without a list, it follows all. */
  restart(follow?: Person[], options: HostOptions = {}): number {
    this.clock.run(100)
    this.machine.options = follow === undefined ? options : { ...options, follow }
    return this.machine.restart().counter('n').value
  }
}

test('keeps the data of a followed identity after a restart, until it is blocked', (t) => {
  const scene = new Scene({ follow: [bob] })
  scene.me.follow(carl.id)
  t.deepEqual([scene.sync(), scene.restart([bob]), scene.restart([bob])], [11, 11, 11])
  scene.me.block(carl.id)
  t.deepEqual([scene.restart([bob]), scene.sync()], [1, 1])
  t.end()
})

for (const follow of [undefined, [bob, carl, eve]]) {
  test(`keeps a block after a restart with ${follow ? 'a list' : "'all'"}, until the identity is followed`, (t) => {
    const scene = new Scene(follow ? { follow } : {})
    scene.sync()
    scene.me.block(eve.id)
    t.deepEqual([scene.restart(follow), scene.sync()], [11, 11])
    scene.me.follow(eve.id)
    t.deepEqual([scene.restart(follow), scene.sync()], [11, 111])
    t.end()
  })
}

test('forgets a follow, but no block, once a start has a list that agrees', (t) => {
  const scene = new Scene({ follow: [eve] })
  scene.me.follow(bob.id)
  scene.me.block(eve.id)
  t.deepEqual([scene.sync(), scene.restart([bob]), scene.restart([eve]), scene.sync()], [1, 1, 0, 0])
  t.end()
})

test('returns to the follows and blocks of a backup when that backup is restored', (t) => {
  const scene = new Scene({ follow: [bob] })
  scene.me.follow(carl.id)
  scene.me.block(bob.id)
  const backup = scene.machine.backup()
  scene.me.block(carl.id)
  scene.me.follow(bob.id)
  t.equal(scene.sync(), 1)
  scene.machine.restore(backup)
  t.equal(scene.sync(), 10)
  t.end()
})

test('keeps a follow when the list of its start had that identity too', (t) => {
  const scene = new Scene({ follow: [bob] })
  scene.me.follow(bob.id)
  t.deepEqual([scene.sync(), scene.restart([])], [1, 1])
  t.end()
})

test('hides, and neither deletes nor serves, those who are missing from the list of a start', (t) => {
  const scene = new Scene({ follow: [bob, carl] })
  t.deepEqual([scene.sync(), scene.restart([bob])], [11, 1])
  const reader = hostOf(scene.clock, eve)
  meet(scene.clock, scene.machine.host, reader)
  t.deepEqual([reader.counter('n').value, scene.restart([bob, carl])], [1, 11])
  t.end()
})

for (const call of ['prune', 'block'] as const) {
  test(`deletes the data of one who is missing from the list at ${call}`, (t) => {
    const scene = new Scene({ follow: [bob, carl] })
    scene.sync()
    scene.restart([bob])
    if (call === 'prune') t.deepEqual([scene.me.prune(), scene.me.prune()], [[carl.id], []])
    else scene.me.block(carl.id)
    t.deepEqual([scene.restart([bob, carl]), scene.sync()], [1, call === 'prune' ? 11 : 1])
    t.end()
  })
}

test('keeps its calls in an export, and applies only those that it has signed itself and not reversed', async (t) => {
  const clock = new Clock()
  const first = hostOf(clock, ann, { follow: [eve] })
  first.me.follow(bob.id)
  first.me.block(eve.id)
  const text = (await chunksOf(first)).join('')
  const countAfter = async (host: Host, given: string): Promise<number> => {
    await host.importFrom(given)
    for (const [i, one] of [bob, eve].entries()) {
      const writer = hostOf(clock, one)
      writer.counter('n').increment(10 ** i)
      meet(clock, host, writer)
    }
    return host.counter('n').value
  }
  const restored = (person = ann): Host => hostOf(clock, person, { follow: [eve] })
  const reversed = restored()
  reversed.me.follow(eve.id)
  t.equal(await countAfter(restored(), text), 1)
  t.equal(await countAfter(restored(), text.replace(bob.id, carl.id)), 10, 'altered')
  t.equal(await countAfter(restored(carl), text), 10, "another person's")
  t.equal(await countAfter(reversed, text), 11, 'reversed')
})

test('keeps all calls in an export when they need a second header', async (t) => {
  const clock = new Clock()
  const identityOf = (i: number): Person['id'] => `@${String(i).padStart(42, '0')}A=.ed25519`
  for (const count of [1_000, 1_001]) {
    const [first, second] = [hostOf(clock, ann), hostOf(clock, ann)]
    first.counter('n').increment()
    for (let i = 0; i < count; i += 1) first.me.block(identityOf(i))
    await second.importFrom(await chunksOf(first))
    const text = (await chunksOf(second)).join('')
    t.deepEqual([text.match(/,false\]/g)?.length, text.match(/"pullGossip"/g)?.length], [count, count - 999])
  }
})

test("keeps a follow when a tool opens the journal with 'all' in between", (t) => {
  const scene = new Scene({ follow: [] })
  scene.me.follow(bob.id)
  t.deepEqual([scene.sync(), scene.restart(), scene.restart([])], [1, 1, 1])
  t.end()
})

for (const when of ['never', 'before a restart', 'while it runs'] as const) {
  test(`keeps a block through a start with a follow graph, until the graph follows that identity: ${when}`, (t) => {
    const world = new World()
    const [hers, eves] = [world.device(ann, { follow: 'all' }), world.device(eve)]
    const restart = (options: typeof hers.options): void => {
      world.clock.run(100)
      hers.restart(options)
    }
    eves.post()
    hers.me.block(eve.id)
    if (when === 'before a restart') hers.friends.add(eve.id)
    restart({})
    if (when === 'while it runs') hers.graph.follow(eve.id)
    restart({ follow: 'all' })
    world.meet(hers, eves)
    t.equal(hers.held().length, when === 'never' ? 0 : 1)
    t.end()
  })
}

test('keeps the data and the calls when an earlier release has marked the journal, and drops the mark', (t) => {
  for (const marks of [callsMark, graphMark, callsMark + graphMark]) {
    const scene = new Scene({ follow: [bob] })
    scene.me.follow(carl.id)
    scene.sync()
    const entries = new Map(scene.machine.backup())
    entries.set('o', String(entries.get('o')).replace(`~signed in ${net}`, `$&${marks}`))
    t.true(entries.get('o')?.includes(marks))
    t.equal(scene.machine.restore(entries).counter('n').value, 11, marks)
    t.false(scene.machine.backup().get('o')?.includes('~with'))
  }
  t.end()
})

/** Starts Ann's store on a file. `prepare` runs before the store opens. */
async function start(
  folder: string,
  follow: SignedOptions['follow'],
  prepare = (_: Signed): void => {}
): Promise<{ me: Signed; store: Store }> {
  const me = await signed({ keys: ann.keys, follow })
  prepare(me)
  return { me, store: createStore({ signed: me, net, journal: await openJournal(folder) }) }
}

/** Compacts and closes the store. Returns whether it has taken a write of Eve. */
async function followsEve({ store }: { store: Store }): Promise<boolean> {
  const hers = createStore({ signed: await signed({ keys: eve.keys, follow: [] }), net })
  hers.counter('n').increment()
  const lines: string[] = []
  await hers.exportTo({ write: (line, done) => (lines.push(line), done()), end: (done) => done() })
  const { kept } = await store.importFrom(lines.join(''), { onRefused() {} })
  await store.compact()
  await Promise.all([store.close(), hers.close()])
  return kept > 0
}

test('keeps a call that precedes the start, also through a compaction, and lets it replace a stored one', async (t) => {
  const folder = scratchFolder()
  t.equal(await followsEve(await start(folder, 'all', (me) => me.block(eve.id))), false)
  t.equal(await followsEve(await start(folder, 'all')), false)
  t.equal(await followsEve(await start(folder, 'all', (me) => me.follow(eve.id))), true)
  t.equal(await followsEve(await start(folder, 'all')), true)
})

test('takes the calls of the journal when its identity is used again, and another store has had the journal', async (t) => {
  const folder = scratchFolder()
  await followsEve(await start(folder, [], (me) => me.follow(eve.id)))
  const first = await start(folder, [])
  const again = async () => ({ store: createStore({ signed: first.me, net, journal: await openJournal(folder) }) })
  t.equal(await followsEve(first), true)
  const other = await start(folder, [])
  other.me.block(eve.id)
  await other.store.close()
  t.equal(await followsEve(await again()), false)
})

test('stores each call once, and in each journal, when its identity serves one store after another', async (t) => {
  const [folder, next] = [scratchFolder(), scratchFolder()]
  const { me, store } = await start(folder, [], (one) => one.follow(eve.id))
  await store.close()
  for (const one of [folder, next]) await createStore({ signed: me, net, journal: await openJournal(one) }).close()
  t.equal(readFileSync(join(folder, 'journal'), 'utf8').split(eve.id).length - 1, 1)
  t.equal(await followsEve(await start(next, [])), true)
})

test('tells a journal that its calls are live entries, so that it is not compacted at each start', async (t) => {
  const [me, journal] = [await signed({ keys: ann.keys, follow: 'all' }), await openJournal(scratchFolder())]
  const store = createStore({ signed: me, net, journal })
  const before = journal.source?.size ?? 0
  for (const { id } of [bob, carl, eve]) me.block(id)
  t.equal(journal.source?.size, before + 3)
  await store.close()
})

test('keeps a follow when the host starts from an image', async (t) => {
  const machine = new ImagedMachine()
  const [hers, his] = [hostOf(machine.clock, ann, { ...machine.open(), follow: [] }), hostOf(machine.clock, bob)]
  hers.me.follow(bob.id)
  his.counter('n').increment()
  link(hers, his)
  await machine.run(1_000, 20)
  await machine.writeImage()
  machine.kill()
  t.deepEqual([hostOf(machine.clock, ann, { ...machine.open(), follow: [] }).counter('n').value, machine.isImaged], [1, true])
})

test('refuses a start when the list and the stored calls together exceed followsMax', (t) => {
  const scene = new Scene({ follow: [] })
  scene.me.follow(eve.id)
  scene.sync()
  const limits = { followsMax: 3 }
  t.throws(() => scene.restart([bob, carl], { limits }), /ERR_FULL.*4 identities/)
  t.equal(scene.restart([bob], { limits }), 100)
  t.end()
})
