/**
 * Tests tabs that share a worker, over Node's message ports: late workers, dead workers and silent
 * ports.
 */
import { MessageChannel } from 'node:worker_threads'
import test, { type Test } from 'tape'
import {
  bounds,
  createStore,
  createTab,
  joinTab,
  type BasicStore,
  type BrowserStoreOptions,
  type Port,
  type SmallNode
} from '../../../addons/entries/browser.js'
import { register } from '../../../addons/entries/kinds.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { closeAtEnd, until } from '../../support/nodes.js'
import { codeOf } from '../../support/thrown.js'

const quick: BrowserStoreOptions = {
  parts: { bounds },
  limits: { pingMs: 20, timeoutMs: 200, helloMs: 100, backoffMsMin: 10, backoffMsMax: 20, closeMs: 200 }
}

/** A simulated shared worker. With `isDeaf` it ignores new tabs. */
class Worker {
  store: BasicStore
  isDeaf = false
  /** The number of ports created so far. */
  ports = 0
  /** Ports with a lower number drop all messages, as in a browser that reports no closed ports. */
  silentBefore = 0

  /** @param options for the worker's store and for those of its tabs */
  constructor(private readonly t: Test, private readonly options = quick) {
    this.store = createStore({ host: 'worker', ...options })
    t.teardown(() => this.store.close())
  }

  /** Replaces `new SharedWorker(…).port`. */
  readonly connect = (): Port => {
    const { port1, port2 } = new MessageChannel() as unknown as { port1: Port; port2: Port }
    this.t.teardown(() => port2.close())
    const number = this.ports += 1
    const isOpen = (): boolean => number >= this.silentBefore
    if (!this.isDeaf) joinTab(this.store, port2)
    return {
      postMessage: (message) => {
        if (isOpen()) port1.postMessage(message)
      },
      addEventListener: (type: string, listen: (event: { data: unknown }) => void) => {
        if (type === 'message')
          port1.addEventListener(type, (event) => {
            if (isOpen()) listen(event)
          })
      },
      start: () => port1.start(),
      close: () => {}
    }
  }

  tab(host: string): SmallNode {
    const node = createTab(this.connect, { host, ...this.options })
    this.t.teardown(() => closeAtEnd(node))
    return node
  }
}

const valueOf = (store: BasicStore): number => store.counter('calls').value

test('shares writes between tabs, and stays coherent when a tab closes', async (t) => {
  const worker = new Worker(t)
  const [first, second] = [worker.tab('first'), worker.tab('second')]
  await Promise.all([first.ready(), second.ready()])
  first.store.counter('calls').increment()
  second.store.counter('calls').increment(2)
  await until('all had both', () => [first.store, second.store, worker.store].every((store) => valueOf(store) === 3))
  first.store.counter('calls').increment(4)
  await first.close()
  await until('the last write had arrived', () => valueOf(second.store) === 7)
  await until('the worker had removed the tab', () => worker.store.peers().length === 1)
  await until('both were coherent', () => worker.store.coherent && second.store.coherent)
  t.pass('no host waits for the closed tab')
})

test('carries a value above the default frame limit both ways when both ends raise the limits', async (t) => {
  const worker = new Worker(t, { kinds: [register], parts: { bounds }, limits: { bodyBytesMax: 1_500_000 } })
  const tab = worker.tab('tab')
  for (const [from, to] of [[tab.store, worker.store], [worker.store, tab.store]] as const) {
    from.use(register, from.host).write('x'.repeat(1_100_000))
    await until('the value had arrived', () => to.use(register, from.host).value !== undefined)
    t.equal((to.use(register, from.host).value as string).length, 1_100_000)
  }
})

test('asks for a new port when the worker is late or dead, or when the link timed out', async (t) => {
  const worker = new Worker(t)
  worker.isDeaf = true
  const tab = worker.tab('tab')
  tab.store.counter('calls').increment()
  await until('it asked again', () => worker.ports > 1)
  worker.isDeaf = false
  await until('the late worker had all', () => valueOf(worker.store) === 1)
  t.pass('a worker that is late')

  await worker.store.close()
  worker.store = createStore({ host: 'worker', ...quick })
  tab.store.counter('calls').increment()
  await until('the new worker had all', () => valueOf(worker.store) === 2)
  t.pass('a worker that ended')

  worker.silentBefore = Infinity
  await until('the worker dropped the tab', () => worker.store.peers().length === 0)
  worker.silentBefore = worker.ports
  tab.store.counter('calls').increment()
  await until('the worker had all', () => valueOf(worker.store) === 3)
  t.pass('a machine that slept')
  t.throws(() => {
    tab.connect('/gossip')
  }, /ERR_OPTION: a tab connects only to its "worker"/)
})

test('uses the clock of the worker, so both accept the writes of the other when the system clock is wrong', async (t) => {
  const worker = new Worker(t)
  const hourMs = 3_600_000
  for (const aheadMs of [hourMs, -hourMs]) {
    await worker.store.close()
    worker.store = createStore({ host: 'worker', kinds: [register], now: () => Date.now() - aheadMs, ...quick })
    const tab = createTab(worker.connect, { host: 'tab', kinds: [register], ...quick })
    const [here, there] = [tab.store, worker.store].map((store) => store.use(register, 'title'))
    await tab.ready()
    here?.write(aheadMs)
    await until('the worker had it', () => there?.value === aheadMs)
    there?.write('later')
    await until('the tab had it', () => here?.value === 'later')
    await tab.close()
    t.pass(`${aheadMs} ms ahead`)
  }
})

test('follows the clock of the worker when that clock is adjusted later', async (t) => {
  const { setInterval } = globalThis
  t.teardown(() => {
    globalThis.setInterval = setInterval
  })
  // Minutes take 60 ms.
  globalThis.setInterval = ((run: () => void, ms: number) => setInterval(run, ms / 1_000)) as typeof setInterval
  const worker = new Worker(t)
  await worker.store.close()
  let aheadMs = 0
  worker.store = createStore({ host: 'worker', kinds: [register], now: () => Date.now() - aheadMs, ...quick })
  const tab = createTab(worker.connect, { host: 'tab', kinds: [register], ...quick })
  t.teardown(() => tab.close())
  await tab.ready()
  aheadMs = 3_600_000
  await until('the tab had the new time', () => Math.abs(tab.core.clock() - worker.store.core.clock()) < 60_000)
  tab.store.use(register, 'title').write('new')
  await until('the worker had it', () => worker.store.use(register, 'title').value === 'new')
  t.pass('the worker accepts the writes of the tab')
})

test('fires online in the worker when the network may be back, because Chrome does so only in pages', async (t) => {
  const document = new EventTarget()
  const fired: string[] = []
  t.teardown(() => {
    for (const name of ['document', 'dispatchEvent']) Reflect.deleteProperty(globalThis, name)
  })
  Object.assign(globalThis, { document, dispatchEvent: ({ type }: Event) => fired.push(type) })
  // Default limits: each dial wakes the worker too, and short limits cause redials on a busy
  // machine.
  const worker = new Worker(t, {})
  const tab = worker.tab('tab')
  document.dispatchEvent(new Event('visibilitychange'))
  tab.store.counter('calls').increment()
  await until('the other page had read the port', () => valueOf(worker.store) === 1)
  t.deepEqual(fired, [], 'a page that calls joinTab gets the event from the browser')

  // From here on this is a worker.
  Reflect.deleteProperty(globalThis, 'document')
  document.dispatchEvent(new Event('visibilitychange'))
  await until('the worker heard it', () => fired.length === 1)
  worker.tab('another')
  await until('the worker heard of another tab', () => fired.length === 2)
  t.deepEqual(fired, ['online', 'online'])
})

test('transfers data intact when it needs many messages', async (t) => {
  const worker = new Worker(t)
  const tab = worker.tab('tab')
  const names = Array.from({ length: 3_000 }, (_, i) => `${i} ${'🥛'.repeat(50)}`)
  names.forEach((name, i) => tab.store.counter(name).increment(i))
  await until('the worker had all', () => names.every((name, i) => worker.store.counter(name).value === i))
  t.pass('600 kB')
})

test('says why a tab is not ready when only one of tab and worker is signed', async (t) => {
  const options = { net: 'club', signed: await signed({ keys: await createKeys(), follow: 'all' }) }
  for (const isWorkerSigned of [true, false]) {
    const worker = new Worker(t)
    if (isWorkerSigned) {
      await worker.store.close()
      worker.store = createStore({ ...options, signed: await signed({ keys: await createKeys(), follow: 'all' }) })
    }
    const tab = createTab(worker.connect, isWorkerSigned ? {} : options)
    await new Promise((resolve) => tab.once('backoff', resolve))
    const error = await tab.ready({ timeoutMs: 1 }).catch((thrown: unknown) => thrown) as Error
    t.deepEqual([codeOf(error), codeOf(error.cause)], ['ERR_TIMEOUT', 'ERR_NET'])
    t.match(error.message, /the option signed/)
    await tab.close()
  }
})
