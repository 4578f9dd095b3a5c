/**
 * Tests what a process says when it runs out of work while a call still waits, or a write is not delivered.
 */
import { spawnSync } from 'node:child_process'
import { pathToFileURL } from 'node:url'
import test from 'tape'
import { deadlineMs } from '../../../support/deadline.js'
import { slow } from '../../../support/slow.js'

const urlOf = (path: string): string => JSON.stringify(pathToFileURL(path).href)

/** Runs a program that has a store `job` with one write. */
function run(code: string): { status: number | null; stderr: string } {
  const program = `
    import { createBus, createGossip, createStore, link } from ${urlOf('index.ts')}
    import { createNode } from ${urlOf('addons/entries/node.ts')}
    import { VirtualClock } from ${urlOf('addons/entries/sim.ts')}
    import { FakePeer } from ${urlOf('test/support/stores.ts')}
    const job = createStore({ host: 'job' })
    job.counter('calls').increment()
    ${code}`
  return spawnSync(process.execPath, ['--expose-gc', '--import', 'tsx', '--input-type=module'], {
    input: program,
    encoding: 'utf8',
    timeout: deadlineMs
  })
}

test('warns once of each pending call, with the cause, when the process runs out of work', slow, (t) => {
  const { status, stderr } = run(`
    const failure = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' })
    job.createStream({ onEnd() {} }).source(failure, () => {})
    for (let i = 0; i < 20; i += 1) job.settled()
    job.ready()
    createNode({ host: 'node', expect: ['away'] }).ready()`)
  const warnings = stderr.split('\n').filter((line) => line.includes('Warning:'))
  t.deepEqual([status, warnings.length], [1, 4], stderr)
  t.match(stderr, /exiting.*settled\(\) of "job".*ECONNREFUSED/)
  t.match(stderr, /exiting.*ready\(\) of "job".*ECONNREFUSED/)
  t.match(stderr, /exiting.*ready\(\) of "node".*"away" is not connected/)
  t.end()
})

test('fails for undelivered writes when the process runs out of work without settled or close', slow, (t) => {
  const { status, stderr } = run(`
    job.ready().catch(() => {})
    new FakePeer(job.createStream()).hello('server').stop()
    createStore({ host: 'alone', expect: ['server'] }).counter('calls').increment()
    globalThis.kept = createStore({ host: 'heard', expect: ['hub'] }).on('undelivered', (hosts) => console.error('event', hosts))
    kept.counter('calls').increment()
    const named = createStore({ host: 'named' })
    new FakePeer(named.createStream('link')).hello('server').stop(new Error('the cable was pulled'))
    named.counter('calls').increment()
    const turn = () => new Promise((resolve) => setTimeout(resolve, 1))
    await (async () => {
      const store = createStore({ host: 'dropped' })
      new FakePeer(store.createStream('link')).hello('server').stop()
      await turn()
      store.counter('calls').increment()
    })()
    for (let i = 0; i < 3; i += 1) await turn().then(() => gc())`)
  t.equal(status, 1)
  t.match(stderr, /exiting.*"job" may be lost.*"server".*settled\(\)/)
  t.match(stderr, /exiting.*"dropped" may be lost/, 'also of a store that was garbage-collected')
  t.match(stderr, /exiting.*"alone" may be lost.*"server"/, 'also if there never was a stream')
  t.deepEqual([/event.*hub/.test(stderr), stderr.includes('"heard"')], [true, false], 'a listener replaces the warning')
  t.match(stderr, /exiting.*"named" may be lost.*"server".*the cable was pulled/)
  t.end()
})

test('exits with 0, and emits undelivered, when a host that the program has dropped has a listener', slow, (t) => {
  const { status, stderr } = run(`
    const listen = (emitter) => emitter.once('undelivered', (hosts) => console.error(hosts.join()))
    ;(() => {
      const [store, gossip] = [createStore({ host: 'a', expect: ['store'] }), createGossip({ host: 'b', expect: ['core'] })]
      const bus = createBus({ host: 'c', expect: ['bus'] })
      for (const one of [store, createStore({ gossip })]) one.counter('calls').increment()
      bus.emit('tick')
      for (const emitter of [store, gossip, bus.stream]) listen(emitter)
    })()
    for (let i = 0; i < 3; i += 1) await new Promise((resolve) => setTimeout(resolve, 1)).then(() => gc())`)
  t.deepEqual([status, stderr.trim().split('\n').sort()], [0, ['bus', 'core', 'store']])
  t.end()
})

test('follows the rule of close at the exit, for filters, a late ready and a forgotten host', slow, (t) => {
  const { stderr } = run(`
    const turn = () => new Promise((resolve) => setTimeout(resolve, 1))
    globalThis.kept = ['private', 'shared'].map((host) => createStore({ host, authorize: () => ({ read: ({ name }) => name === 'shared' }) }))
    for (const store of kept) {
      new FakePeer(store.createStream('uplink')).hello('server').stop()
      store.counter(store.host).increment()
    }
    new FakePeer(job.createStream()).hello('server').stop()
    await turn()
    await job.ready({ timeoutMs: 1 }).catch(() => {})
    await (async () => {
      const store = createStore({ host: 'forgetful', expect: ['server'] })
      store.counter('calls').increment()
      await turn()
      store.forget('server')
    })()
    for (let i = 0; i < 3; i += 1) await turn().then(() => gc())`)
  t.deepEqual([...stderr.matchAll(/"(\w+)" may be lost/g)].map(([, host]) => host), ['shared', 'job'], stderr)
  t.end()
})

test('warns of a dropped reader only if it has posted, and plans that warning only once', slow, (t) => {
  const { status, stderr } = run(`
    const { createKeys, followGraph, signed } = await import(${urlOf('addons/entries/signed.ts')})
    const turn = () => new Promise((resolve) => setTimeout(resolve, 1))
    async function followAndPost(posts) {
      const graph = followGraph()
      const me = await signed({ keys: await createKeys(), follow: graph })
      const store = createStore({ net: 'club', signed: me, expect: ['pub-' + posts] })
      graph.follow((await createKeys()).id)
      await turn()
      for (let i = 0; i < posts; i += 1) store.register(me.identity + '/post').write(i)
    }
    let plans = 0
    process.on('newListener', (event) => (plans += Number(event === 'beforeExit')))
    await followAndPost(100)
    console.error('plans:', plans < 10 ? 'few' : plans)
    await followAndPost(0)
    for (let i = 0; i < 8; i += 1) await turn().then(() => gc())`)
  t.deepEqual([status, /may be lost.*pub-100/.test(stderr), stderr.includes('pub-0')], [1, true, false], stderr)
  t.match(stderr, /plans: few/)
  t.end()
})

test('emits undelivered once when the program closes or redials in vain at the exit', slow, (t) => {
  const { stderr } = run(`
    const other = globalThis.kept = createStore({ host: 'other', expect: ['hub'] })
    other.counter('calls').increment()
    job.expect('server')
    for (const store of [job, other]) store.on('undelivered', (hosts) => console.error(hosts.join()))
    process.once('beforeExit', () => job.close())
    other.once('undelivered', () => setImmediate(() => new FakePeer(other.createStream('hub')).stop()))`)
  t.deepEqual(stderr.trim().split('\n').sort(), ['hub', 'server'])
  t.end()
})

test('frees a dropped store with pending waits, and still warns of them at the exit', slow, (t) => {
  const { status, stderr } = run(`
    // The timers that look for a stuck wait hold the store until they have run.
    const { setTimeout: real } = globalThis
    globalThis.setTimeout = (run) => real(run, 0)
    const dropped = (() => {
      const store = createStore({ host: 'dropped', expect: ['server'] })
      store.counter('calls').increment()
      store.ready()
      store.settled()
      return new WeakRef(store)
    })()
    for (let i = 0; i < 8; i += 1) await new Promise((resolve) => real(resolve, 2)).then(() => gc())
    if (dropped.deref() !== undefined) process.exitCode = 3`)
  t.equal(status, 1)
  t.match(stderr, /exiting.*still waiting/)
  t.end()
})

test('ends with the error of a lost write when close is followed by an exit', slow, (t) => {
  const { status, stderr } = run(`
    job.expect('server')
    await job.close()
    process.exit(0)`)
  t.equal(status, 1)
  t.match(stderr, /"job" has closed before peer "server"/)
  t.end()
})

test("exits with 1, and prints the loss, when the callback of a node's close exits", slow, (t) => {
  const { status, stderr } = run(`
    const node = createNode({ host: 'node', expect: ['server'] })
    node.store.counter('calls').increment()
    node.close(() => process.exit())`)
  t.deepEqual([status, /ERR_UNSENT.*"node" has closed before peer "server"/.test(stderr)], [1, true], stderr)
  t.end()
})

test('says nothing at the exit when the peer has the writes, or was a visitor', slow, (t) => {
  const { status, stderr } = run(`
    const turn = () => new Promise((resolve) => setImmediate(resolve))
    const [reader, server, other] = ['reader', 'server', 'other'].map((host) => createStore({ host }))
    new FakePeer(reader.createStream()).hello('server').stop()
    new FakePeer(server.createStream()).hello('ann').stop()
    const cut = link(job, other)
    await job.settled()
    cut()
    await turn()
    server.counter('calls').increment()`)
  t.deepEqual([status, stderr], [0, ''])
  t.end()
})

test('says nothing at the exit when the waits have ended, or are in virtual time', slow, (t) => {
  const { status, stderr } = run(`
    const server = createStore({ host: 'server' })
    link(job, server)
    await Promise.all([job.ready(), job.settled()])
    await Promise.all([job.close(), server.close()])
    createStore({ host: 'simulated', time: new VirtualClock() }).ready()
    if (process.listenerCount('beforeExit') > 0) process.exit(3)`)
  t.deepEqual([status, stderr], [0, ''])
  t.end()
})

test('fails when the journal could not save a write, even without a peer and without close', slow, (t) => {
  const statuses = [true, false].map((isFull) => {
    const { status, stderr } = run(`
      import { MemoryLevel } from 'memory-level'
      import { openLevel } from ${urlOf('addons/entries/level.ts')}
      const db = new MemoryLevel()
      const store = createStore({ host: 'saver', journal: await openLevel(db) }).on('unwritable', () => {})
      await store.settled({ disk: true })
      if (${isFull}) db._batch = () => Promise.reject(new Error('ENOSPC'))
      store.counter('calls').increment()`)
    return [status, /journal of "saver" lacks.*ENOSPC/.test(stderr)]
  })
  t.deepEqual(statuses, [[1, true], [0, false]])
  t.end()
})
