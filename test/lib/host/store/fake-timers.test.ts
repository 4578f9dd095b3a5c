/**
 * Tests that linked stores work under the fake timers of test frameworks.
 */
import { spawnSync } from 'node:child_process'
import { mock } from 'node:test'
import test from 'tape'
import { createStore, link } from '../../../../index.js'
import { createNode, memory } from '../../../../addons/entries/node.js'
import { Clock } from '../../../support/clock.js'
import { deadlineMs } from '../../../support/deadline.js'
import { next } from '../../../support/nodes.js'
import { slow } from '../../../support/slow.js'

const hourMs = 3_600_000

/** Fakes `setTimeout` and `performance.now` as Jest and Vitest do: the clock begins at 0, and delays are whole numbers. */
class FakeTimers {
  #clock = new Clock()
  readonly #real = { setTimeout, clearTimeout, performance }

  constructor() {
    Object.assign(globalThis, {
      setTimeout: (run: () => void, ms: number) => this.#clock.after(Math.trunc(ms), run),
      clearTimeout: (timer: (() => void) | number) => (typeof timer === 'function' ? timer() : this.#real.clearTimeout(timer)),
      performance: { now: () => this.#clock.now() }
    })
  }

  async advance(ms: number): Promise<void> {
    this.#clock.run(ms)
    for (let turns = 0; turns < 10; turns += 1) await new Promise(setImmediate)
  }

  /** Like `clearAllTimers`, which also sets the clock back. */
  clear(): void {
    this.#clock = new Clock()
  }

  restore(): void {
    Object.assign(globalThis, this.#real)
  }
}

/** Plays a test that ends an hour later. Returns a counter's values just before and at the end of `delayMs`. */
async function delayedValues(timers: FakeTimers): Promise<number[]> {
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  const [near, far] = [alpha.createStream({ delayMs: 1_000, onEnd: () => {} }), beta.createStream({ onEnd: () => {} })]
  near.sink(far.source)
  far.sink(near.source)
  for (const ms of [0, 2_000]) await timers.advance(ms)
  alpha.counter('calls').increment()
  await timers.advance(0)
  const values = []
  for (const ms of [999, 1]) {
    await timers.advance(ms)
    values.push(beta.counter('calls').value)
  }
  await timers.advance(hourMs)
  await Promise.all([alpha.close(), beta.close(), timers.advance(2_000)])
  return values
}

test('replicates, expires names and closes while all timers are fake', async (t) => {
  const begun = Date.parse('2030-01-01')
  mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate', 'Date'], now: begun })
  t.teardown(() => mock.timers.reset())
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  link(alpha, beta)
  alpha.counter('calls').increment(2, { expire: begun + 60_000 })
  await alpha.settled()
  t.equal(beta.counter('calls').value, 2)
  const late = alpha.settled({ peers: 2, timeoutMs: 60_000 }).catch((error: unknown) => error)
  mock.timers.tick(60_000)
  t.match(String(await late), /ERR_TIMEOUT/)
  t.equal(beta.counter('calls').value, 0)
  await Promise.all([alpha.close(), beta.close()])
})

test('keeps working when the timers and the clock become fake after the link was made', async (t) => {
  const [alpha, beta] = [createStore({ host: 'alpha' }), createStore({ host: 'beta' })]
  link(alpha, beta)
  alpha.counter('calls').increment()
  await alpha.settled()
  // The fake clock of Jest begins at 0.
  const { mock: clock } = mock.method(performance, 'now', () => 0)
  mock.timers.enable({ apis: ['setTimeout', 'setInterval', 'setImmediate', 'Date'], now: Date.now() })
  t.teardown(() => {
    mock.timers.reset()
    clock.restore()
  })
  alpha.counter('calls').increment()
  t.deepEqual(await alpha.settled(), ['beta'])
  t.equal(beta.counter('calls').value, 2)
  await Promise.all([alpha.close(), beta.close()])
})

test('keeps exact delays when an earlier test has skipped time, and its timers were replaced or cleared', async (t) => {
  for (let installs = 0; installs < 2; installs += 1) {
    const timers = new FakeTimers()
    try {
      t.deepEqual(await delayedValues(timers), [0, 1])
      timers.clear()
      t.deepEqual(await delayedValues(timers), [0, 1])
    } finally {
      timers.restore()
    }
  }
})

test('redials in real time when an earlier test has skipped an hour', async (t) => {
  const timers = new FakeTimers()
  await delayedValues(timers).finally(() => timers.restore())
  const transports = { memory: memory() }
  const node = createNode({ host: 'node', transports, connect: 'memory://hub', limits: { backoffMsMin: 5 } })
  await next(node, 'backoff')
  const hub = createNode({ host: 'hub', transports, listen: 'memory://hub' })
  t.teardown(async () => void await Promise.all([node.close(), hub.close()]))
  await node.ready({ timeoutMs: deadlineMs })
  t.ok(node.store.coherent)
})

test('keeps a link when fake timers come and go in an old process', async (t) => {
  const now = performance.now.bind(performance)
  const { mock: aged } = mock.method(performance, 'now', () => now() + 24 * hourMs)
  t.teardown(() => aged.restore())
  const [alpha, beta] = [createStore({ host: 'alpha', expect: ['beta'] }), createStore({ host: 'beta' })]
  link(alpha, beta)
  await alpha.ready()
  const timers = new FakeTimers()
  const { coherent } = alpha
  timers.restore()
  t.deepEqual([coherent, alpha.coherent], [true, true])
  await Promise.all([alpha.close(), beta.close()])
})

test('replicates in a later test when the package was first loaded under fake timers', slow, async (t) => {
  const program = `
    const real = setImmediate
    globalThis.setImmediate = Object.assign(() => ({ unref() {} }), { clock: {} })
    const { createStore, link } = await import('${new URL('../../../../index.ts', import.meta.url).href}')
    globalThis.setImmediate = real
    const alpha = createStore({ host: 'alpha' })
    link(alpha, createStore({ host: 'beta' }))
    alpha.counter('calls').increment()
    console.log(...await alpha.settled({ timeoutMs: ${deadlineMs} }))
    process.exit()`
  const { stdout } = spawnSync(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', program], { encoding: 'utf8' })
  t.equal(stdout, 'beta\n')
})
