/**
 * Tests `by` on names that many identities share, for which a host keeps each identity's value.
 */
import test from 'tape'
import type { Identity } from '../../../addons/entries/signed.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Clock } from '../../support/clock.js'
import { ann, hostOf, link, person, type Host } from './hosts.js'
import { slow } from '../../support/slow.js'

/** A pub, and 24 identities that have written `like`, `n` and `tags`. */
function crowd(): { clock: Clock; pub: Host; people: Host[] } {
  const clock = new Clock()
  const pub = hostOf(clock, ann)
  const people = Array.from({ length: 24 }, (_, i) => hostOf(clock, person(`person ${i}`), { follow: [] }))
  for (const [i, host] of people.entries()) {
    host.register('like').write({ stars: i })
    host.counter('n').increment(i + 1)
    host.set('tags').add(`tag ${i % 3}`)
    link(host, pub)
  }
  clock.run(500)
  return { clock, pub, people }
}

/** What each host reads itself. It follows nobody, so that is its own value. */
function ownValues<Value>(people: readonly Host[], read: (host: Host) => Value | undefined): [Identity, Value][] {
  return people.flatMap((host): [Identity, Value][] => {
    const value = read(host)
    return value === undefined ? [] : [[host.me.identity, value]]
  }).sort(([a], [b]) => (a < b ? -1 : 1))
}

test('shows the value of each identity, in order, when many write, clear and delete', slow, (t) => {
  const seed = Number(process.env['SEED'] ?? 1)
  const [{ clock, pub, people }, chance] = [crowd(), new Chance(seed)]
  const deeds: ((host: Host) => unknown)[] = [
    (host) => host.register('like').write(chance.whole(0, 3) || null),
    (host) => host.register('like').clear(),
    (host) => host.counter('n').increment(chance.whole(-2, 2) || 5),
    (host) => host.set('tags').add(`tag ${chance.whole(0, 3)}`),
    (host) => host.set('tags').delete(`tag ${chance.whole(0, 3)}`),
    (host) => host.set('tags').clear(),
    (host) => host.delete({ kind: 'register', name: 'like' }),
    (host) => host.delete({ kind: 'counter', name: 'n' }),
    (host) => host.delete({ kind: 'set', name: 'tags' })
  ]
  const likes = pub.me.by(pub.register('like'))
  likes.subscribe(() => {})
  // A deletion is two changes, and a read may come between them.
  pub.on('change', () => void pub.me.by(pub.counter('n')).size)
  for (let round = 0; round < 40; round += 1) {
    for (let left = round % 10 === 9 ? 80 : 3; left > 0; left -= 1) chance.pick(deeds)(chance.pick(people))
    clock.run(100)
    const [counts, tags] = [pub.me.by(pub.counter('n')), pub.me.by(pub.set('tags'))]
    const expected = [
      ownValues(people, (host) => host.register('like').value),
      ownValues(people, (host) => (host.counter('n').exists ? host.counter('n').value : undefined)),
      ownValues(people, (host) => (host.set('tags').size > 0 ? host.set('tags').values().sort() : undefined))
    ]
    const sizes = [likes.size, counts.size, tags.size]
    const found = [[...likes.value], [...counts.value], [...tags.value].map(([id, elements]) => [id, elements.sort()])]
    t.deepEqual([found, sizes], [expected, expected.map(({ length }) => length)], `seed ${seed}, round ${round}`)
  }
  t.end()
})

test('forgets a value when it expires, or its identity is blocked', slow, (t) => {
  const { clock, pub, people } = crowd()
  for (const [i, host] of people.entries()) host.register('here').write(true, { expire: clock.date() + 1_000 * (i + 1) })
  clock.run(500)
  const here = pub.me.by(pub.register('here'))
  t.equal(here.size, 24)
  clock.run(2_000)
  t.equal(here.size, 22)
  const { identity } = (people.at(-1) as Host).me
  pub.me.block(identity)
  t.deepEqual([here.size, here.value.has(identity)], [21, false])
  t.end()
})

test('keeps readers apart when one modifies its Map, keeps an old one, or has a check', slow, (t) => {
  const { pub } = crowd()
  const read = () => pub.me.by(pub.register<{ stars: number }>('like', {})).value
  const [first, modified] = [structuredClone(read()), read()]
  for (const value of modified.values()) value.stars = -1
  modified.clear()
  t.deepEqual(read(), first)

  const check = (value: unknown): value is { stars: number } => (value as { stars: number }).stars < 5
  const checked = pub.me.by(pub.register('like', { check }))
  t.deepEqual([checked.size, checked.value.size, read().size], [5, 5, 24])

  const watched = pub.me.by(pub.register('like'))
  watched.subscribe(() => {})
  t.throws(() => watched.value.clear(), TypeError, 'subscribers share one Map')
  t.throws(() => Object.assign([...watched.value.values()][0] as object, { stars: -1 }), TypeError)
  const before = watched.value
  t.equal(watched.value, before)
  pub.register('like').write({ stars: 9 })
  t.deepEqual([watched.value.size, before], [25, first])
  t.end()
})

test('reads only the values that have changed', slow, (t) => {
  const { pub } = crowd()
  const likes = pub.me.by(pub.register('like'))
  likes.subscribe(() => {})
  const before = likes.value
  pub.register('like').write(true)
  t.deepEqual([...likes.value].filter(([id, value]) => value !== before.get(id)), [[ann.id, true]])
  t.end()
})

test('throws instead of showing unchecked values when a check gives a promise', (t) => {
  const host = hostOf(new Clock(), ann)
  host.register('like').write('forged')
  for (const check of [() => Promise.resolve(false), () => Promise.reject(new Error('no database'))]) {
    const likes = host.me.by(host.register('like', { check: check as never }))
    t.throws(() => likes.value, /ERR_OPTION.*promise/)
    t.throws(() => likes.size, /ERR_OPTION.*promise/)
  }
  t.end()
})
