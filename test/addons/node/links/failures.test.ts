/**
 * Tests, in virtual time, what a node does when a link is dead, finds no room or cannot carry a packet.
 */
import { setImmediate as turn } from 'node:timers/promises'
import test, { type Test } from 'tape'
import { createFullNode } from '../../../../addons/entries/browser.js'
import { createNode, memory, type GossipNode, type NodeOptions, type Transport } from '../../../../addons/entries/node.js'
import { Clock } from '../../../support/clock.js'
import { frozen, told } from '../../../support/nodes.js'
import { thrown } from '../../../support/thrown.js'

/** Nodes on one virtual clock and one network in memory. */
class World {
  readonly #clock = new Clock()
  readonly #nodes: GossipNode[] = []

  constructor(t: Test, private readonly network: Transport = memory()) {
    t.teardown(async () => {
      const closed = Promise.all(this.#nodes.map((node) => node.close()))
      await this.run(10_000)
      await closed
    })
  }

  add(host: string, options: Partial<NodeOptions>, create: (options: NodeOptions) => GossipNode = createNode): GossipNode {
    const node = create({ host, time: this.#clock, now: this.#clock.date, transports: { memory: this.network }, ...options })
    this.#nodes.push(node)
    return node
  }

  async run(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= 100) {
      await turn()
      this.#clock.run(100)
    }
  }
}

test('replaces the link of a page only if it is dead when the page is shown again', async (t) => {
  const document = new EventTarget()
  Object.assign(globalThis, { document })
  t.teardown(() => void Reflect.deleteProperty(globalThis, 'document'))
  const network = frozen()
  const world = new World(t, network)
  // No regular ping or timeout comes during the test.
  const limits = { pingMs: 600_000, timeoutMs: 3_600_000 }
  const server = world.add('server', { listen: 'memory://server', limits })
  await world.run(100)
  const page = world.add('page', { connect: 'memory://server', limits }, createFullNode as typeof createNode)
  await world.run(1_000)
  const events = told(page, 'reconnect')
  document.dispatchEvent(new Event('visibilitychange'))
  await world.run(10_000)
  t.deepEqual(events, [])

  network.freeze()
  server.store.counter('news').increment()
  await world.run(10_000)
  t.equal(page.store.counter('news').value, 0)
  document.dispatchEvent(new Event('visibilitychange'))
  await world.run(10_000)
  t.deepEqual([events, page.store.counter('news').value], [['reconnect server memory://server'], 1])
})

test('refuses a host beyond peersMax, and takes it when another has left', async (t) => {
  const world = new World(t)
  const hub = world.add('hub', { listen: 'memory://hub', limits: { peersMax: 1 } })
  const reasons = new Set<string>()
  hub.on('refused', (reason) => reasons.add(reason))
  await world.run(100)
  const first = world.add('first', { connect: 'memory://hub' })
  await world.run(500)
  world.add('second', { connect: 'memory://hub', limits: { backoffMsMax: 1_000 } }).on('backoff', () => {})
  await world.run(500)
  const linked = (): string[] => hub.peers().filter(({ connected }) => connected).map(({ host }) => host)
  t.deepEqual([linked(), [...reasons]], [['first'], ['peersMax']])
  void first.close()
  await world.run(10_000)
  t.deepEqual(linked(), ['second'])
})

test('reports a queued packet for servers as lost, and sends the next, when the host returns without that right', async (t) => {
  const network = frozen()
  const world = new World(t, network)
  let isServer = true
  const guest = world.add('guest', { listen: 'memory://guest' })
  await world.run(100)
  const limits = { backoffMsMax: 1_000, pingMs: 500, timeoutMs: 2_000 }
  const site = world.add('site', { connect: 'memory://guest', limits, authorize: () => ({ server: isServer }) })
  site.on('backoff', () => {})
  await world.run(500)
  network.freeze(true)
  await world.run(5_000)
  isServer = false
  const [lost, heard]: [unknown[], unknown[]] = [[], []]
  const jobs = site.channel('_server/jobs').on('lost', (...args) => lost.push(args))
  guest.channel('_server/jobs').on('message', (_, packet) => heard.push(packet))
  guest.on('message', (_, packet) => heard.push(packet))
  t.deepEqual([jobs.send('guest', 'secret'), site.send('guest', 'public')], ['queued', true])
  network.thaw()
  await world.run(5_000)
  t.deepEqual([lost, heard], [[['guest', 'secret', false]], ['public']])
})

test('throws ERR_OPTION when advertise has a secret or more than eight addresses', (t) => {
  const world = new World(t)
  const ports = (length: number): string[] => Array.from({ length }, (_, i) => `tcp://127.0.0.1:${i + 1}`)
  const lists = ['wss://127.0.0.1/?token=1', 'wss://ann:secret@127.0.0.1/', ports(9), ports(8)]
  const codes = lists.map((advertise) => thrown(() => world.add('a', { advertise })))
  t.deepEqual(codes, ['ERR_OPTION', 'ERR_OPTION', 'ERR_OPTION', null])
  t.end()
})
