/**
 * Tests a host that restarts from an old copy of its journal.
 *
 * The host learns that its peers know more of its changes. It begins a new life, and redoes the
 * writes that it has not sent yet. No change that any host holds is lost, and none counts twice.
 */
import test, { type Test } from 'tape'
import { createStore, link, type Store } from '../../../../index.js'
import { agreement, echoes } from '../../../sim/checks/all.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Network, type SimHost } from '../../../../addons/entries/sim.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { Clock } from '../../../support/clock.js'
import { plant, replace, type Patch } from '../../../sim/plant.js'
import { faultsIn, from, seedsOf, toldOf } from '../../../sim/seeds.js'
import { hello, made } from '../../../sim/world.js'
import { slow } from '../../../support/slow.js'
import { FakePeer } from '../../../support/stores.js'

const limits = { pingMs: 500, timeoutMs: 4_000, haveMs: 20, askMs: 200 }

/** What is wrong after one random history of a host whose journal is put back, or is cut short within its last batch, which peers have. */
function putBack(seed: number, cut = false): string[] {
  const network = new Network({ seed, links: { latencyMs: 5, redialMs: 20 }, hosts: { limits, journal: { writeMs: 1 } } })
  const [a, b] = [network.add('a'), network.add('b')]
  network.add('c')
  network.link('a', 'b')
  network.link('b', 'c')
  const { chance } = network
  const faults: string[] = []
  const heard = new Map<string, string>()
  let lives = 0
  const counted = new Map<string, number>()
  const sets = new Map<string, boolean>()
  const write = (host: SimHost): void => {
    const roll = chance.next()
    const [name, element] = [`n${chance.whole(0, 2)}`, `e${chance.whole(0, 3)}`]
    if (roll < 0.5) {
      const n = chance.whole(-3, 9)
      host.store.counter(name).increment(n)
      counted.set(name, (counted.get(name) ?? 0) + n)
    } else if (roll < 0.6) host.store.register(name).write(chance.whole(0, 99))
    else if (roll < 0.8) {
      const next = replicaOf(host.store).nextSeq
      host.store.set(name).add(element)
      // Where it is in already, as far as the copy knows, nothing is written.
      if (replicaOf(host.store).nextSeq > next) sets.set(`${name} ${element}`, true)
    } else if (roll < 0.95) {
      host.store.set(name).delete(element)
      sets.set(`${name} ${element}`, false)
    } else {
      host.store.set(name).clear()
      for (const key of sets.keys()) if (key.startsWith(`${name} `)) sets.set(key, false)
    }
  }
  const some = (host: SimHost, most: number): void => {
    for (let i = chance.whole(0, most); i > 0; i -= 1) {
      write(host)
      network.run(chance.pick([0, 1, 30]))
    }
  }
  network.watch({
    start: (host, store) =>
      store.on('life', () => {
        lives += host === a ? 1 : 100
      }),
    change: (_, { author, seq, kind, name, part, body }, from) => {
      if (from === null) return
      const [key, content] = [`${author} ${seq}`, JSON.stringify([kind, name, part, body])]
      if ((heard.get(key) ?? content) !== content) faults.push(`twice: ${key} is ${heard.get(key)}, and ${content}`)
      heard.set(key, content)
    }
  })
  some(a, 10)
  network.run(500)
  const backup = a.shelf?.copy() ?? new Map<string, string>()
  if (backup.size === 0) return []
  some(a, 10)
  // Many in one batch.
  if (cut) {
    for (let i = chance.whole(1, 9); i > 0; i -= 1) write(a)
  }
  some(b, 4)
  network.run(1_000)
  for (const link of network.between('a')) link.cut()
  network.crash('a')
  if (cut) a.shelf?.cut()
  else a.shelf?.putBack(backup, true)
  network.restart('a')
  // Of sets, what is alone judged is what was there to be seen: the copy shows what it showed then.
  sets.clear()
  for (const name of ['n0', 'n1', 'n2'])
    for (const host of [b]) for (const element of host.store.set(name).values()) sets.set(`${name} ${element}`, true)
  const before = new Map(sets)
  some(a, 10)
  if (chance.odds(0.4)) {
    network.run(100)
    network.restart('a')
    some(a, 4)
  }
  network.heal()
  network.run(5_000)
  faults.push(...agreement(network).faults(), ...echoes(network).faults())
  for (const [name, sum] of counted)
    for (const host of network.hosts) {
      if (host.store.counter(name).value !== sum)
        faults.push(`counted was ${sum} of ${name}, and ${host.name} reads ${host.store.counter(name).value}`)
    }
  for (const [key, isIn] of sets) {
    const [name = '', element = ''] = key.split(' ')
    if (isIn && before.get(key) !== true && !b.store.set(name).has(element))
      faults.push(`${element} was added to ${name}, and is gone`)
  }
  if (lives > 1) faults.push(`${lives} lives were begun`)
  return faults
}

test('loses nothing and counts nothing twice after an old journal was restored', (t) => {
  const seeds = seedsOf(60)
  t.deepEqual(faultsIn(seeds, putBack), [], toldOf(seeds))
  t.end()
})

test('gets lost changes back from peers, and counts nothing twice, after a journal was cut within a batch', (t) => {
  const seeds = seedsOf(60)
  t.deepEqual(faultsIn(seeds, (seed) => putBack(seed, true)), [], toldOf(seeds))
  t.end()
})

function found(t: Test, name: string, patches: Patch[], cut = false): void {
  const undo = plant(patches)
  try {
    t.ok(Array.from({ length: 25 }, (_, i) => from + i).some((seed) => putBack(seed, cut).length > 0), name)
  } finally {
    undo()
  }
}

test('finds the planted bugs of recovery', slow, (t) => {
  found(t, 'new writes are sent to a peer that knows lost own changes', [
    replace('whether the peer knows own changes that this host lost', () => () => false)
  ])
  found(t, 'a counter is reissued with its whole total', [replace('what a new life reissues of a counter', () => (kept) => kept)])
  found(t, 'no new life begins', [replace('how unconfirmed writes move to a new author', () => () => false)])
  found(t, 'a truncated batch counts as written', [replace('which entries a journal batch has', (real) =>
    function*(...args) {
      for (const [key, value] of real.apply(this, args)) {
        const [have, ranges = []] = key[0] === 'h' && value !== null ? JSON.parse(value) as [number, [number, number][]?] : [0]
        yield ranges[0]?.[0] === have + 1 ? [key, JSON.stringify([ranges[0][1], []])] : [key, value]
      }
    })], true)
  found(t, 'the changes of a truncated batch are reissued', [
    replace('how unconfirmed writes move to a new author', (real) =>
      function(_, cause) {
        return real.call(this, this['writes'].from, cause)
      })
  ], true)
  t.end()
})

test('begins no new life when an export comes back through another host, whatever was counted since', async (t) => {
  for (const more of [0, 1]) {
    const clock = new Clock()
    const shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
    const begin = (): Store => {
      shelf.crash()
      return createStore({ host: 'a', journal: shelf.open(clock), time: clock, now: clock.date })
    }
    let a = begin()
    for (let start = 0; start < 5; start += 1, a = begin()) {
      a.counter('x').increment(100)
      clock.run(100)
    }
    const lines: string[] = []
    const exported = a.exportTo({
      write: (text, done) => {
        lines.push(text)
        done()
      },
      end: (done) => done()
    })
    for (let i = 0; i < 20; i += 1) {
      clock.run(10)
      await new Promise((resolve) => setImmediate(resolve))
    }
    await exported
    if (more > 0) a.counter('x').increment(more)
    clock.run(100)
    a = begin()
    if (more > 0) a.counter('x').increment(more)
    const b = createStore({ host: 'b', time: clock, now: clock.date })
    const imported = b.importFrom(lines)
    for (let i = 0; i < 20; i += 1) {
      clock.run(1)
      await new Promise((resolve) => setImmediate(resolve))
    }
    await imported
    let lives = 0
    a.on('life', () => {
      lives += 1
    })
    link(a, b)
    clock.run(5_000)
    t.deepEqual(
      [a, b].map((store) => store.counter('x').value),
      [500 + 2 * more, 500 + 2 * more],
      `${more} more after the export, and after a start`
    )
    t.deepEqual([lives, a.coherent, b.coherent], [0, true, true])
  }
})

test('lets a liar cause one new life per start, and none once peers have confirmed the life', (t) => {
  const network = new Network({ hosts: { limits, journal: { writeMs: 1 } } })
  const a = network.add('a')
  a.store.counter('x').increment()
  network.run(100)
  network.restart('a')
  const lives: string[] = []
  a.store.on('life', ({ author }) => lives.push(author))
  const lie = (life: string): void => {
    const hand = new FakePeer(a.store.createStream())
    hand.say(hello('liar')).say({ a: { [`1~a~${life}`]: 9 }, u: 0 }).say(made(1, [9], ['x'], [[100, 0]]))
    network.run(100)
  }
  const first = replicaOf(a.store).own.life
  lie(first)
  t.equal(lives.length, 1)
  lie(replicaOf(a.store).own.life)
  t.equal(lives.length, 1, 'once per start')
  network.restart('a')
  t.notEqual(replicaOf(a.store).own.life, first, 'the new life goes on')
  const b = network.add('b')
  network.link('a', 'b')
  network.run(1_000)
  a.store.on('life', ({ author }) => lives.push(author))
  lie(replicaOf(a.store).own.life)
  t.deepEqual([lives.length, b.store.counter('x').value], [1, 100], 'a peer has confirmed')
  t.end()
})

/** A host and a clone of its disk, as of virtual machines, which no file tells apart; and their peer, with what is told. */
function twins(): { clock: Clock; one: Store; two: Store; peer: Store; told: string[] } {
  const clock = new Clock()
  const time = { time: clock, now: clock.date }
  const [shelf, clone] = [new Shelf(new Chance(1), { writeMs: 0.01 }), new Shelf(new Chance(2), { writeMs: 0.01 })]
  const peer = createStore({ host: 'b', ...time })
  const before = createStore({ host: 'a', journal: shelf.open(clock), ...time })
  const cut = link(before, peer)
  for (const name of ['x', 'y']) before.counter(name).increment()
  clock.run(1_000)
  cut()
  shelf.crash()
  clone.putBack(shelf.copy(), true)
  const [one, two] = [shelf, clone].map((from) => createStore({ host: 'a', journal: from.open(clock), ...time })) as [
    Store,
    Store
  ]
  const told: string[] = []
  for (const [name, store] of Object.entries({ one, two, peer }))
    for (const event of ['life', 'impostor'] as const) store.on(event, () => told.push(`${name} ${event}`))
  return { clock, one, two, peer, told }
}

test('begins a new life in the clone that meets a peer later, and counts the writes of both', (t) => {
  const { clock, one, two, peer, told } = twins()
  link(one, peer)
  one.counter('x').increment(10)
  clock.run(1_000)
  two.counter('x').increment(100)
  two.counter('y').increment(1_000)
  link(two, peer)
  clock.run(10_000)
  t.deepEqual([one, two, peer].map((store) => [store.counter('x').value, store.counter('y').value]), [
    [111, 1_001],
    [111, 1_001],
    [111, 1_001]
  ])
  t.deepEqual(told, ['two life'])
  t.end()
})

test('reports an impostor when two clones both met their peer before either wrote, as the README says', (t) => {
  const { clock, one, two, peer, told } = twins()
  link(one, peer)
  link(two, peer)
  clock.run(1_000)
  one.counter('x').increment(10)
  two.counter('x').increment(100)
  two.counter('y').increment(1_000)
  clock.run(10_000)
  t.ok(peer.counter('x').value < 111, `of 110 that were counted the peer has ${peer.counter('x').value - 1}`)
  t.deepEqual([...new Set(told)], ['one impostor'])
  t.end()
})

test('gets a lost change back from a later peer when the first peer never had it', (t) => {
  const clock = new Clock()
  const time = { time: clock, now: clock.date }
  const shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  const [newcomer, peer] = [createStore({ host: 'b', ...time }), createStore({ host: 'c', ...time })]
  const first = createStore({ host: 'a', journal: shelf.open(clock), ...time })
  link(first, peer)
  first.counter('x').increment(1)
  clock.run(1_000)
  const old = shelf.copy()
  first.counter('x').increment(10)
  clock.run(1_000)
  shelf.crash()
  shelf.putBack(old, true)
  const again = createStore({ host: 'a', journal: shelf.open(clock), ...time })
  link(again, newcomer)
  clock.run(1_000)
  link(again, peer)
  clock.run(60_000)
  again.counter('x').increment(100)
  clock.run(5_000)
  t.deepEqual([again, newcomer, peer].map((store) => store.counter('x').value), [111, 111, 111])
  t.end()
})

/** A host `a` that counted 100 in each of two starts without a peer, and a peer `b`. `begin` starts `a` again. */
function lonely(): { clock: Clock; shelf: Shelf; b: Store; begin: (shelf: Shelf) => Store; backup: Map<string, string> } {
  const clock = new Clock()
  const shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  const begin = (from: Shelf): Store => {
    from.crash()
    return createStore({ host: 'a', journal: from.open(clock), time: clock, now: clock.date })
  }
  const [backup] = [1, 2].map(() => {
    const a = begin(shelf)
    a.counter('x').increment(100)
    clock.run(100)
    return shelf.copy()
  }) as [Map<string, string>]
  return { clock, shelf, begin, backup, b: createStore({ host: 'b', time: clock, now: clock.date }) }
}

/** Lets two stores replicate, and closes the first. */
function visit(clock: Clock, guest: Store, host: Store): void {
  link(guest, host)
  clock.run(1_000)
  void guest.close()
  clock.run(2_000)
}

test('counts nothing twice when a copy of the journal ran before the original', (t) => {
  for (const [name, n] of [['x', 0], ['x', 5], ['y', 5]] as const) {
    const { clock, shelf, b, begin } = lonely()
    const other = new Shelf(new Chance(2), { writeMs: 0.01 })
    other.putBack(shelf.copy(), false)
    const c = createStore({ host: 'c', time: clock, now: clock.date })
    link(b, c)
    visit(clock, begin(other), b)
    const a = begin(shelf)
    let lives = 0
    a.on('life', () => {
      lives += 1
    })
    if (n > 0) a.counter(name).increment(n)
    for (const peer of [b, c]) link(a, peer)
    clock.run(500)
    t.deepEqual(
      [a, b, c].map((store) => store.counter('x').value + store.counter('y').value),
      Array(3).fill(200 + n),
      `${n} more in ${name}`
    )
    t.deepEqual([lives, ...a.peers().map(({ synced, lag }) => [synced, lag])], [0, [true, 0], [true, 0]])
  }
  t.end()
})

test('loses no count when an old journal repeats some of the lost changes by chance', (t) => {
  for (const isRestarted of [false, true]) {
    const { clock, shelf, b, begin, backup } = lonely()
    const original = begin(shelf)
    if (isRestarted) original.counter('y').increment(7)
    visit(clock, original, b)
    shelf.putBack(backup, true)
    let a = begin(shelf)
    a.counter('x').increment(100)
    clock.run(100)
    if (isRestarted) a = begin(shelf)
    link(a, b)
    // Shorter than an audit, which would hide a change that was left out.
    clock.run(300)
    t.deepEqual(
      [a, b].map((store) => store.counter('x').value),
      [300, 300],
      isRestarted ? 'after another start' : 'in the same start'
    )
  }
  t.end()
})
