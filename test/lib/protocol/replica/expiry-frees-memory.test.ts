/**
 * Tests that the cells of a name that is over are freed, and that its authors are forgotten.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import type { Checksums } from '../../../../lib/protocol/audit/checksums.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer } from '../../../support/stores.js'
import { cellsOf, chain, endOf, ends, goTo, keptMs, lifeMs, mortal, newMs, sorts } from './expiring-stores.js'

test('frees the cells of dropped names, and then requests and accepts changes refused for lack of room', (t) => {
  const clock = new Clock()
  const [full, other] = [mortal(clock, 'full', {}, { cellsMax: 4 }), mortal(clock, 'other')]
  link(full, other)
  clock.run(500)
  const end = clock.date() + lifeMs
  for (const { write } of sorts) write(full, { expire: end })
  clock.run(500)
  for (const name of ['later', 'later still']) other.counter(name).increment()
  clock.run(500)
  t.deepEqual([cellsOf(full), full.names('later'), other.doubts().map(({ why }) => why)], [[4], [], ['refused']])
  goTo(clock, end + keptMs - 1)
  t.deepEqual([cellsOf(full), full.names('later')], [[4], []])
  clock.run(10_000)
  t.deepEqual([cellsOf(full), full.names().length, full.counter('later').value], [[2], 2, 1])
  t.deepEqual([full.doubts(), other.doubts()], [[], []])
  t.end()
})

test('keeps no cells of a dropped name', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  store.register('n').write('long', { expire: clock.date() + lifeMs })
  const { log } = store.replica
  const cell = log.names.find('register', 'n')?.sole
  t.equal(cell?.name.text, 'n')
  clock.run(lifeMs + newMs + 1)
  t.deepEqual([log.names.find('register', 'n'), cell?.body, cell?.author], [undefined, null, null])
  t.end()
})

test('expires names of an unknown kind too, and forwards their expiries', (t) => {
  const clock = new Clock()
  const [a, b] = chain(clock, 'α', 'β')
  const told = ends(b)
  const end = clock.date() + lifeMs
  const said = { s: [1, 'z~1'], k: 'mood', q: [1, 1], n: ['n', 'm'], e: [end, null], c: ['well', 'so'] }
  new FakePeer(a.createStream()).hello().say({ a: {}, u: 0 }).say(said)
  clock.run(500)
  t.deepEqual([b.names().map(({ name }) => name).sort(), endOf(b)], [['m', 'n'], end])
  goTo(clock, end)
  t.deepEqual([b.names(), told], [[{ kind: 'mood', name: 'm' }], ['mood n']])
  goTo(clock, end + keptMs)
  t.deepEqual(cellsOf(a, b), [1, 1])
  t.end()
})

test('forgets an author without changes after the waiting time, and accepts its later writes', (t) => {
  const clock = new Clock()
  const stores = chain(clock, 'α', 'β', 'γ')
  const [a, , c] = stores
  const authors = (): number[] => stores.map((store) => store.statistics().authors)
  const end = clock.date() + lifeMs
  for (const { write } of sorts) write(a, { expire: end })
  c.counter('stays').increment()
  goTo(clock, end + newMs + keptMs - 1)
  t.deepEqual([authors(), cellsOf(...stores)], [[2, 3, 2], [1, 1, 1]], 'as long as something of it may be under way')
  clock.run(1)
  t.deepEqual(authors(), [2, 2, 1], 'in sessions that stay open; nobody forgets itself')
  for (let i = 1; i <= 3; i += 1) {
    a.counter('again').increment(1, { expire: clock.date() + lifeMs })
    clock.run(500)
    t.deepEqual(stores.map((store) => store.counter('again').value), [i, i, i])
  }
  t.deepEqual([authors(), stores.map((store) => store.peers().map(({ lag }) => lag))], [[2, 3, 2], [[0], [0, 0], [0]]])
  t.deepEqual(
    stores.map((store) => [store.coherent, store.peers().every(({ connected }) => connected)]),
    stores.map(() => [true, true])
  )
  clock.run(lifeMs + newMs + keptMs)
  t.deepEqual(authors(), [2, 2, 1], 'and is forgotten once more')
  t.end()
})

test('keeps an author that writes again before it would be forgotten', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α'), mortal(clock, 'β')]
  let cut = link(a, b)
  for (const { write } of sorts) write(a, { expire: clock.date() + lifeMs })
  clock.run(lifeMs + keptMs + 1_000)
  a.counter('again').increment()
  clock.run(2 * keptMs)
  t.deepEqual([b.statistics().authors, b.peers().map(({ lag }) => lag)], [2, [0]])
  const sent = a.statistics().sentChanges
  cut()
  clock.run(1)
  cut = link(a, b)
  clock.run(500)
  t.deepEqual([a.statistics().sentChanges - sent, b.counter('again').value], [0, 1])
  a.counter('again').increment()
  clock.run(500)
  t.equal(b.counter('again').value, 2)
  cut()
  t.end()
})

test('keeps no cell and no author of hosts that wrote expiring names and left', slow, (t) => {
  const clock = new Clock()
  const hub = mortal(clock, 'hub')
  hub.counter('own').increment()
  const authors = (): number => hub.statistics().authors
  let most = 0
  for (let i = 0; i < 60; i += 1) {
    const guest = mortal(clock, 'guest')
    link(guest, hub)
    guest.counter(`visit ${i}`).increment(1, { expire: clock.date() + lifeMs })
    guest.set(`guest ${i}`).add('here', { expire: clock.date() + lifeMs })
    clock.run(1_000)
    void guest.close()
    clock.run(2_000)
    most = Math.max(most, authors())
  }
  t.ok(most < 25, `at most ${most} of 60 at a time`)
  clock.run(lifeMs + 2 * keptMs)
  t.deepEqual([authors(), cellsOf(hub), hub.names()], [1, [1], [{ kind: 'counter', name: 'own' }]])
  t.end()
})

test('keeps an author while another host’s remove mentions it, so that a clear can cover it', (t) => {
  const clock = new Clock()
  const store = mortal(clock, 'α')
  store.set('n').add('stays')
  const peer = new FakePeer(store.createStream()).hello().say({ a: {}, u: 0 })
  peer.say({ s: [1, 'z~1'], k: 'set', q: [1], n: ['n'], p: ['=x'], c: [[1, {}]] })
  clock.run(100)
  store.set('n').delete('x')
  t.equal(store.statistics().authors, 2)
  clock.run(keptMs + 1)
  t.equal(store.statistics().authors, 2)
  peer.say({ s: 1, k: 'set', q: [2], n: ['n'], p: ['=x'], c: [[2, {}]] })
  clock.run(100)
  t.deepEqual(store.set('n').values(), ['stays', 'x'], 'and heard when it adds again')
  t.end()
})

test('has nothing left to send after names were dropped, also after a reconnect', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'α'), mortal(clock, 'β')]
  const cut = link(a, b)
  clock.run(500)
  a.counter('stays').increment()
  a.counter('n').increment(1, { expire: clock.date() + lifeMs })
  clock.run(lifeMs + keptMs)
  t.deepEqual([a, b].map((store) => store.peers().map(({ lag }) => lag)), [[0], [0]])
  cut()
  clock.run(10)
  b.counter('meanwhile').increment()
  link(a, b)
  clock.run(10_000)
  t.deepEqual([a, b].map((store) => store.peers().map(({ lag }) => lag)), [[0], [0]])
  t.end()
})

test('audits cleanly with the first peer, and uses no memory, after names expired without any peer', (t) => {
  const clock = new Clock()
  const [a, b] = [mortal(clock, 'a'), mortal(clock, 'b')]
  a.counter('calls').increment()
  for (let i = 0; i < 5_000; i += 1) a.counter(`visit ${i}`).increment(1, { expire: clock.date() + lifeMs })
  clock.run(lifeMs + newMs + 1_000)
  t.deepEqual(cellsOf(a), [1])
  const { byFeature } = a.core.replica.audits as Checksums
  t.deepEqual(
    [...byFeature.values()].map((sums) => (sums as unknown as { moved: unknown[] }).moved.length),
    [...byFeature].map(() => 0)
  )
  link(a, b)
  clock.run(60_000)
  b.counter('calls').increment()
  clock.run(1_000)
  t.deepEqual([a.coherent, b.coherent, a.counter('calls').value, b.counter('calls').value], [true, true, 2, 2])
  t.end()
})
