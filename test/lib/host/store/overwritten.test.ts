/**
 * Holds what docs/guide/data-types.md says about overwritten and cleared values: which calls stop a
 * host from sending an old value to a new peer.
 */
import test from 'tape'
import { link, type Store } from '../../../../index.js'
import type { Duplex, Source } from '../../../../lib/base/pull.js'
import { records } from '../../../../addons/entries/records.js'
import type { Frame } from '../../../../lib/protocol/wire/message.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Clock } from '../../../support/clock.js'
import { slow } from '../../../support/slow.js'
import { FakePeer, storeAt, storesAt } from '../../../support/stores.js'

const secret = 'open sesame'

const replacements: Record<string, (store: Store) => unknown> = {
  overwritten: (store) => store.register('password').write('another'),
  cleared: (store) => store.register('password').clear()
}

/** Returns two linked hosts, of which alpha has written the secret. */
function written(expire: number | 'never' = 'never'): { clock: Clock; alpha: Store; beta: Store } {
  const clock = new Clock()
  const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
  link(alpha, beta)
  alpha.register('password').write(secret, { expire: expire === 'never' ? expire : clock.date() + expire })
  clock.run(1_000)
  return { clock, alpha, beta }
}

/** Whether a host sends the secret to a peer that has never connected before. */
function sendsSecret(clock: Clock, store: Store, afterMs = 1_000): boolean {
  clock.run(afterMs)
  const [ours, theirs] = [store.createStream(), storeAt(clock, 'newcomer').createStream()]
  let sent = ''
  ours.sink(theirs.source)
  theirs.sink((abort, cb) => ours.source(abort, (end, frame) => {
    sent += JSON.stringify(frame)
    cb(end, frame)
  }))
  clock.run(1_000)
  ours.source(true, () => {})
  return sent.includes(secret)
}

/** The kinds of a name's stored changes. */
function kindsAt(store: Store, name = 'password'): string[] {
  return [...replicaOf(store).log.names].filter(({ text }) => text === name).flatMap((one) => one.cells().map(() => one.kind))
    .sort()
}

for (const [replaced, replace] of Object.entries(replacements)) {
  test(`does not send a value to new peers when another host has ${replaced} it`, (t) => {
    const { clock, alpha, beta } = written()
    replace(beta)
    const { value } = beta.register('password')
    clock.run(1_000)
    t.deepEqual([alpha, beta].map((store) => sendsSecret(clock, store)), [false, false])
    t.deepEqual([alpha.register('password').value, kindsAt(alpha)], [value, ['register']])
    t.end()
  })

  test(`does not send a value to new peers when its own author has ${replaced} it`, (t) => {
    const { clock, alpha, beta } = written()
    replace(alpha)
    t.deepEqual([alpha, beta].map((store) => sendsSecret(clock, store)), [false, false])
    t.deepEqual(kindsAt(beta), ['register'], 'which needs no marker')
    t.end()
  })

  test(`does not send a value to new peers when the host that has ${replaced} it closes at once`, (t) => {
    const { clock, alpha, beta } = written()
    replace(beta)
    void beta.close()
    t.notOk(sendsSecret(clock, alpha))
    t.end()
  })
}

test('does not send a value to a peer that connects in the turn of the overwrite', (t) => {
  const { clock, beta } = written()
  beta.register('password').write('another')
  t.notOk(sendsSecret(clock, beta, 0))
  t.end()
})

for (const [when, apartMs] of [['a moment apart', 10], ['in the same millisecond', 0]] as const) {
  test(`erases the value that loses when two hosts write ${when}`, (t) => {
    const clock = new Clock()
    const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
    alpha.register('password').write(secret)
    clock.run(apartMs)
    beta.register('password').write('another')
    alpha.on('change', ({ kind }) => t.equal(kind, 'register'))
    link(alpha, beta)
    clock.run(2_000)
    t.deepEqual([alpha, beta].map((store) => sendsSecret(clock, store)), [false, false])
    t.equal(alpha.register('password').value, 'another')
    t.end()
  })
}

test('sends each value once when two hosts of a mesh write a register in turns', slow, (t) => {
  const clock = new Clock()
  const stores = storesAt(clock, ...Array.from({ length: 6 }, (_, i) => `host${i}`))
  let sent = ''
  const tap = (stream: Duplex<Frame, unknown>): Source<Frame> => (abort, cb) =>
    stream.source(abort, (end, frame) => {
      sent += JSON.stringify(frame)
      clock.after(5, () => cb(end, frame))
    })
  for (const [i, one] of stores.entries()) {
    for (const [ours, theirs] of stores.slice(i + 1).map((other) => [one.createStream(), other.createStream()] as const)) {
      ours.sink(tap(theirs))
      theirs.sink(tap(ours))
    }
  }
  const writeInTurns = (count: number): void => {
    for (let i = 0; i < count; i += 1) {
      stores[i % 2]?.register('price').write(`value ${i}`)
      clock.run(200)
    }
  }
  writeInTurns(100)
  sent = ''
  writeInTurns(600)
  const copiesOf = (pattern: RegExp): number => (sent.match(pattern)?.length ?? 0) / (stores.length - 1)
  t.ok(copiesOf(/"value \d+"/g) < 1.1 * 600, `${copiesOf(/"value \d+"/g)} copies of 600 values`)
  t.deepEqual(stores.map((store) => kindsAt(store, 'price').join()), stores.map(() => 'register'))
  t.end()
})

test('tells listeners of no deletion, and of no second change, when a register is overwritten', (t) => {
  const { clock, alpha, beta } = written()
  const heard: string[] = []
  for (const store of [alpha, beta]) {
    store.on('change', ({ kind }) => heard.push(kind))
    store.register('password').on('change', () => heard.push('value'))
  }
  beta.register('password').write('another')
  clock.run(5_000)
  t.deepEqual(heard.splice(0).sort(), ['register', 'register', 'value', 'value'])
  alpha.delete({ kind: 'register', name: 'password' })
  clock.run(5_000)
  t.equal(heard.filter((kind) => kind === '-register').length, 2, 'but of a deletion')
  t.end()
})

test('tells listeners of a deletion when its marker arrives before its clear', (t) => {
  const clock = new Clock()
  const store = storeAt(clock, 'beta')
  const heard: string[] = []
  store.on('change', ({ kind }) => heard.push(kind))
  const peer = new FakePeer(store.createStream()).hello('alpha').say({ a: {}, u: 0 })
  peer.say({ s: [1, 'gamma~1'], k: 'register', q: [1], n: ['password'], c: [[7, secret]] })
  peer.say({ s: 1, k: '-register', q: [3], n: ['password'], c: [[7]] })
  clock.run(100)
  t.deepEqual(heard, ['register', '-register'])
  t.end()
})

test('erases an overwritten value although its successor may no longer write the register', (t) => {
  const clock = new Clock()
  const isItsTurn = (): boolean => server.register('password').value === secret
  const server = storeAt(clock, 'server', { authorize: () => ({ relay: false, delete: false, write: isItsTurn }) })
  const page = storeAt(clock, 'page')
  const refused: string[] = []
  server.on('refused', ({ code }) => refused.push(code))
  server.register('password').write(secret)
  link(server, page)
  clock.run(1_000)
  page.register('password').write('another')
  clock.run(2_000)
  t.deepEqual([sendsSecret(clock, server), refused], [false, []])
  page.delete({ kind: 'register', name: 'password' })
  clock.run(2_000)
  t.equal(server.register('password').value, 'another', 'but it may do nothing else')
  t.end()
})

/** A server that lets a page write only while `turn.isOpen`, and the codes of its refusals. */
function inTurns(clock: Clock): { server: Store; page: Store; turn: { isOpen: boolean }; refused: string[] } {
  const [turn, refused] = [{ isOpen: true }, [] as string[]]
  const server = storeAt(clock, 'a-server', { authorize: () => ({ relay: false, write: () => turn.isOpen }) })
  server.on('refused', ({ code }) => refused.push(code))
  server.register('password').write(secret)
  return { server, page: storeAt(clock, 'page'), turn, refused }
}

test('accepts the marker of a write that has won a tie, although its page may no longer write', (t) => {
  const clock = new Clock()
  const { server, page, turn, refused } = inTurns(clock)
  page.register('password').write('another')
  link(server, page)
  clock.run(500)
  turn.isOpen = false
  clock.run(2_000)
  t.deepEqual([sendsSecret(clock, server), refused], [false, []])
  t.end()
})

for (const [when, awayMs] of [['soon', 2_000], ['hours', 7_200_000]] as const) {
  test(`refuses nothing when a page returns ${when} after its turn, and its write has been erased`, (t) => {
    const clock = new Clock()
    const { server, page, turn, refused } = inTurns(clock)
    page.expect(server.host)
    const cut = link(server, page)
    clock.run(1_000)
    page.register('password').write('another')
    clock.run(500)
    cut()
    turn.isOpen = false
    server.register('password').write('a third')
    clock.run(awayMs)
    link(server, page)
    clock.run(2_000)
    t.deepEqual([page.register('password').value, page.coherent, refused], ['a third', true, []])
    page.register('password').extend(clock.date() + 1_000)
    clock.run(2_000)
    t.deepEqual([server.register('password').value, refused[0]], ['a third', 'right'], 'but an expiry')
    t.end()
  })
}

for (const [when, apartMs] of [['a moment later', 10], ['in the same millisecond', 0]] as const) {
  test(`refuses nothing when a page that may not relay returns with a value that was overwritten ${when}`, (t) => {
    const clock = new Clock()
    const { server, page, refused } = inTurns(clock)
    const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
    page.expect(server.host)
    alpha.register('title').write('lost')
    clock.run(apartMs)
    beta.register('title').write('won')
    const cuts = [link(server, page), link(server, alpha)]
    clock.run(1_000)
    for (const cut of cuts) cut()
    link(server, beta)
    clock.run(7_200_000)
    link(server, page)
    clock.run(2_000)
    t.deepEqual([page.register('title').value, page.coherent, refused], ['won', true, []])
    t.end()
  })
}

test('keeps a later write when a host whose clock was far ahead has been offline since it got that write', (t) => {
  const clock = new Clock()
  let aheadMs = 7 * 86_400_000
  const [alpha, beta] = [storeAt(clock, 'alpha'), storeAt(clock, 'beta', { now: () => clock.date() + aheadMs })]
  beta.register('password').write('earlier')
  clock.run(1_000)
  alpha.register('password').write('later')
  const cut = link(alpha, beta)
  clock.run(5_000)
  cut()
  clock.run(120_000)
  aheadMs = 0
  link(alpha, beta)
  clock.run(120_000)
  t.deepEqual([alpha, beta].map((store) => store.register('password').value), ['later', 'later'])
  t.end()
})

test('keeps a row in its list when another host overwrites its register', (t) => {
  const { clock, alpha, beta } = written()
  const todos = records<{ title: string }>(alpha, 'todo/')
  const id = todos.insert({ title: 'Rope' })
  clock.run(1_000)
  beta.register(`todo/${id}`).write({ title: 'Tent' })
  clock.run(120_000)
  t.deepEqual(todos.value.map(({ title }) => title), ['Tent'])
  t.end()
})

test("deletes a row's edit that has won against another of the same millisecond", (t) => {
  const { clock, alpha, beta } = written()
  const listOf = (store: Store) => records<{ note: string }>(store, 'todo/')
  const id = listOf(alpha).insert({ note: '' })
  clock.run(1_000)
  listOf(alpha).update(id, { note: 'lost' })
  listOf(beta).update(id, { note: secret })
  clock.run(5_000)
  alpha.register('password').clear()
  t.equal(listOf(alpha).get(id)?.note, secret)
  listOf(alpha).delete(id)
  t.notOk(sendsSecret(clock, beta))
  t.end()
})

test('erases an overwritten value that expires, and leaves nothing when the register has expired', (t) => {
  const { clock, alpha, beta } = written(60_000)
  beta.register('password').write('another')
  clock.run(1_000)
  t.notOk(sendsSecret(clock, alpha))
  clock.run(40 * 60_000)
  t.deepEqual([alpha, beta].map((store) => kindsAt(store)), [[], []])
  t.end()
})

test('sends an element that was removed from a set until the set is deleted', (t) => {
  const clock = new Clock()
  const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
  link(alpha, beta)
  for (const element of [secret, 'another']) alpha.set('passwords').add(element)
  clock.run(1_000)
  beta.set('passwords').delete(secret)
  t.ok(sendsSecret(clock, beta))
  beta.delete({ kind: 'set', name: 'passwords' })
  t.notOk(sendsSecret(clock, beta))
  t.end()
})
