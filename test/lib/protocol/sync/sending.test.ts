/**
 * Tests which changes a session sends and when: shared frames, slow links, delays and pings.
 */
import test from 'tape'
import { JournalBarrier } from '../../../../lib/protocol/sync/journal-barrier.js'
import { Batch } from '../../../../lib/protocol/sync/backlog/batch.js'
import type { AckSender } from '../../../../lib/protocol/sync/vectors/ack-sender.js'
import { Backlog } from '../../../../lib/protocol/sync/backlog/backlog.js'
import type { Session } from '../../../../lib/protocol/sync/session.js'
import type { Author } from '../../../../lib/protocol/log/author.js'
import { Log } from '../../../../lib/protocol/log/log.js'
import { Clock } from '../../../support/clock.js'
import { join, storesAt } from '../../../support/stores.js'
import { counter } from '../../../sim/host.js'
import { countChanges, type Link } from '../../../sim/link.js'
import { hello, made, nothing, together, World } from '../../../sim/world.js'

test('shares one frame between sessions at the same position, except the one that delivered a change', (t) => {
  const world = new World()
  const hub = world.host('hub')
  const peers = ['a', 'b', 'c'].map((name) => world.host(name))
  const links = peers.map((peer) => world.link(hub, peer))
  world.run(200)
  peers[1]?.increment('from b')
  hub.increment('own')
  world.run(200)
  const frames = (): unknown[] => links.map(({ left }) => {
    for (;;) {
      const frame = left.pull(world.now)
      if (frame === null || Array.isArray(frame)) return frame
    }
  })
  hub.increment('own')
  const [first, second, third] = frames()
  t.ok(Array.isArray(first) && first === second && second === third, 'an own write')
  hub.increment('own')
  links[1]?.left.receive(made([1, 'b~1'], [2], ['x']), world.now)
  const [toA, toB, toC] = frames() as object[][]
  t.ok(toA === toC && toA !== toB)
  t.deepEqual([countChanges(toA as Record<string, unknown>[]), countChanges(toB as Record<string, unknown>[])], [2, 1])
  t.end()
})

test('pauses all sessions equally after a large frame, so that they share the next one', (t) => {
  const world = new World()
  const hub = world.host('hub')
  const links = ['a', 'b', 'c'].map((name) => world.link(hub, world.host(name)))
  world.run(200)
  links.forEach((link) => {
    link.free = false
  })
  const frames = (): unknown[] => links.map(({ left }) => {
    for (;;) {
      const frame = left.pull(world.now)
      if (frame === null || Array.isArray(frame)) return frame
    }
  })
  const isShared = ([first, ...others]: unknown[]): boolean => Array.isArray(first) && others.every((frame) => frame === first)
  // From then on all know who writes: a frame that says it is nobody else's.
  hub.increment('known')
  frames()
  for (let i = 0; i < 257; i += 1) hub.increment(`n${i}`)
  t.ok(isShared(frames()))
  hub.increment('n0')
  t.deepEqual(frames(), [null, null, null], 'nobody is sent the next at once')
  world.run(hub.replica.limits.restMs)
  t.ok(isShared(frames()), 'and then it is built once')
  t.end()
})

test('pauses longer, up to eight times, the more often each cell was written since the last frame', (t) => {
  const world = new World()
  const hub = world.host('hub')
  const link = world.link(hub, world.host('a'))
  world.run(200)
  link.free = false
  const nextChanges = (): unknown => {
    for (;;) {
      const frame = link.left.pull(world.now)
      if (frame === null || Array.isArray(frame)) return frame
    }
  }
  const restAfter = (times: number): number => {
    for (let i = 0; i < 300 * times; i += 1) hub.increment(`n${i % 300}`)
    t.ok(nextChanges() !== null)
    hub.increment('n0')
    const startedAt = world.now
    while (nextChanges() === null) world.run(1)
    return world.now - startedAt
  }
  const { restMs } = hub.replica.limits
  t.deepEqual([1, 3, 100].map(restAfter), [restMs, 3 * restMs, 8 * restMs])
  t.end()
})

test('does not send a shared frame to the peer that delivered its change, even if that is superseded', (t) => {
  const world = new World()
  const hub = world.host('hub')
  const peers = ['a', 'b', 'c'].map((name) => world.host(name))
  const [toA, toB, toC] = peers.map((peer) => world.link(hub, peer).left) as [Session, Session, Session]
  world.run(200)
  peers[1]?.increment('from b')
  world.run(200)
  const seqs = (session: Session): unknown[] => {
    for (;;) {
      const frame = session.pull(world.now) as Record<string, unknown>[] | object | null
      if (frame === null || Array.isArray(frame)) return (frame ?? []).map(({ q }) => q)
    }
  }
  toB.receive(made([1, 'b~1'], [2], ['x']), world.now)
  t.deepEqual(seqs(toA), [[2]], 'a is sent what b brought')
  toC.receive(made([9, 'b~1'], [3], ['x'], [[2, 0]]), world.now)
  t.deepEqual(seqs(toB), [[3]], 'b only what c did')
  t.end()
})

test('does not send a change to a peer that already sent it', (t) => {
  const world = new World()
  const [a, b, c] = [world.host('a'), world.host('b'), world.host('c')]
  const links = [world.link(a, b), world.link(b, c), world.link(c, a)]
  world.run(200)
  links.forEach((link) => {
    link.free = false
  })
  a.increment('x')
  const [ab, bc, ca] = links as [Link, Link, Link]
  const flush = (link: Link, from: Link['left']): void => {
    while (link.pass(from) !== null);
  }
  flush(ab, ab.left)
  flush(ca, ca.right)
  flush(bc, bc.left)
  flush(bc, bc.right)
  const before = [bc.changes(b), bc.changes(c)]
  t.deepEqual(before, [1, 0], 'b told c, who held it and had not told b yet')
  flush(ca, ca.left)
  flush(ab, ab.right)
  t.deepEqual([ca.changes(c), ab.changes(b)], [0, 0], 'nor back to where it came from')
  t.equal(bc.right.counts.duplicates, 1)
  t.end()
})

test('makes a full pass on a slow link, claims `these` without draining, and starves no cell', (t) => {
  const world = new World()
  const [a, b] = [world.host('a', { limits: { batchBytes: 100 } }), world.host('b')]
  const link = world.link(a, b)
  world.run(100)
  link.free = false
  for (let i = 0; i < 20; i += 1) a.increment(`warm ${i}`)
  for (let i = 0; i < 400; i += 1) {
    for (let hot = 0; hot < 10; hot += 1) a.increment(`hot ${hot}`)
    link.pass(link.left)
    world.run(20)
  }
  const these = link.messages(a).filter(({ y }) => y === 'these')
  t.ok(these.length > 2, `${these.length} rounds`)
  t.ok(b.have('a~1') > 500, 'the claims are believed')
  for (let i = 0; i < 20; i += 1) if (b.read(`warm ${i}`) !== 1) t.fail(`warm ${i} starved`)
  t.end()
})

test('does not let vectors starve changes on a link that takes one frame in haveMs', (t) => {
  const world = new World()
  const { a, b, link } = together(world)
  link.free = false
  for (let i = 0; i < 10; i += 1) {
    a.increment('x')
    world.run(a.replica.limits.haveMs)
    link.pass(link.left)
  }
  t.ok(b.read('x') > 0, `${link.changes(a)} changes in ${link.sent.length} frames`)
  t.end()
})

test('claims the snapshot of a full pass only when each cell, or its successor, was sent', (t) => {
  const log = new Log([0, 0])
  const put = (id: string, seq: number): void => {
    const author = log.meet(id) as Author
    const name = log.names.find('counter', 'x') ?? log.names.add('counter', 'x')
    log.put(author, seq, name, '', null, seq, 0, name.find(author, ''))
  }
  const session = {
    number: 1,
    peer: null,
    permit: null,
    replica: {
      log,
      kind: () => counter,
      knowsKind: () => true,
      sessions: { setPass: () => {} },
      clockSetback: { withheld: { withhold: () => false } }
    }
  }
  const feed = new Backlog(session as unknown as Session, {} as AckSender)
  const served: string[] = []
  const fill = (): boolean => {
    const batch = new Batch({ kind: () => counter, limits: { batchBytes: 1, batchMessages: 256 } }, 0)
    const over = feed.fill(batch)
    batch.everyAuthor(({ id }) => served.push(id) > 0)
    return over
  }
  put('a~1', 1)
  put('b~1', 1)
  feed.beginPass()
  fill()
  const [first] = served
  put(first === 'a~1' ? 'b~1' : 'a~1', 2)
  while (!fill());
  t.deepEqual(served.sort(), ['a~1', 'b~1'])
  t.end()
})

test('sends and claims a write after an idle time at once, without a full pass', (t) => {
  const world = new World()
  const { a, link } = together(world)
  a.increment('x')
  world.run(3_000)
  a.increment('x')
  world.run(1_000)
  t.deepEqual(link.messages(a).filter(({ y }) => y === 'these'), [])
  t.end()
})

test('drops a claim that waits for the journal when the peer sends a request meanwhile', (t) => {
  const world = new World({ hosts: { audit: false } })
  const b = world.host('b')
  const journal = {
    isSlow: false,
    failure: null,
    keeps: () => !journal.isSlow,
    has: () => true,
    hasHeld: () => true,
    overwritten: { note() {} },
    wake() {},
    keepTrust() {},
    newBarrier: (): JournalBarrier => new JournalBarrier(journal as never, b.replica.log)
  }
  Object.assign(b.replica, { writer: journal })
  b.increment('x')
  const probe = world.probe(b).say(hello('p'), { a: {}, u: 0, y: true })
  probe.hear()
  world.run(300)
  // The second write leaves a gap, so a claim must follow.
  b.increment('y')
  b.increment('y')
  t.ok(Array.isArray(probe.session.pull(world.now)), 'the change is sent')
  journal.isSlow = true
  t.equal(probe.session.pull(world.now), null, 'the claim waits')
  world.run(100)
  probe.say([{ w: { [b.id]: 0 } }, { t: [5, 0, 0] }])
  t.deepEqual(probe.hear().map(({ t: ping }) => (ping as number[])[1]), [5], 'the peer learns that the question was heard')
  journal.isSlow = false
  t.deepEqual(probe.hear().map(({ n, y }) => n ?? y), [undefined, ['x', 'y'], true], 'the claim comes behind the answer')
  t.end()
})

test('measures the round trip at both ends, whichever pings first', (t) => {
  const world = new World()
  const { a, b, link } = together(world)
  link.cut()
  const slow = world.link(a, b)
  slow.free = false
  for (let i = 0; i < 200; i += 1) {
    const frames = [slow.left.pull(world.now), slow.right.pull(world.now)]
    world.run(40)
    if (frames[0] !== null) slow.right.receive(JSON.parse(JSON.stringify(frames[0])), world.now)
    if (frames[1] !== null) slow.left.receive(JSON.parse(JSON.stringify(frames[1])), world.now)
    world.run(60)
  }
  const asked = world.probe(a).say(hello('c', nothing))
  asked.hear()
  world.run(a.replica.limits.pingMs)
  const [ping] = asked.hear() as { t: number[] }[]
  world.run(70)
  asked.say({ t: [5, ping?.t[0] ?? 0, 30] })
  t.equal(asked.session.heartbeat.rttMs, 40, 'less what the other held it')
  const rtts = [slow.left.heartbeat.rttMs, slow.right.heartbeat.rttMs]
  t.ok(rtts.every((rtt) => rtt !== null && rtt > 0 && rtt <= 200), `${rtts.join(' and ')} ms`)
  t.end()
})

test('measures the round trip at both ends when one always pings first', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b', { limits: { pingMs: 7_000 } })]
  const link = world.link(a, b)
  world.run(60_000)
  t.deepEqual([link.left.heartbeat.rttMs, link.right.heartbeat.rttMs], [0, 0])
  t.end()
})

test('answers a ping at once, unless that ping is itself an answer', (t) => {
  const world = new World()
  const a = world.host('a')
  const probe = world.probe(a).say(hello('b', nothing))
  probe.hear()
  world.run(1_000)
  probe.say({ t: [77, 0, 0] })
  t.deepEqual(probe.hear(), [{ t: [world.now, 77, 0] }])
  world.run(a.replica.limits.pingMs)
  const [ping] = probe.hear() as { t: number[] }[]
  t.deepEqual(ping, { t: [world.now, 77, a.replica.limits.pingMs] })
  probe.say({ t: [78, world.now, 0] })
  t.deepEqual(probe.hear(), [])
  t.end()
})

/** What is to run soon, a turn at a time. */
class Turns extends Clock {
  private queue: (() => void)[] = []

  override soon(run: () => void): void {
    this.queue.push(run)
  }

  step(): void {
    for (const run of this.queue.splice(0)) run()
  }
}

test('forwards a change one host each turn, with the expiry that was set in the turn of its write', (t) => {
  const turns = new Turns()
  const stores = storesAt(turns, 'a', 'b', 'c', 'd')
  const [a, b, c, d] = stores
  for (const [left, right] of [[a, b], [b, c], [c, d]] as const) join(left.createStream(), right.createStream())
  for (let left = 50; left > 0; left -= 1) turns.step()
  const until = turns.date() + 60_000
  a.register('motd').write('hi', { expire: until })
  for (let hop = 0; hop < stores.length; hop += 1) {
    const held = stores.map((store) => store.register('motd')).filter(({ expire }) => expire === until).map(({ value }) => value)
    t.deepEqual(held, Array.from({ length: hop + 1 }, () => 'hi'), `after ${hop} turns ${hop} others hold it`)
    turns.step()
  }
  t.end()
})

test('keeps the ping rate after a stall longer than pingMs', (t) => {
  const world = new World()
  const [a, b] = [world.host('a'), world.host('b')]
  const link = world.link(a, b)
  world.run(1_000)
  link.free = false
  world.run(5_000)
  link.right.receive(link.left.pull(world.now), world.now)
  const answer = link.right.pull(world.now)
  world.run(5_000)
  link.right.receive(link.left.pull(world.now), world.now)
  link.left.receive(answer, world.now)
  link.free = true
  world.run(100)
  const before = link.sent.length
  world.run(60_000)
  const pings = link.sent.length - before
  t.ok(pings <= 26, `${pings} frames in a minute`)
  t.end()
})

test('sends a change once when it is requested while already due', (t) => {
  const world = new World()
  const a = world.host('a')
  for (const ask of [{ w: { 'a~1': 0 } }, { w: {}, n: [['counter', 'x']] }]) {
    const probe = world.probe(a).say(hello('b'), { a: {}, u: 0 })
    probe.hear()
    a.increment('x')
    probe.say(ask)
    world.run(100)
    const steps = probe.hear().flatMap((message) => ('q' in message ? (message['q'] as number[]) : []))
    t.ok(steps.length > 0 && steps.every((step) => step >= 1), `steps of seq: ${steps.join(', ')}`)
    probe.session.end(null)
  }
  t.end()
})

test('answers both when two requests for one author arrive together', (t) => {
  const world = new World()
  const a = world.host('a')
  for (let i = 1; i <= 9; i += 1) a.increment(`n${i}`)
  const probe = world.probe(a).say(hello('b'), { a: {}, u: 0 })
  world.run(100)
  probe.hear()
  // All above 5; and of an author of events, those between 1 and 4.
  probe.say({ w: { [a.id]: 5 } }, { w: { [a.id]: 1 }, d: { [a.id]: [[4, 9]] } })
  world.run(100)
  const names = probe.hear().flatMap(({ n }) => n ?? [])
  t.deepEqual(['n2', 'n3', 'n6', 'n7', 'n8', 'n9'].filter((name) => !names.includes(name)), [])
  t.end()
})
