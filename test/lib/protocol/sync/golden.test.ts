/**
 * Tests the wire format against golden frames, and real sessions against golden transcripts.
 *
 * If a frame fails, the protocol changed. If a transcript fails, a frame is sent at another time.
 * See test/golden/README.md.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import test, { type Test } from 'tape'
import { withoutRequest } from '../../../../lib/protocol/wire/ascii-escape.js'
import pull from 'pull-stream'
import type { Abort } from '../../../../lib/base/pull.js'
import { limits } from '../../../../lib/base/limits.js'
import { digestOf } from '../../../../lib/protocol/sync/vectors/vector-digest.js'
import { Log } from '../../../../lib/protocol/log/log.js'
import { createStore, type Frame, type Source, type Store, type StoreOptions } from '../../../../index.js'
import { lifeOf } from '../../../../lib/host/core/random-ids.js'
import { budget, distinct, slidingWindow } from '../../../../addons/entries/kinds.js'
import { doubleline } from '../../../../lib/protocol/wire/codec.js'
import { parseAll as parse } from '../../../../lib/protocol/wire/parse-optional.js'
import { replicaOf } from '../../../../addons/sim/checks/check.js'
import { Clock } from '../../../support/clock.js'
import { FakePeer, storeAt } from '../../../support/stores.js'
import { big, counter, type Host } from '../../../sim/host.js'
import type { Link } from '../../../sim/link.js'
import { World } from '../../../sim/world.js'
import { codeOf } from '../../../support/thrown.js'
import { flip } from '../../../support/corrupt-cell.js'

/** A frame as it was sent, and by whom. */
type Sent = { from: string; text: string }

type Golden = {
  name: string
  frame: string
  types?: string[]
  error?: string
  refused?: string
  ends?: string
  knows?: string[]
  valid: boolean
}

const folder = new URL('../../../golden/', import.meta.url)
const golden = lines<Golden>('v1.ndjson')

function lines<Line>(file: string): Line[] {
  return readFileSync(new URL(file, folder), 'utf8').trimEnd().split('\n').map((line) => JSON.parse(line) as Line)
}

/** The frames in some text, or the code of the error it ends with. */
function decoded(text: string): unknown[] | string {
  const frames: unknown[] = []
  let ended: Abort = null
  pull(
    pull.values([text]),
    doubleline.parse(),
    pull.drain((frame: unknown) => {
      frames.push(frame)
    }, (end) => {
      ended = end ?? true
    })
  )
  return ended === true ? frames : codeOf(ended)
}

function frameOf(name: string): unknown {
  const found = golden.find((one) => one.name === name)
  if (found === undefined) throw new Error(`there is no golden frame "${name}"`)
  return JSON.parse(found.frame)
}

/** A frame's types, or the code of the error. */
function typesOf({ frame }: Golden): string[] | string {
  const frames = decoded(`${frame}\n\n`)
  if (!Array.isArray(frames)) return frames
  try {
    return frames.flatMap((one) => parse(one, limits)).map(({ type }) => type)
  } catch (error) {
    return codeOf(error)
  }
}

test('parses each valid golden frame as recorded, and refuses each invalid one with its code', (t) => {
  for (const one of golden) t.deepEqual(typesOf(one), one.valid ? one.types : one.error, one.name)
  t.equal(new Set(golden.map(({ name }) => name)).size, golden.length, 'no two share a name')
  t.end()
})

test('accepts each valid golden frame in a session', (t) => {
  for (const { name, frame, types, refused, ends } of golden.filter(({ valid, knows }) => valid && knows === undefined)) {
    const world = new World({ hosts: { kinds: [counter, big] } })
    const parsed = JSON.parse(frame) as { net?: string; nonce?: string }
    const isHello = types?.[0] === 'hello'
    const lock = { keys: [new Uint8Array(16)], nonce: () => '0'.repeat(32) }
    const host = world.host(
      'β',
      isHello ? { ...(parsed.net === undefined ? {} : { net: parsed.net }), ...(parsed.nonce === undefined ? {} : { lock }) } : {}
    )
    const probe = world.probe(host)
    if (!isHello) probe.say(frameOf('hello'), frameOf('change that introduces its author'))
    probe.hear()
    probe.say(parsed)
    const bye = types?.includes('bye') === true
    const over = bye || ends !== undefined
    t.deepEqual([probe.session.state, host.ends], over ? [bye ? 'closed' : 'closing', [ends ?? null]] : ['open', []], name)
    t.deepEqual(host.refused.filter(([, , by]) => by === 'us'), refused === undefined ? [] : [[refused, 1, 'us']])
    probe.hear()
    t.equal(probe.session.state, over ? 'closed' : 'open')
  }
  t.end()
})

test('accepts or refuses the golden frames of registers, sets and events as recorded', (t) => {
  for (const { name, frame, refused, knows = [] } of golden.filter(({ knows }) => knows !== undefined)) {
    const clock = new Clock()
    const store = storeAt(clock, 'β', { stamps: 'near' })
    const codes: string[] = []
    store.on('refused', ({ code }) => codes.push(code))
    const hand = new FakePeer(store.createStream()).say(frameOf('hello')).say(frameOf('change that introduces its author')).say(
      JSON.parse(frame)
    )
    clock.settle()
    t.deepEqual([hand.ended, codes], [null, refused === undefined ? [] : [refused]], name)
    const { n: [named] } = JSON.parse(frame) as { n: [string] }
    const held = store.explain(named).map(({ kind, cells }) => [kind, cells.length])
    t.deepEqual(held, knows.map((kind) => [kind, refused === undefined ? 1 : 0]))
  }
  t.end()
})

test('ends the session on an invalid frame, with its code in the bye', (t) => {
  for (const { name, frame, error = '' } of golden.filter(({ valid }) => !valid)) {
    if (typeof decoded(`${frame}\n\n`) === 'string') continue
    const world = new World()
    const host = world.host('β')
    const probe = world.probe(host).say(frameOf('hello'))
    probe.hear()
    probe.say(JSON.parse(frame))
    t.deepEqual(host.ends, [error], name)
    t.deepEqual(probe.hear(), [{ b: error.slice(4).toLowerCase() }])
  }
  t.end()
})

test('computes the digest of the worked example', (t) => {
  const log = new Log([0, 0])
  t.equal(digestOf(log), '47DEQpj8HBSa+/TImW+5JC', 'of nothing')
  const put = (id: string, seqs: number[]): void => {
    const author = log.meet(id)
    for (const seq of seqs) {
      if (author === null) return t.fail(`${id} is no author`)
      log.put(author, seq, log.names.find('k', `${seq}`) ?? log.names.add('k', `${seq}`), '', null, 1, 0, undefined)
      author.held.note(seq, 32)
    }
  }
  put('β~2', [1, 2, 3, 5, 6, 9])
  put('α~1', [1, 2])
  log.meet('γ~3')?.held.note(4, 32)
  t.equal(digestOf(log), 'YkeAkC4iLHmncJhAyLB8Yt')
  t.end()
})

test('sorts the lines of a digest by bytes, not by UTF-16', (t) => {
  const ids = ['a b~1', 'a~1', 'a~10', '\uff5e~1', '\u{1f600}~1', 'é~1', 'z~1'].reverse()
  const log = new Log([0, 0])
  for (const id of ids) {
    const author = log.meet(id)
    if (author === null) t.fail(`${id} is no author`)
    else log.put(author, 1, log.names.find('k', 'n') ?? log.names.add('k', 'n'), '', null, 1, 0, undefined)
  }
  const lines = ids.map((id) => Buffer.from(`${id} 0\n`)).sort((a, b) => Buffer.compare(a, b))
  t.equal(digestOf(log), createHash('sha256').update(Buffer.concat(lines)).digest('base64').slice(0, 22))
  t.end()
})

/** Compares what passed with what was written down, byte by byte. */
function compare(t: Test, { sent }: { sent: readonly Sent[] }, file: string): void {
  const text = sent.map((one) => `${JSON.stringify(one)}\n`).join('')
  const url = new URL(`transcripts/${file}`, folder)
  if (process.env.GOLDEN === 'write') writeFileSync(url, text)
  t.equal(text, readFileSync(url, 'utf8'), file)
}

function sentOver({ sent }: Link): { sent: Sent[] } {
  return { sent: sent.map(({ from, frame }) => ({ from, text: JSON.stringify(withoutRequest(frame)) })) }
}

/** Frames take two milliseconds, one way after the other, until nothing is left to say. */
function talk(world: World, link: Link): void {
  for (let quiet = 0; quiet < 2;) {
    quiet += 1
    for (const end of [link.left, link.right]) {
      world.run()
      if (link.pass(end) === null) continue
      world.run(2)
      quiet = 0
    }
  }
}

function pair(leftLimits = {}, rightLimits = {}): { world: World; α: Host; β: Host } {
  const world = new World({ hosts: { audit: false } })
  const host = (name: string, chance: number, limits: object): Host =>
    world.host(name, { life: () => lifeOf(world.now, () => chance), limits })
  return { world, α: host('α', 0.25, leftLimits), β: host('β', 0.75, rightLimits) }
}

test('matches the transcript of a plain session', (t) => {
  const { world, α, β } = pair()
  α.increment('calls', 2)
  α.increment('minutes', 30)
  α.increment('calls')
  β.increment('calls', 5)
  const link = world.link(α, β)
  link.free = false
  const pause = (ms: number): void => {
    world.run(ms)
    for (const end of [link.left, link.right]) end.tick(world.now)
    talk(world, link)
  }
  talk(world, link)
  pause(100)
  β.increment('minutes')
  pause(0)
  pause(100)
  pause(5_000)
  link.left.close('close', true)
  talk(world, link)
  t.deepEqual([α.read('calls'), β.read('calls'), α.read('minutes'), β.read('minutes')], [8, 8, 31, 31])
  compare(t, sentOver(link), 'session-1.ndjson')
  t.end()
})

test('matches the transcript of a change that is refused, requested and resent', (t) => {
  const { world, α, β } = pair({}, { cellsMax: 2 })
  for (const name of ['a', 'b', 'c']) α.increment(name)
  α.replica.write(big, 'large', '', 1_800_000_000_000, big.keep(2n ** 64n, 1n))
  const link = world.link(α, β)
  link.free = false
  talk(world, link)
  world.run(100)
  talk(world, link)
  β.replica.limits.cellsMax = 9
  β.replica.askAgain()
  talk(world, link)
  world.run(100)
  talk(world, link)
  link.right.close()
  talk(world, link)
  t.equal(β.replica.log.size, 4)
  compare(t, sentOver(link), 'session-2.ndjson')
  t.end()
})

/** What a store says, on its way to the other: it takes two milliseconds, and is noted. */
function noted({ host, clock, sent }: { host: string; clock: Clock; sent: Sent[] }, read: Source<Frame>): Source<unknown> {
  return (abort, cb) => read(abort, (end, frame) => {
    if (end) return cb(end)
    const text = JSON.stringify(withoutRequest(frame))
    sent.push({ from: host, text })
    clock.after(2, () => cb(null, JSON.parse(text)))
  })
}

test('matches the transcript of counters, registers, sets and expiring names', (t) => {
  const clock = new Clock()
  const sent: Sent[] = []
  const [α, β] = [['α', 0.25], ['β', 0.75]].map(([host, chance]) => {
    return createStore({ host: String(host), time: clock, now: clock.date, random: () => Number(chance), audit: false })
  }) as [Store, Store]
  const until = clock.date() + 3_600_000
  const both = (read: (store: Store) => unknown): void => t.deepEqual(read(α), read(β), JSON.stringify(read(α)))

  α.counter('calls', { expire: until }).increment(2)
  α.register('motd').write({ text: 'hello' })
  for (const tag of ['x', 'y', 'z']) α.set('tags').add(tag)
  clock.run(1_000)
  β.counter('calls', { expire: until + 60_000 }).increment(3)
  β.register('motd').write('good bye')
  β.set('tags').add('y')
  const [left, right] = [α.createStream(), β.createStream()]
  left.sink(noted({ host: 'β', clock, sent }, right.source))
  right.sink(noted({ host: 'α', clock, sent }, left.source))
  clock.run(100)
  both((store) => [store.counter('calls').value, store.register('motd').value, store.set('tags').values().sort()])

  // Its cell says one end, and α has heard of a later one.
  α.counter('calls').increment()
  β.register('motd').clear()
  // What α adds again meanwhile survives; what it takes out is out.
  for (const tag of ['x', 'y']) β.set('tags').delete(tag)
  for (const tag of ['x', 'z']) α.set('tags').delete(tag)
  α.set('tags').add('x')
  clock.run(100)
  both((store) => [store.counter('calls').value, store.register('motd').value, store.set('tags').values()])
  t.deepEqual(β.set('tags').values(), ['x'])

  β.set('tags').clear()
  α.set('tags').extend(until)
  clock.run(100)
  both((store) => [store.set('tags').values(), store.set('tags').expire, store.statistics().cells])

  void β.close({ leave: true })
  clock.run(100)
  compare(t, { sent }, 'session-3.ndjson')
  t.end()
})

test('matches the transcript of a network with a key', (t) => {
  const clock = new Clock()
  const sent: Sent[] = []
  const [α, β] = [['α', 0.25, 'the key of the example'], ['β', 0.75, ['the key to come: 2', 'the key of the example']]].map(
    ([host, chance, key]) => {
      return createStore({
        host: String(host),
        net: 'lab',
        key: key as string,
        time: clock,
        now: clock.date,
        random: () => Number(chance)
      })
    }
  ) as [Store, Store]
  α.counter('calls').increment(2)
  const [left, right] = [α.createStream(), β.createStream({ send: false })]
  left.sink(noted({ host: 'β', clock, sent }, right.source))
  right.sink(noted({ host: 'α', clock, sent }, left.source))
  clock.run(100)
  t.equal(β.counter('calls').value, 2)
  void α.close()
  clock.run(100)
  compare(t, { sent }, 'session-4.ndjson')
  t.end()
})

/** Two stores that are linked, and hold nothing. */
function linked(options: Pick<StoreOptions, 'kinds'> = {}): { clock: Clock; sent: Sent[]; α: Store; β: Store } {
  const clock = new Clock()
  const sent: Sent[] = []
  const [α, β] = [['α', 0.25], ['β', 0.75]].map(([host, chance]) => {
    return createStore({
      host: String(host),
      time: clock,
      now: clock.date,
      random: () => Number(chance),
      pingMs: 1_000,
      ...options
    })
  }) as [Store, Store]
  const [left, right] = [α.createStream(), β.createStream()]
  left.sink(noted({ host: 'β', clock, sent }, right.source))
  right.sink(noted({ host: 'α', clock, sent }, left.source))
  return { clock, sent, α, β }
}

test('matches the transcript of an audit that repairs a difference', (t) => {
  const { clock, sent, α, β } = linked()
  for (const name of ['calls', 'minutes', 'bytes']) α.counter(name).increment()
  clock.run(4_000)
  const { log } = replicaOf(β)
  for (const change of [...log.cells()]) if (change.name.text === 'minutes') log.drop(change)
  clock.run(4_500)
  t.equal(β.counter('minutes').value, 1)
  compare(t, { sent }, 'session-5.ndjson')
  t.end()
})

test('matches the transcript of an audit that repairs two bodies with one seq', (t) => {
  const { clock, sent, α, β } = linked()
  for (const name of ['calls', 'minutes']) α.counter(name).increment()
  clock.run(500)
  const { log } = replicaOf(β)
  for (const change of log.cells()) if (change.name.text === 'minutes') flip(change, 7)
  clock.run(6_000)
  t.deepEqual([α, β].map((store) => store.counter('minutes').value), [1, 1])
  compare(t, { sent }, 'session-6.ndjson')
  t.end()
})

test('matches the transcript of a budget, a window and a distinct count', (t) => {
  const { clock, sent, α, β } = linked({ kinds: [budget, slidingWindow, distinct] })
  α.use(budget, 'quota').grant(100)
  for (const store of [α, β]) store.use(slidingWindow, 'calls').add(2)
  for (const caller of ['ann', 'bob']) α.use(distinct, 'callers').add(caller)
  clock.run(500)
  β.use(distinct, 'callers').add('cid')
  t.equal(β.use(budget, 'quota').spend(10), false, 'it asks for rights')
  clock.run(500)
  t.equal(β.use(budget, 'quota').spend(10), true)
  clock.run(500)
  for (const { use } of [α, β].map((store) => ({ use: store.use.bind(store) }))) {
    t.deepEqual([use(budget, 'quota').left, use(slidingWindow, 'calls').value, use(distinct, 'callers').value], [90, 4, 3])
  }
  compare(t, { sent }, 'session-7.ndjson')
  t.end()
})

test('shows the first transcript in full in spec/protocol.md', (t) => {
  const page = new URL('../../../../spec/protocol.md', import.meta.url)
  const file = 'transcripts/session-1.ndjson'
  const shown = lines<Sent>(file).map(({ from, text }) => `${from === 'α' ? '>' : '<'} ${text}\n`).join('')
  const block = new RegExp(`(?<=${file}\`\\)\\n\\n\`\`\`text\\n)[^\`]*`)
  if (process.env.GOLDEN === 'write') writeFileSync(page, readFileSync(page, 'utf8').replace(block, () => shown))
  t.equal(block.exec(readFileSync(page, 'utf8'))?.[0], shown, file)
  t.end()
})

test('parses every frame of the sessions of released versions', (t) => {
  const files = readdirSync(folder).filter((file) => file.startsWith('session-'))
  const frames = files.flatMap((file) => lines<Sent>(file))
  t.ok(frames.length > 150, `${frames.length} frames`)
  t.deepEqual(frames.filter(({ text }) => parse(JSON.parse(text), limits).some(({ type }) => type === 'unknown')), [])
  t.end()
})
