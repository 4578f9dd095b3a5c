/**
 * Tests what an identity can take of a host beyond its values: markers, seals and authors.
 */
import test from 'tape'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { thrown } from '../../support/thrown.js'
import { ann, bob, carl, eve, give, hostOf, link, Machine, meet, person, refusalsOf, seal } from './hosts.js'
import type { Host, Person, Sealed } from './hosts.js'

const share = 10_000
const limits = { authorBytesMax: share, bytesMax: 25 * share }
const times = <Item>(count: number, make: (i: number) => Item): Item[] => Array.from({ length: count }, (_, i) => make(i))
const crowd = (count: number): Person[] => times(count, (i) => person(`member ${i}`))
const padding = 'A'.repeat(31 * 22)
const nameOf = (i: number): string => String(i).padStart(5, '0')

/** Counters of 410 bytes, each in its own seal of 1,004. */
function sparse(by: Person, count: number, seq = 1): Sealed[] {
  return times(
    count,
    (i) => seal(by, `${by.id}/a~1`, 'counter', [{ seq: seq + i, name: nameOf(i), body: seq }], { more: padding })
  )
}

function dense(by: Person, count: number): Sealed {
  return seal(by, `${by.id}/a~1`, 'counter', times(count, (i) => ({ seq: i + 1, name: nameOf(i), body: 1 })))
}

const writers = {
  counter: (host: Host, name: string) => host.counter(name).increment(),
  register: (host: Host, name: string) => host.register(name).write(1),
  set: (host: Host, name: string) => host.set(name).add('x')
}

/** Writes until the share is full, and returns the number of names. */
function fill(host: Host, kind: keyof typeof writers): number {
  let count = 0
  while (thrown(() => writers[kind](host, String(count))) === null) count += 1
  return count
}

for (const kind of ['counter', 'register', 'set'] as const) {
  for (const by of ['its writer', 'another device']) {
    test(`deletes a full share of ${kind}s at a pub and at a newcomer when ${by} deletes`, (t) => {
      const clock = new Clock()
      const [writer, other, pub, late] = [ann, ann, bob, carl].map((one) => hostOf(clock, one, { limits })) as [
        Host,
        Host,
        Host,
        Host
      ]
      const refused = [pub, late].map(refusalsOf)
      const count = fill(writer, kind)
      for (const host of [writer, other]) link(host, pub)
      clock.run(100)
      t.equal(pub.names().length, count)
      for (let i = 0; i < count; i += 1) (by === 'its writer' ? writer : other).delete({ kind, name: String(i) })
      clock.run(100)
      meet(clock, pub, late)
      t.deepEqual([writer, other, pub, late].map((host) => host.names()), [[], [], [], []])
      t.deepEqual([refused, late.me.usage()], [[{}, {}], pub.me.usage()])
      t.end()
    })
  }
}

for (const kind of ['counter', 'register', 'set'] as const) {
  for (const by of ['its writer', 'another device']) {
    test(`has no less space for writes, and delivers them, when ${by} has deleted its ${kind}s`, (t) => {
      const [kept, deleted] = [false, true].map((deletes) => {
        const clock = new Clock()
        const start = (one: Person): Host => hostOf(clock, one, { limits }).on('filling', () => {})
        const [writer, other, pub] = [start(ann), start(ann), start(bob)]
        for (const host of [writer, other]) link(host, pub)
        for (let i = 0; i < 10; i += 1) writers[kind](writer, `old ${i}`)
        clock.run(100)
        for (const name of deletes ? pub.names() : []) (by === 'its writer' ? writer : other).delete(name)
        clock.run(100)
        const count = fill(writer, kind)
        clock.run(100)
        t.deepEqual(pub.names(), writer.names())
        for (const name of pub.names()) other.delete(name)
        clock.run(100)
        t.deepEqual([pub.names(), pub.statistics().refused], [[], 0], 'all can still be deleted')
        return count
      }) as [number, number]
      t.ok(kept > 0 && deleted >= kept, `${deleted} writes, and ${kept} without the deletion`)
      t.end()
    })
  }

  test(`stops its writes within what a pub accepts when it writes and deletes ${kind}s in turn`, (t) => {
    const clock = new Clock()
    const [writer, pub] = [hostOf(clock, ann, { limits }).on('filling', () => {}), hostOf(clock, bob, { limits })]
    let count = 0
    for (; count < 100 && thrown(() => writers[kind](writer, nameOf(count))) === null; count += 1) {
      writer.delete({ kind, name: nameOf(count) })
    }
    meet(clock, writer, pub)
    t.deepEqual([count < 100, pub.statistics().refused, pub.me.usage()], [true, 0, writer.me.usage()])
    t.end()
  })
}

for (const when of ['before', 'after']) {
  test(`takes a new author at once when lives lost their last cells ${when} authorsMax was reached`, (t) => {
    const clock = new Clock()
    const [a, pub] = [hostOf(clock, ann), hostOf(clock, bob, { limits: { authorsMax: 5 } }).on('filling', () => {})]
    const lifeOf = (i: number, expire: number | null): Sealed =>
      seal(eve, `${eve.id}/a~${i}`, 'counter', [{ seq: 1, name: 'n', expire, body: 1 }])
    give(clock, pub, times(3, (i) => lifeOf(i, clock.date() + 1_000)))
    if (when === 'before') clock.run(2_000)
    give(clock, pub, [lifeOf(3, null)])
    clock.run(2_000)
    a.counter('hers').increment()
    meet(clock, a, pub)
    t.deepEqual([pub.counter('hers').value, pub.counter('n').value, pub.me.shares().get(eve.id)?.lives], [1, 1, 1])
    t.end()
  })
}

test('takes a value when the markers of its identity came first, and fill the share', (t) => {
  const clock = new Clock()
  const [a, pub] = [hostOf(clock, ann, { limits }), hostOf(clock, bob, { limits })]
  const count = fill(a, 'counter')
  for (let i = 1; i < count; i += 1) a.delete({ kind: 'counter', name: String(i) })
  a.counter('0').increment()
  meet(clock, a, pub)
  t.ok((pub.me.usage().get(ann.id) ?? 0) > share)
  t.equal(pub.counter('0').value, 2)
  t.end()
})

test('refuses removals when they take more than four shares', (t) => {
  const cellsWith = (authorBytesMax: number): number => {
    const clock = new Clock()
    const pub = hostOf(clock, bob, { limits: { authorBytesMax } })
    give(clock, pub, [seal(eve, `${eve.id}/a~1`, 'register', times(9, (i) => ({ seq: i + 1, name: nameOf(i), body: [1] })))])
    return pub.statistics().cells
  }
  t.deepEqual([2 * 474, 2 * 474 - 1].map(cellsWith), [8, 7])
  t.end()
})

const fillers = {
  'seals': (by: Person) => sparse(by, 24),
  'removals': (by: Person) =>
    times(
      3,
      (n) => seal(by, `${by.id}/a~1`, 'register', times(32, (i) => ({ seq: 32 * n + i + 1, name: `${n}/${i}`, body: [1] })))
    ),
  'seals of overwrites': (by: Person) => [dense(by, 22), ...sparse(by, 22, 100)]
}

for (const [what, messagesOf] of Object.entries(fillers)) {
  const count = what === 'seals of overwrites' ? 11 : 20
  test(`keeps room for a share when ${count} identities take all they can with ${what}`, slow, (t) => {
    const clock = new Clock()
    const [a, pub] = [hostOf(clock, ann, { limits }), hostOf(clock, bob, { limits })]
    give(clock, pub, crowd(count).flatMap(messagesOf))
    const written = fill(a, 'register')
    meet(clock, a, pub)
    t.equal(pub.register(String(written - 1)).value, 1)
    t.ok(pub.statistics().bytes <= 9 / 8 * limits.bytesMax)
    t.end()
  })
}

test('takes a full share with sparse seals when others leave the reserve, or are blocked', (t) => {
  const clock = new Clock()
  const pub = hostOf(clock, bob, { limits })
  const others = crowd(2)
  give(clock, pub, [...others, ann].flatMap((one) => sparse(one, 24)))
  const whole = { bytes: 24 * 410, sealBytes: 24 * 1_004, lives: 1 }
  t.deepEqual([...pub.me.shares().values()].map(({ bytes }) => bytes === whole.bytes), [true, false, false])
  for (const { id } of others) pub.me.block(id)
  give(clock, pub, sparse(ann, 24))
  t.deepEqual([...pub.me.shares()], [[ann.id, whole]])
  t.end()
})

test('opens a journal whole, and drops deleted values, when it is far over the limits', (t) => {
  const clock = new Clock()
  const [a, machine] = [hostOf(clock, ann), new Machine(clock, bob)]
  for (let i = 0; i < 50; i += 1) a.register(nameOf(i)).write('x'.repeat(100))
  meet(clock, a, machine.host)
  machine.options = { limits: { authorBytesMax: 2_000, bytesMax: 4_000 } }
  const pub = machine.restart()
  t.equal(pub.names().length, 50)
  for (let i = 0; i < 50; i += 1) a.delete({ kind: 'register', name: nameOf(i) })
  meet(clock, a, pub)
  t.deepEqual(times(50, (i) => pub.register(nameOf(i)).value), times(50, () => undefined))
  t.end()
})

for (const how of ['is blocked', 'is pruned after a start'] as const) {
  test(`takes a new author at once when the identity that filled authorsMax ${how}`, (t) => {
    const clock = new Clock()
    const [a, machine] = [hostOf(clock, ann), new Machine(clock, bob, { follow: [ann, eve], limits: { authorsMax: 5 } })]
    give(clock, machine.host, times(4, (i) => seal(eve, `${eve.id}/a~${i + 1}`, 'counter', [{ seq: 1, name: 'n', body: 1 }])))
    a.counter('hers').increment()
    meet(clock, a, machine.host)
    t.deepEqual([machine.host.counter('hers').value, machine.host.me.shares().get(eve.id)?.lives], [0, 4])
    machine.options = { ...machine.options, follow: [ann] }
    if (how === 'is blocked') machine.host.me.block(eve.id)
    else machine.restart().me.prune()
    clock.run(10)
    meet(clock, a, machine.host)
    t.deepEqual([machine.host.counter('hers').value, [...machine.host.me.shares().keys()]], [1, [ann.id]])
    t.end()
  })
}

test('raises the alarm before writes are refused when short lives fill the share with markers', slow, (t) => {
  const clock = new Clock()
  const keeper = hostOf(clock, ann, { limits: { authorBytesMax: 40_000 } })
  const alarms: string[] = []
  keeper.on('filling', ({ limit, used, max }) => alarms.push(`${limit} ${used < 3 / 4 * max ? 'in time' : 'late'}`))
  for (let i = 0; alarms.length === 0 && i < 60; i += 1) {
    const life = hostOf(clock, ann, { device: `d${i}` })
    life.counter(nameOf(i)).increment()
    life.delete({ kind: 'counter', name: nameOf(i) })
    meet(clock, life, keeper, 10)
  }
  t.deepEqual(alarms, ['authorBytesMax in time'])
  t.end()
})

test('blames no history, and names the remedy, when other identities have filled the store', (t) => {
  const clock = new Clock()
  const [keeper, writer] = [hostOf(clock, ann, { limits: { bytesMax: 100_000 } }), hostOf(clock, eve)]
  const messages: string[] = []
  keeper.on('filling', ({ message }) => messages.push(message))
  for (let i = 0; i < 200; i += 1) writer.register(nameOf(i)).write('x'.repeat(500))
  meet(clock, writer, keeper)
  for (let i = 0; i < 20; i += 1) keeper.register(`own/${i}`).write('x'.repeat(500))
  clock.run(10)
  t.match(messages.join(), /changes of other identities are refused.*shares\(\)/)
  t.doesNotMatch(messages.join(), /history/)
  t.end()
})
