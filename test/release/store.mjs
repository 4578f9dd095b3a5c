// Every option, method and event of the store, as docs/store.md and docs/kinds.md of the released version list them.
import pull from 'pull-stream'
import { bigint, createStore, GossipError, integer, isGossipError, limits, link } from 'pull-gossip'
import { VirtualClock } from 'pull-gossip/sim'

const codeOf = (write) => {
  try {
    return ['no error', write()]
  } catch (error) {
    return [error instanceof GossipError, isGossipError(error), error.code, error.message]
  }
}
const typesOf = (view) =>
  Object.fromEntries(Object.entries(view).map(([key, value]) => [key, value === null ? 'null' : typeof value]))
const evens = {
  name: 'evens',
  zero: 0,
  add: (a, b) => a + b,
  subtract: (a, b) => a - b,
  compare: (a, b) => a - b,
  encode: (n) => n / 2,
  decode: (json) => (Number.isSafeInteger(json) ? json * 2 : undefined)
}

let now = Date.parse('2030-01-01T12:00:00Z')
const clock = { now: () => now }
const debugged = []
const told = []
const alpha = createStore({
  host: 'alpha',
  expect: ['beta'],
  net: 'net',
  key: 'a key of sixteen bytes or more',
  authorize: () => true,
  pingMs: 200,
  expireDefault: 3_600_000,
  numbers: [evens],
  audit: true,
  debug: (...args) => debugged.push(args.length),
  limits: { cellsMax: 1_000 },
  random: () => 0.5,
  ...clock
})
const beta = createStore({
  host: 'beta',
  net: 'net',
  key: ['a key of sixteen bytes or more', 'another key of sixteen bytes'],
  numbers: [evens],
  limits: { pingMs: 200 },
  ...clock
})
for (const event of [
  'change',
  'expire',
  'connect',
  'sync',
  'disconnect',
  'coherent',
  'incoherent',
  'refused',
  'differs',
  'impostor',
  'error'
]) {
  alpha.on(event, function(...args) {
    told.push([event, this === alpha, args.length])
  })
}
say('doubts before', alpha.doubts().map(({ host, why, since }) => [host, why, typeof since]))
say('coherent before', alpha.coherent)

const calls = alpha.counter('calls')
say('increment', [calls.increment(), calls.increment(5), calls.decrement(), calls.decrement(2), calls.value, calls.read()])
say('bigint', [alpha.counter('calls', bigint).increment(2n ** 70n).value, alpha.counter('calls', bigint).value])
say('own numbers', [alpha.counter('pairs', evens).increment(4), alpha.counter('pairs', evens).value])
say('integer', [integer.name, alpha.counter('calls', integer).value])
const level = alpha.register('level', { check: (value) => typeof value === 'string' })
say('register', [level.write('low'), level.value, level.read(), level.clear(), level.value === undefined, level.write('high')])
const tags = alpha.set('tags')
say('set', [
  tags.add('red'),
  tags.add('red'),
  tags.add('blue'),
  tags.delete('blue'),
  tags.delete('blue'),
  tags.has('red'),
  tags.size,
  tags.values(),
  tags.read()
])
tags.clear()
say('cleared', [tags.size, tags.add('green')])
say('expire', [typeof calls.expire, calls.extend(now + 7_200_000) === undefined || true, calls.expire - now])
say('names', [alpha.names(), alpha.names('le')])
say('for ever', [alpha.counter('ever', { expire: 'never' }).increment().value, String(alpha.counter('ever').expire)])

const cut = link(alpha, beta)
const { value, confirmed } = await calls.read({ peers: 1, timeoutMs: 10_000 })
say('read of peers', [value, confirmed])
say('settled', [
  await alpha.settled(),
  await alpha.settled({ peers: 1, timeoutMs: 10_000 }),
  await alpha.settled({ peers: 'all' })
])
say('values there', [
  beta.counter('calls').value,
  beta.counter('calls', bigint).value,
  beta.counter('pairs', evens).value,
  beta.register('level').value,
  beta.set('tags').values()
])
say('prove', (await alpha.prove('calls', { timeoutMs: 10_000 })).map(({ host, equal, at }) => [host, equal, typeof at]))
say('peers', alpha.peers().map(({ rttMs, ...view }) => typesOf(view)))
say('statistics', typesOf(alpha.statistics()))
say(
  'explain',
  alpha.explain('level').map((
    { kind, name, phase, cells, refused }
  ) => [kind, name, phase, cells.map((cell) => [typesOf(cell), cell.heldBy, cell.lackedBy]), refused])
)
const held = await new Promise((resolve) =>
  pull(alpha.changes({ old: true, live: false }), pull.collect((_, all) => resolve(all)))
)
// The part of an expiring count tells when its use began.
say('changes', held.map(({ host, kind, name, part }) => [host, kind, name, part?.replace(/^@\d+\.\d+$/, '') ?? null]))
const live = []
pull(alpha.changes({ old: false, live: true }), pull.drain(({ name }) => live.push(name)))
beta.counter('later').increment()
await until(() => live.length > 0)
say('live changes', live)
await beta.settled()

cut()
await until(() => !alpha.coherent)
say('cut', [alpha.coherent, alpha.doubts().map(({ host, why }) => [host, why])])
alpha.forget('beta')
say('forgotten', alpha.coherent)
alpha.expect('beta')
say('expected', alpha.coherent)
alpha.rekey('a key of sixteen bytes or more')
alpha.reauthorize()
now += 3 * 3_600_000
say('ended', [calls.value, alpha.names().map(({ name }) => name)])
say('events', [...new Set(told.map((one) => JSON.stringify(one)))].sort())
say('debugged', debugged.length > 0)
alpha.off('change', () => {})

say('ERR_EXPIRED', codeOf(() => calls.increment(1, { expire: now - 1 }))[2])
say('ERR_RANGE', codeOf(() => alpha.counter('big').increment(2 ** 53)).slice(0, 3))
say('ERR_OPTION', codeOf(() => createStore({ host: 'a', hots: 1 })).slice(0, 3))
say('ERR_HOST', codeOf(() => createStore({ host: 'a~b' })).slice(0, 3))
await alpha.close({ leave: true })
await beta.close()
say('ERR_CLOSED', codeOf(() => alpha.counter('ever').increment()).slice(0, 3))
say('read when closed', alpha.counter('ever').value)

// In virtual time: one-way streams with labels, a name that ends, a sum that another host has otherwise.
const time = new VirtualClock()
const [meter, display] = ['meter', 'display'].map((host) => createStore({ host, time, now: time.date, expireDefault: 1_000 }))
const ends = []
const happened = []
const out = meter.createStream({
  id: 'cable',
  host: 'display',
  expected: false,
  receive: false,
  delayMs: 500,
  onEnd: (error) => ends.push(error)
})
const into = display.createStream({ host: 'meter', send: false })
say('a stream by its label', [typeof display.createStream('label').source, typeof display.createStream('label').sink])
out.sink(into.source)
into.sink(out.source)
display.on('expire', (name) => happened.push(name))
display.counter('glances').increment()
meter.counter('pulses').increment(7)
time.run(400)
say('delayed', display.counter('pulses').value)
time.run(200)
say('one-way', [display.counter('pulses').value, meter.counter('glances').value, meter.peers().map(({ id }) => id)])
time.run(1_000)
say('expired', happened)
const closed = meter.close()
time.run(2_000)
await closed
say('onEnd', ends)
say('limits', typesOf(limits))
