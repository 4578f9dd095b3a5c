/**
 * Tests which addresses `Dial` tries: advertised ones, its own, and service names with several
 * hosts.
 */
import test from 'tape'
import { limits } from '../../../lib/base/limits.js'
import type { DialAttempt } from '../../../addons/dial/target.js'
import { Record } from './record.js'

test('dials a kept host at its advertised address when its inbound link ends', (t) => {
  const a = new Record('a')
  const link = a.accept()
  a.meet(link, 'b', 0)
  a.dial.hear(link, { choice: 0, keeps: true, uris: ['m:b'] }, 0)
  a.dial.keep('b', true, 1)
  a.done()
  a.end(link, 2)
  t.deepEqual(a.done(), ['back off from b: 200 ms, 1'])
  a.dial.tick(202)
  t.deepEqual(a.done(), ['dial m:b'])
  t.end()
})

test('dials only advertised addresses with a scheme that the user gave, so that TLS stays TLS', (t) => {
  const a = new Record('a')
  a.dial.connect(['tls:b'], 0)
  const link = a.dialled()
  a.meet(link, 'b', 0)
  a.dial.hear(link, { choice: 0, keeps: false, uris: ['tcp:b', 'tls:elsewhere'] }, 0)
  t.deepEqual(a.dial.addresses('b'), ['tls:b', 'tls:elsewhere'])
  a.dial.keep('b', true, 1)
  t.deepEqual(a.dial.addresses('b'), ['tls:b', 'tls:elsewhere'], 'also if it is kept by its name as well')
  t.end()
})

/** Lets the last dial reach the node itself. */
function mirror(record: Record, now: number, resolved: string | null = null): void {
  record.end(record.dialled(resolved), now, { mirrored: true, error: new Error('self') })
}

test('dials an address again that leads to the node itself, and stops expecting it after four times', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  for (let now = 1_000; now <= 4_000; now += 1_000) {
    mirror(a, now)
    a.dial.tick(now + 500)
  }
  t.deepEqual(a.done(), [
    'expect m:service',
    'dial m:service',
    'back off from m:service: 200 ms, 1',
    'dial m:service',
    'back off from m:service: 200 ms, 2',
    'dial m:service',
    'back off from m:service: 200 ms, 3',
    'dial m:service',
    'forget m:service',
    'back off from m:service: 200 ms, 4',
    'dial m:service'
  ])
  a.meet(a.dialled(), 'b', 5_000)
  t.deepEqual(a.done(), ['expect b', 'forget m:service', 'say 5: 1 kept'], 'until a host answers there')
  t.end()
})

/** Lets ten minutes pass in which `uri` resolves only to `resolved`, and that leads to the node. Counts its connections and reports. */
function beAlone(a: Record, from: number, resolved: string): { connections: number; reports: number } {
  let connections = 0
  for (let now = from; now < from + 600_000; now = a.dial.deadlineAt) {
    a.dial.tick(now)
    if (!a.dial.isDialling) continue
    if (a.resolvedToTry([resolved]).length === 0) a.skip(now)
    else {
      mirror(a, now, resolved)
      connections += 1
    }
  }
  return { connections, reports: a.done().filter((act) => act.startsWith('back off')).length }
}

function listenerOf(uri: string): Record {
  const a = new Record('a')
  a.dial.input({ type: 'listening', uris: ['m:a'] })
  a.dial.connect([uri], 0)
  return a
}

test('stops dialling its own address, and dials it again when it no longer listens there', (t) => {
  const a = listenerOf('m:a')
  t.deepEqual([beAlone(a, 0, 'm:a'), a.calls.length], [{ connections: 8, reports: 4 }, 8])
  a.dial.input({ type: 'listening', uris: ['m:moved'] })
  a.dial.tick(600_000 + limits.backoffMsMax)
  t.deepEqual(a.done(), ['dial m:a'])
  t.end()
})

test('gives the other address of a host its last dial at a close, when the first has led to the node itself', (t) => {
  for (const lastUri of ['m:a', 'm:b']) {
    const a = new Record('a')
    a.dial.input({ type: 'listening', uris: ['m:a'] })
    a.dial.connect(['m:a', 'm:b'], 0)
    const endDial = (now: number): void => {
      const attempt = a.calls.at(-1) as DialAttempt
      if (attempt.uri === 'm:a') mirror(a, now, 'm:a')
      else a.dial.failed(attempt, null, now)
    }
    let now = 0
    for (let isOver = false; !isOver;) {
      const isDialled = a.dial.isDialling
      if (isDialled) endDial(now)
      isOver = now > 600_000 && isDialled === (lastUri === 'm:b')
      if (!isOver) a.dial.tick(now = a.dial.deadlineAt)
    }
    a.done()
    a.dial.input({ type: 'close', owed: ['m:a'] }, now)
    while (a.dial.isDialling) endDial(now)
    t.ok(a.done().includes('dial m:b'), `after the turn of ${lastUri}`)
  }
  t.end()
})

test('only resolves a name that lists nothing but its own address, and finds a host that is added', (t) => {
  const a = listenerOf('m:service')
  t.deepEqual(beAlone(a, 0, 'm:a'), { connections: 8, reports: 4 })
  a.dial.tick(600_000 + limits.backoffMsMax)
  t.deepEqual(a.resolvedToTry(['m:a', 'm:b']), ['m:b'])
  a.meet(a.dialled('m:b'), 'b', 630_000)
  t.deepEqual(a.dial.hosts(), ['b'])
  t.end()
})

test('keeps dialling a load balancer that has led only to the node itself, without further reports', (t) => {
  const a = listenerOf('m:balancer')
  t.equal(beAlone(a, 0, 'm:balancer').reports, 4)
  a.dial.tick(600_000 + limits.backoffMsMax)
  t.deepEqual(a.resolvedToTry(['m:balancer']), ['m:balancer'])
  a.meet(a.dialled('m:balancer'), 'b', 630_000)
  t.deepEqual(a.dial.hosts(), ['b'])
  t.end()
})

test('skips the addresses of a known host that lead to the node itself', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:a', 'm:b'], 0)
  mirror(a, 1)
  a.dial.tick(300)
  a.meet(a.dialled(), 'b', 301)
  a.done()
  for (const link of [2, 3]) {
    a.end(a.links.at(-1) as never, link * 10_000)
    a.dial.tick(link * 10_000 + 1_000)
    a.meet(a.dialled(), 'b', link * 10_000 + 1_001)
  }
  t.deepEqual(a.done().filter((act) => act.startsWith('dial')), ['dial m:b', 'dial m:b'])
  t.end()
})

test('dials a known host at its service name and its advertised address, although the name first led to the node itself', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  mirror(a, 1)
  a.dial.tick(300)
  const link = a.dialled()
  a.meet(link, 'b', 301)
  a.dial.hear(link, { choice: 0, keeps: true, uris: ['m:b'] }, 301)
  a.done()
  a.end(link, 1_000)
  for (let now = 2_000; now < 4_000; now += 1_000) {
    a.dial.tick(now)
    a.dial.failed(a.calls.at(-1) as never, null, now)
  }
  t.deepEqual(a.done().filter((act) => act.startsWith('dial')).sort(), ['dial m:b', 'dial m:service'])
  t.end()
})

test('finds each host behind a service name once, and skips the node itself', (t) => {
  const a = new Record('a')
  const resolvedUris = ['m:1', 'm:2', 'm:3', 'm:4']
  a.dial.connect(['m:service'], 0)
  t.deepEqual(a.resolvedToTry(resolvedUris), resolvedUris)
  mirror(a, 1, 'm:1')
  a.dial.tick(300)
  t.deepEqual(a.resolvedToTry(resolvedUris), ['m:2', 'm:3', 'm:4'])
  const first = a.dialled('m:3')
  a.meet(first, 'c', 301)
  a.dial.tick(1_301)
  t.deepEqual(a.resolvedToTry(resolvedUris), ['m:2', 'm:4'])
  a.meet(a.dialled('m:2'), 'b', 1_302)
  t.deepEqual(a.resolvedToTry(resolvedUris), ['m:4'], 'the next at once')
  a.meet(a.dialled('m:4'), 'c', 1_303)
  t.deepEqual([a.resolvedToTry(resolvedUris), a.dial.hosts()], [[], ['c', 'b']], 'a host may have two addresses')
  a.dial.answered(first, 1_304)
  a.done()
  a.skip(1_304)
  t.deepEqual([a.done(), a.dial.deadlineAt], [[], 1_304 + limits.backoffMsMax], 'and again later, as more may come')
  t.end()
})

test('stops keeping a host when its service name leads only to others, and finds it when it is back', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  const first = a.dialled('m:1')
  a.meet(first, 'b', 0)
  a.dial.hear(first, { choice: 0, keeps: true, uris: [] }, 0)
  a.dial.tick(1_000)
  a.meet(a.dialled('m:2'), 'c', 1_000)
  t.deepEqual(a.resolvedToTry(['m:1', 'm:2']), [])
  a.skip(1_000)
  a.end(first, 20_000)
  a.dial.tick(20_300)
  t.deepEqual(a.resolvedToTry(['m:2']), [])
  a.done()
  a.skip(20_301)
  t.deepEqual(a.done(), ['forget b', 'disconnect b'])
  a.dial.tick(60_000)
  t.deepEqual(a.resolvedToTry(['m:1', 'm:2']), ['m:1'])
  a.meet(a.dialled('m:1'), 'b', 60_001)
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [true, true])
  a.dial.disconnect('b', 70_000)
  a.dial.tick(200_000)
  t.deepEqual([a.dial.keeps('b'), a.dial.deadlineAt], [false, Infinity], 'a disconnected host is not looked for')
  t.end()
})

test('looks for more hosts at an address where several have answered', (t) => {
  const a = new Record('a')
  a.dial.input({ type: 'listening', uris: ['m:a'] })
  a.dial.connect(['m:balancer'], 0)
  mirror(a, 1, 'm:balancer')
  a.dial.tick(300)
  t.deepEqual(a.resolvedToTry(['m:balancer']), ['m:balancer'])
  a.meet(a.dialled('m:balancer'), 'b', 301)
  a.dial.tick(1_301)
  t.deepEqual(a.resolvedToTry(['m:balancer']), ['m:balancer'])
  a.meet(a.dialled('m:balancer'), 'c', 1_302)
  t.deepEqual(a.dial.hosts(), ['b', 'c'])
  let dials = 0
  for (let now = 1_303; now < 300_000 && dials < 100; now = a.dial.deadlineAt) {
    a.dial.tick(now)
    const again = a.dialled('m:balancer')
    a.meet(again, 'b', now)
    a.end(again, now)
    dials += 1
  }
  t.ok(dials > 5 && dials < 25, `without new hosts, the dials slow down: ${dials} dials in five minutes`)
  a.dial.tick(400_000)
  a.meet(a.dialled('m:balancer'), 'd', 400_000)
  t.deepEqual(a.dial.hosts(), ['b', 'c', 'd'])
  t.end()
})

test('looks for hosts at a shared address soon when a link falls silent', (t) => {
  const a = new Record('a')
  a.dial.input({ type: 'listening', uris: ['m:a'] })
  a.dial.connect(['m:balancer'], 0)
  mirror(a, 1, 'm:balancer')
  a.dial.tick(300)
  const first = a.dialled('m:balancer')
  a.meet(first, 'b', 301)
  a.dial.hear(first, { choice: 0, keeps: true, uris: ['m:b'] }, 301)
  a.dial.tick(1_301)
  a.meet(a.dialled('m:balancer'), 'c', 1_302)
  const seeker = a.dial['scheduler'].targets.seeker('m:balancer')
  if (seeker === undefined) return t.fail('others are looked for')
  const now = 60_000
  seeker.dialAt = now + 20_000
  a.dial.silence(first, true, now)
  t.equal(seeker.dialAt, now + 1_000)
  t.end()
})

test('looks for more hosts when another host answers at its own port', (t) => {
  const a = new Record('a')
  a.dial.input({ type: 'listening', uris: ['m:port'] })
  a.dial.connect(['m:port'], 0)
  a.resolvedToTry(['m:port'])
  a.meet(a.dialled('m:port'), 'b', 0)
  a.dial.tick(1_000)
  t.deepEqual(a.resolvedToTry(['m:port']), ['m:port'])
  a.meet(a.dialled('m:port'), 'c', 1_000)
  t.deepEqual(a.dial.hosts(), ['b', 'c'])
  t.end()
})

test('dials the only address of a name three more times, to detect a load balancer', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:service'], 0)
  a.resolvedToTry(['m:1'])
  a.meet(a.dialled('m:1'), 'b', 0)
  let looks = 0
  let now = a.dial.deadlineAt
  for (a.dial.tick(now); a.resolvedToTry(['m:1']).length > 0; a.dial.tick(now)) {
    const again = a.dialled('m:1')
    a.meet(again, 'b', now)
    a.end(again, now)
    looks += 1
    now = a.dial.deadlineAt
  }
  a.skip(now)
  t.deepEqual([looks, a.dial.hosts(), a.dial.deadlineAt], [3, ['b'], now + limits.backoffMsMax], 'and then only looked up')
  t.end()
})

test('dials missing hosts soon when a listening host dials in', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:late'], 0)
  for (let now = 0; now < 60_000; now = a.dial.deadlineAt) {
    a.dial.tick(now)
    const call = a.calls.at(-1)
    if (call !== undefined) a.dial.failed(call, null, now)
  }
  const now = 60_000
  t.ok(a.dial.deadlineAt > now + 5_000, 'it would wait long')
  const link = a.accept(null, now)
  a.meet(link, 'late', now)
  a.dial.hear(link, { choice: 0, keeps: true, uris: [] }, now)
  t.ok(a.dial.deadlineAt > now + 5_000, 'a host that does not listen cannot be the missing one')
  const other = a.accept(null, now)
  a.meet(other, 'other', now)
  a.dial.hear(other, { choice: 0, keeps: true, uris: ['m:elsewhere'] }, now)
  t.ok(a.dial.deadlineAt <= now + limits.backoffMsMin, 'an advertised address proves nothing, so all are dialled')
  t.end()
})

test('dials every address in turn, however many do not answer', (t) => {
  const a = new Record('a', {}, () => 0)
  const dead = 100
  for (let i = 0; i < dead; i += 1) a.dial.connect([`m:dead ${i}`], 0)
  a.dial.connect(['m:last'], 0)
  let now = 0
  for (; now < 100_000 && !a.calls.some(({ uri }) => uri === 'm:last'); now = a.dial.deadlineAt) a.dial.tick(now)
  t.ok(now <= Math.ceil((dead + 1) / limits.dialsMax) * limits.dialMs, `after ${now} ms`)
  t.end()
})

test('moves an address to the host that now answers there', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:x'], 0)
  const first = a.dialled()
  a.meet(first, 'b', 0)
  a.dial.hear(first, { choice: 0, keeps: false, uris: [] }, 0)
  a.end(first, 1)
  a.dial.tick(1_000)
  a.done()
  a.meet(a.dialled(), 'c', 1_001)
  t.deepEqual(a.done(), ['expect c', 'forget b', 'disconnect b', 'say 2: 2 kept'])
  t.deepEqual([a.dial.keeps('b'), a.dial.keeps('c')], [false, true])
  t.end()
})

test('merges two addresses that lead to one host', (t) => {
  const a = new Record('a')
  a.dial.connect(['m:1'], 0)
  const first = a.dialled()
  a.dial.connect(['m:2'], 0)
  const second = a.dialled()
  a.meet(first, 'b', 1)
  a.meet(second, 'b', 1)
  t.deepEqual([a.dial.addresses('b'), a.dial.hosts()], [['m:1', 'm:2'], ['b']])
  t.end()
})
