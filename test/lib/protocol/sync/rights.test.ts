/**
 * Tests the rights of peers to read, write and relay, from the hello on and when rights change.
 */
import test, { type Test } from 'tape'
import { createStore, link, type Authorize, type Rights, type Store, type StoreOptions } from '../../../../index.js'
import { records } from '../../../../addons/entries/records.js'
import { Clock } from '../../../support/clock.js'
import { codeOf, FakePeer, join, storeAt } from '../../../support/stores.js'
import type { Mutation } from '../../../sim/mutations.js'
import { plant, replace } from '../../../sim/plant.js'
import { thrown } from '../../../support/thrown.js'

/** A host that lets others do what it is told to, and what happened there. */
class Court {
  readonly clock: Clock
  readonly store: Store
  readonly refused: [code: string, count: number, by: string][] = []
  readonly errors: string[] = []
  readonly ends: (string | null)[] = []

  constructor(authorize: Authorize | undefined, options: Partial<StoreOptions> = {}, clock = new Clock()) {
    this.clock = clock
    this.store = createStore({
      host: 'court',
      time: clock,
      now: clock.date,
      ...(authorize === undefined ? {} : { authorize }),
      ...options
    })
    this.store.on('refused', ({ code, count, by }) => this.refused.push([code, count, by]))
    this.store.on('error', (error) => this.errors.push(codeOf(error)))
    this.store.on('disconnect', (_, error) => this.ends.push(error === null ? null : codeOf(error)))
  }

  /** Another host, which lets everybody do everything, linked to this one. */
  guest(host = 'guest', authorize?: Authorize): Court {
    const guest = new Court(authorize, { host, expect: ['court'] }, this.clock)
    this.join(guest)
    return guest
  }

  join(guest: Court): void {
    join(this.store.createStream({ id: guest.store.host, expected: true }), guest.store.createStream())
    this.clock.run(300)
  }

  doubts(): string[] {
    return this.store.doubts().map(({ host, why }) => `${host} ${why}`)
  }
}

const named = (prefix: string) => ({ name }: { name: string }): boolean => name.startsWith(prefix)

/** What is read of some names. */
function values(store: Store, ...names: string[]): number[] {
  return names.map((name) => store.counter(name).value)
}

function count(store: Store, ...names: string[]): void {
  for (const name of names) store.counter(name).increment()
}

test('sends a peer only the names that it may read, in the catch-up and live, and both get synced', (t) => {
  const court = new Court(() => ({ read: named('public'), write: true }))
  count(court.store, 'public a', 'secret a')
  const guest = court.guest()
  t.deepEqual(values(guest.store, 'public a', 'secret a'), [1, 0])
  count(court.store, 'public b', 'secret b', 'secret a')
  court.clock.run(300)
  t.deepEqual([values(guest.store, 'public b', 'secret b'), guest.store.statistics().cells], [[1, 0], 2])
  t.deepEqual([guest.doubts(), court.doubts(), guest.store.coherent], [[], [], true])
  count(guest.store, 'from the guest')
  court.clock.run(300)
  t.deepEqual(values(court.store, 'from the guest'), [1], 'what it may not read does not keep it from writing')
  t.end()
})

test('sends a peer nothing, and takes its writes, when it may only write', (t) => {
  const court = new Court(() => ({ read: false, write: true }))
  count(court.store, 'before')
  const guest = court.guest()
  count(court.store, 'after')
  count(guest.store, 'from the guest')
  court.clock.run(300)
  t.deepEqual([values(guest.store, 'before', 'after'), values(court.store, 'from the guest')], [[0, 0], [1]])
  t.end()
})

test("neither sends nor takes the servers' names when a peer is no server", (t) => {
  const court = new Court(() => ({ server: false }))
  count(court.store, '_server/ours', '_serverless')
  const guest = court.guest()
  count(guest.store, '_server/theirs', 'plain')
  court.clock.run(300)
  t.deepEqual(values(guest.store, '_server/ours', '_serverless'), [0, 1])
  t.deepEqual([values(court.store, '_server/theirs', 'plain'), court.refused], [[0, 1], [['right', 1, 'us']]])
  t.end()
})

test('sends a deletion only to the peers that may read the deleted kind', (t) => {
  const court = new Court(({ host }) => ({ read: ({ kind }) => (kind === 'counter') === (host === 'reader') }))
  const [reader, other] = [court.guest('reader'), court.guest('other')]
  count(court.store, 'calls')
  court.clock.run(300)
  t.deepEqual(values(reader.store, 'calls'), [1])
  court.store.delete({ kind: 'counter', name: 'calls' })
  court.clock.run(300)
  t.deepEqual([values(reader.store, 'calls'), other.store.statistics().cells], [[0], 0])
  t.end()
})

test('makes no claim to a filtered peer, so that a third host sends it the rest', (t) => {
  const court = new Court(({ host }) => (host === 'guest' ? { read: named('public') } : true))
  const other = new Court(undefined, { host: 'other' }, court.clock)
  court.join(other)
  const guest = court.guest()
  for (let i = 0; i < 5; i += 1) count(court.store, `secret ${i}`, `public ${i}`)
  court.clock.run(300)
  t.equal(guest.store.statistics().cells, 5)
  other.join(guest)
  t.equal(guest.store.statistics().cells, 10)
  t.deepEqual([values(guest.store, 'secret 0', 'public 4'), guest.doubts()], [[1, 1], []])
  t.end()
})

test('reveals nothing more on a request by author or by name', (t) => {
  const court = new Court(() => ({ read: named('public') }))
  count(court.store, 'public', 'secret')
  const hand = new FakePeer(court.store.createStream()).hello().say({ a: {}, u: 0 })
  court.clock.run(300)
  const told = JSON.stringify(hand.heard)
  const author = /"1~(court~[^"]*)"/.exec(told)?.[1] ?? ''
  hand.say({ w: { [author]: 0 }, n: [['counter', 'secret'], ['counter', 'public']] })
  court.clock.run(300)
  t.equal(JSON.stringify(hand.heard).split('"public"').length, 3, 'what may be read was sent again')
  t.notOk(JSON.stringify(hand.heard).includes('secret'))
  t.notOk(hand.heard.flat().some((message) => 'y' in message), 'and nothing was ever claimed')
  t.ok(hand.heard.flat().some((message) => 'p' in message), 'but that all was served that may be')
  t.end()
})

test('refuses a forbidden write, counts and reports it at both ends, and does not forward it', (t) => {
  const court = new Court(({ host }) => (host === 'guest' ? { write: named('public') } : true))
  const other = new Court(undefined, { host: 'other' }, court.clock)
  court.join(other)
  const guest = court.guest()
  count(guest.store, 'public', 'secret')
  court.clock.run(500)
  t.deepEqual([values(court.store, 'public', 'secret'), values(other.store, 'public', 'secret')], [[1, 0], [1, 0]])
  t.deepEqual([court.refused, guest.refused], [[['right', 1, 'us']], [['right', 1, 'peer']]])
  t.deepEqual(court.store.peers().find(({ host }) => host === 'guest')?.refused, { right: 1 })
  t.deepEqual(
    [court.doubts(), guest.doubts()],
    [[], ['court refused']],
    'who refuses by right is in no doubt; whose write does not arrive is'
  )
  t.end()
})

test('accepts changes of the peer itself, and of the hosts that it may relay', (t) => {
  const rights: [Rights['relay'], number[]][] = [
    [undefined, [1, 0, 0]],
    [true, [1, 1, 1]],
    [false, [1, 0, 0]],
    [['far'], [1, 1, 0]],
    [(host) => host === 'further', [1, 0, 1]]
  ]
  for (const [relay, expected] of rights) {
    const court = new Court(() => ({ relay }))
    const guest = court.guest()
    const far = new Court(undefined, { host: 'far' }, court.clock)
    const further = new Court(undefined, { host: 'further' }, court.clock)
    guest.join(far)
    guest.join(further)
    count(guest.store, 'of guest')
    count(far.store, 'of far')
    count(further.store, 'of further')
    court.clock.run(500)
    t.deepEqual(values(court.store, 'of guest', 'of far', 'of further'), expected, String(relay))
  }
  t.end()
})

function ownNames(t: Test): void {
  const court = new Court(() => ({ write: ({ name, author }) => name.startsWith(`${author}/`) }))
  const hub = court.guest('hub')
  const carol = new Court(undefined, { host: 'carol' }, court.clock)
  hub.join(carol)
  count(carol.store, 'carol/posts', 'hub/posts')
  hub.store.counter('carol/posts').increment(10)
  hub.store.counter('hub/posts').increment(10)
  court.clock.run(500)
  t.deepEqual(values(court.store, 'carol/posts', 'hub/posts'), [1, 10])
  t.end()
}

test('tells the right to write who the author is, also when the peer only relays the change', ownNames)

test('informs a peer without rights, and sends it nothing', (t) => {
  const court = new Court(() => false)
  count(court.store, 'secret')
  const hand = new FakePeer(court.store.createStream()).hello().say({
    s: [1, 'hand~1'],
    k: 'counter',
    q: [1],
    n: ['planted'],
    c: [[1, 0]]
  })
  court.clock.run(300)
  t.deepEqual([hand.heard.flat().slice(1), court.errors, values(court.store, 'planted')], [[{ b: 'right' }], ['ERR_RIGHT'], [0]])
  t.end()
})

test('passes the peer’s identity to authorize, and whether the stream was made for that host', (t) => {
  const asked: unknown[] = []
  const court = new Court((peer) => {
    asked.push(peer)
    return true
  })
  new FakePeer(court.store.createStream('label')).hello('a')
  new FakePeer(court.store.createStream({ host: 'b' })).hello('b')
  court.clock.run(10)
  t.deepEqual(asked, [{ host: 'a', life: '1', id: 'label', proven: false }, { host: 'b', life: '1', id: null, proven: true }])
  t.end()
})

test('applies changed rights to open streams: sends filtered changes, and requests refused ones', (t) => {
  let rights: Rights | boolean = { read: named('public'), write: named('public') }
  const court = new Court(() => rights)
  count(court.store, 'public', 'secret')
  const guest = court.guest()
  count(guest.store, 'public too', 'secret too')
  court.clock.run(500)
  t.deepEqual([values(guest.store, 'secret'), values(court.store, 'secret too')], [[0], [0]])

  rights = true
  court.store.reauthorize()
  court.clock.run(10_000)
  t.deepEqual([values(guest.store, 'public', 'secret'), values(court.store, 'public too', 'secret too')], [[1, 1], [1, 1]])
  t.deepEqual([court.doubts(), guest.doubts(), court.ends], [[], [], []], 'and the stream stayed')

  rights = { read: named('public'), write: false }
  court.store.reauthorize()
  count(court.store, 'secret', 'public')
  count(guest.store, 'public too')
  court.clock.run(500)
  t.deepEqual([values(guest.store, 'public', 'secret'), values(court.store, 'public too')], [[2, 1], [1]])

  rights = false
  court.store.reauthorize()
  court.clock.run(500)
  t.deepEqual(
    [court.ends, guest.ends, court.store.peers().filter(({ connected }) => connected)],
    [['ERR_RIGHT'], ['ERR_BYE'], []]
  )
  t.end()
})

test('misses no change when a right is widened during full passes and continuous writes', (t) => {
  let rights: Rights | boolean = { read: named('public') }
  const court = new Court(() => rights, { limits: { roundMs: 200 } })
  for (let i = 0; i < 50; i += 1) count(court.store, `public ${i}`, `secret ${i}`)
  const guest = court.guest()
  for (let i = 0; i < 200; i += 1) {
    if (i % 40 === 20) {
      rights = i % 80 === 20 ? true : { read: named('public') }
      court.store.reauthorize()
    }
    count(court.store, `public ${i % 50}`, `secret ${i % 7}`)
    court.clock.run(11)
  }
  rights = true
  court.store.reauthorize()
  court.clock.run(3_000)
  const names = court.store.names().map(({ name }) => name)
  t.deepEqual(values(guest.store, ...names), values(court.store, ...names))
  t.ok(guest.store.coherent)
  t.end()
})

test('does not wait for a filtered peer in settled, and reports no lag for it', async (t) => {
  const court = new Court(({ host }) => (host === 'guest' ? { read: named('public') } : true))
  const guest = court.guest()
  const other = court.guest('other')
  count(court.store, 'secret')
  const settled = court.store.settled({ timeoutMs: 5_000 })
  court.clock.run(6_000)
  t.deepEqual(await settled, ['other'])
  t.deepEqual(court.store.peers().map(({ host, lag }) => [host, lag]), [['guest', 0], ['other', 0]])
  t.deepEqual(values(other.store, 'secret').concat(values(guest.store, 'secret')), [1, 0])
})

test('reports an error that authorize or its functions throw, and grants nothing', (t) => {
  const faults: unknown[] = []
  const told = (authorize: Authorize): Court => {
    const court = new Court(authorize)
    court.store.on('error', (error) => faults.push(error))
    count(court.store, 'secret')
    return court
  }
  const broken = (): never => {
    throw new Error('broken')
  }
  const first = told(broken)
  t.deepEqual([first.guest().store.statistics().cells, first.errors], [0, ['Error: broken', 'ERR_RIGHT']])
  const second = told(() => ({ read: broken, write: broken }))
  const guest = second.guest()
  count(guest.store, 'planted')
  second.clock.run(300)
  t.deepEqual([values(guest.store, 'secret'), values(second.store, 'planted')], [[0], [0]])
  for (const wrong of [
    { reads: false },
    {},
    1,
    { read: 'all' },
    { write: [] },
    { relay: 'all' },
    Promise.resolve(false),
    Promise.resolve({ read: false }),
    new Map(),
    []
  ]) {
    const court = told(() => wrong as Rights)
    t.deepEqual([court.guest().store.statistics().cells, court.errors], [0, ['ERR_OPTION', 'ERR_RIGHT']], JSON.stringify(wrong))
  }
  for (const nothing of [null, undefined]) {
    const court = told(() => nothing as never)
    t.deepEqual([court.guest().store.statistics().cells, court.errors], [0, ['ERR_RIGHT']])
  }
  t.ok(faults.length > 3)
  t.equal(thrown(() => createStore({ host: 'a', authorize: true as unknown as Authorize })), 'ERR_OPTION')
  t.end()
})

test('limits the memory for refusals by right, whatever their names', (t) => {
  const court = new Court(() => ({ write: false }))
  const hand = new FakePeer(court.store.createStream()).hello()
  for (let i = 1; i <= 600; i += 1)
    hand.say({ s: [1, 'hand~1'], k: 'counter', q: [i], n: ['x'.repeat(i % 2 === 0 ? 100_000 : 5)], c: [[1, 0]] })
  court.clock.run(300)
  const [peer] = court.store.peers()
  t.deepEqual(peer?.refused, { right: 300, name: 300 })
  t.end()
})

/** A guest quotes the court's total of 1, by default as if it had counted more. Returns the counter's value, and the refusals. */
function forgeQuote(rights: Rights, isReset = false, total = 1_000): [number, Court['refused']] {
  const court = new Court(() => rights)
  count(court.store, 'n')
  const { id } = court.store.replica.own
  const peer = new FakePeer(court.store.createStream())
  peer.say({ v: 1, h: 'guest', i: '1', x: '-' })
  peer.say([
    { s: [1, 'guest~1'], k: 'counter', q: [1], n: ['n'], c: [1] },
    { s: 1, k: '-counter', q: [2], n: ['n'], p: [id], c: [isReset ? [total, 0, { [id]: [0, 0] }] : [total, 0]] }
  ])
  court.clock.run(300)
  return [court.store.counter('n').value, court.refused]
}

function forgedDeletion(t: Test): void {
  const [refused, hidden] = [[2, [['right', 1, 'us']]], [1, []]]
  t.deepEqual(forgeQuote({ relay: false, delete: false }), refused)
  t.deepEqual(forgeQuote({ relay: false, delete: false }, false, 1), refused)
  t.deepEqual(
    forgeQuote({ relay: ['other'], delete: ({ kind, name, action }) => [kind, name, action].join() !== 'counter,n,delete' }),
    refused
  )
  t.deepEqual(forgeQuote({ server: false, delete: false }), refused, 'a page is bound even if it may relay')
  t.deepEqual(forgeQuote({ relay: false, delete: false }, true), refused, 'a reset may not hide future counts')
  t.deepEqual(forgeQuote({ relay: false }, false, 1), refused, 'the right is denied if it is left out')
  t.deepEqual(forgeQuote({ relay: false, delete: true }, false, 1), hidden)
  t.deepEqual(forgeQuote({ server: true, delete: false }, false, 1), hidden, 'a server may forward the deletions of its clients')
  t.deepEqual(forgeQuote({ relay: false, delete: true }), [2, []], 'a host counts on above a quote that exceeds its own total')
  t.end()
}

test('refuses the markers of a peer with a store when it may neither delete nor relay', forgedDeletion)

test('takes the ordinary writes of a page that may not delete', (t) => {
  for (const relay of [true, false]) {
    const court = new Court(() => ({ server: false, relay, sets: true, delete: false }))
    const page = court.guest()
    const [ours, theirs] = [records(court.store, 'todo/'), records(page.store, 'todo/')]
    const id = ours.insert({ title: 'soup' })
    court.store.counter('n').increment(5)
    court.store.register('motto').write('old')
    court.store.set('tags').add('old')
    court.clock.run(300)
    page.store.counter('n').decrement(2)
    page.store.register('motto').write('new')
    page.store.set('tags').delete('old')
    theirs.update(id, { title: 'stew' })
    court.clock.run(300)
    const { store } = court
    t.deepEqual([values(store, 'n'), store.register('motto').value, store.set('tags').has('old')], [[3], 'new', false])
    // The page then erases its own edit, which has crossed the deletion.
    theirs.update(id, { title: 'broth' })
    ours.delete(id)
    store.delete({ kind: 'counter', name: 'n' })
    court.clock.run(300)
    count(page.store, 'n')
    court.clock.run(2_000)
    t.deepEqual([values(store, 'n'), court.refused, page.store.coherent], [[1], [], true], `relay: ${relay}`)
  }
  t.end()
})

/** A page that may not delete resets a counter, and writes to names that have just expired. Then it tries to delete. */
function resets(t: Test): void {
  for (const relay of [true, false]) {
    const options = { expireDefault: 60_000 }
    const court = new Court(() => ({ server: false, relay, sets: true, expire: true, delete: false }), options)
    const { store, clock } = court
    const page = new Court(undefined, { host: 'guest', ...options }, clock)
    court.join(page)
    store.counter('unread', { expire: 'never' }).increment(5)
    store.counter('tries').increment(50)
    store.set('basket').add('old')
    clock.run(61_000)
    page.store.counter('unread').reset()
    count(page.store, 'unread', 'tries')
    page.store.set('basket').add('new')
    clock.run(300)
    t.deepEqual([values(store, 'unread', 'tries'), store.set('basket').values(), court.refused], [[1, 1], ['new'], []])
    page.store.delete({ kind: 'counter', name: 'unread' })
    page.store.delete({ kind: 'set', name: 'basket' })
    clock.run(300)
    t.deepEqual([values(store, 'unread'), store.names().length, store.peers()[0]?.refused], [[1], 3, { right: 2 }])
  }
  t.end()
}

test('takes the resets of a page that may not delete, but not its deletions', resets)

test('limits the writes of a peer to the names that it may read, unless write is given', (t) => {
  for (const [rights, written] of [[{}, [1, 0]], [{ write: true }, [1, 1]], [{ write: false }, [0, 0]]] as const) {
    const court = new Court(() => ({ read: named('guest/'), ...rights }))
    count(court.guest().store, 'guest/n', 'other/n')
    court.clock.run(300)
    t.deepEqual(values(court.store, 'guest/n', 'other/n'), written, JSON.stringify(rights))
  }
  t.end()
})

/** Whether somebody gets what it may not have, or lacks what it may. */
function isBroken(run: (t: Test) => void): boolean {
  let failed = false
  const look = (ok: boolean): void => {
    failed ||= !ok
  }
  const equal = (a: unknown, b: unknown): void => look(JSON.stringify(a) === JSON.stringify(b))
  run(
    {
      deepEqual: equal,
      equal,
      ok: (value: unknown) => look(Boolean(value)),
      notOk: (value: unknown) => look(!value),
      end: () => {}
    } as unknown as Test
  )
  return failed
}

function thirdHost(t: Test): void {
  const court = new Court(({ host }) => (host === 'guest' ? { read: named('public') } : true))
  const guest = court.guest()
  for (let i = 0; i < 5; i += 1) count(court.store, `secret ${i}`, `public ${i}`)
  court.clock.run(300)
  const other = new Court(undefined, { host: 'other' }, court.clock)
  court.join(other)
  other.join(guest)
  t.deepEqual(guest.store.statistics().cells, 10)
}

function widened(t: Test): void {
  let rights: Rights | boolean = { read: named('public'), write: named('public') }
  const court = new Court(() => rights)
  count(court.store, 'public', 'secret')
  const guest = court.guest()
  count(guest.store, 'secret too')
  court.clock.run(500)
  rights = true
  court.store.reauthorize()
  court.clock.run(10_000)
  t.deepEqual([values(guest.store, 'secret'), values(court.store, 'secret too'), guest.store.coherent], [[1], [1], true])
}

const mutations: (Mutation & { run: (t: Test) => void })[] = [
  {
    name: 'a session makes claims although it filters what the peer reads',
    run: thirdHost,
    patches: [replace('whether this host filters what the peer reads', () => () => false)]
  },
  {
    name: 'refused changes are not requested after the peer gets the right to write',
    run: widened,
    patches: [replace('what follows for refusals when rights change', () => () => undefined)]
  },
  {
    name: 'the right to write is not checked',
    run: (t) => {
      const court = new Court(() => ({ write: false }))
      count(court.guest().store, 'planted')
      court.clock.run(300)
      t.deepEqual(values(court.store, 'planted'), [0])
    },
    patches: [replace('whether a change is stored', (real) =>
      function(change) {
        return real.call(this, { ...change, permit: null })
      })]
  },
  {
    name: 'the right to delete is not checked',
    run: forgedDeletion,
    patches: [replace('whether a peer may delete', () => () => true)]
  },
  {
    name: 'a reset needs the right to delete',
    run: resets,
    patches: [replace('whether a peer may write a change', (real) =>
      function(author, kind, text) {
        return real.call(this, author, kind, text)
      })]
  },
  {
    name: 'the relaying peer is taken for the author',
    run: ownNames,
    patches: [replace('whether a peer may write a change', () =>
      function(_author, kind, text) {
        return this.allows('write', kind, text)
      })]
  },
  {
    name: 'withheld changes are not sent after the peer gets the right to read',
    run: widened,
    patches: [replace('what follows when rights change', () =>
      function() {
        for (const session of this.replica.sessions) {
          if (session.peer !== null) session.permit = this.replica.accessControl.authorize(session.options, session.peer)
          session.sender.ackSender.reconsider()
          session.refusals.permit()
          session.wake()
        }
      })]
  }
]

for (const mutation of mutations) {
  test(`finds the planted bug: ${mutation.name}`, (t) => {
    t.notOk(isBroken(mutation.run), 'passes without the bug')
    const undo = plant(mutation.patches)
    t.ok(isBroken(mutation.run), 'fails with the bug')
    undo()
    t.end()
  })
}

test('gives a peer without the right delete no more by deleting a register than by clearing it', (t) => {
  const [deleted, cleared] = [true, false].map((isDeleting) => {
    const clock = new Clock()
    const server = storeAt(clock, 'server', { authorize: () => ({ relay: false, delete: false }) })
    const page = storeAt(clock, 'page')
    server.register('topic').write('soup')
    const cut = link(server, page)
    clock.run(100)
    const changes: unknown[] = []
    server.on('change', ({ kind, name, body }) => changes.push(kind === 'register' ? [kind, name, body] : [kind, name]))
    if (isDeleting) page.delete({ kind: 'register', name: 'topic' })
    else page.register('topic').clear()
    clock.run(5_000)
    cut()
    return { write: changes[0], value: server.register('topic').value }
  })
  t.deepEqual([deleted, deleted?.value], [cleared, undefined])
  t.end()
})
