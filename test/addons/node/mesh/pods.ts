/**
 * Runs a fleet as Kubernetes does: each start gets a machine, and one DNS name lists the machines,
 * perhaps late. The name is crowded above 16 addresses. `SEED` chooses another run.
 */
import { from as seed } from '../../../sim/seeds.js'
import { Fleet, uriOf, type HostOptions } from './fleet.js'

const dnsName = 'tcp://all:4000'

/** With `isNamed`, each pod tells a DNS name of its own instead of its IP address. */
export type PodOptions = HostOptions & { isNamed?: boolean }

export class Pods extends Fleet {
  /** The packets that have arrived. */
  readonly heard: unknown[] = []
  /** What DNS answers, in this order. */
  readonly #listed: string[] = []
  readonly #isNamed: boolean
  #machineCount = 0

  constructor({ isNamed = false, ...options }: PodOptions) {
    super(seed, { mesh: true, connect: dnsName, limits: { linkedAddressesMax: 16 }, ...options })
    this.#isNamed = isNamed
    this.names.set(dnsName, this.#listed)
  }

  /** Starts the pods h1, h2, …, and lets them find each other. */
  static async of(count: number, options: PodOptions = {}): Promise<Pods> {
    const pods = new Pods(options)
    for (let i = 1; i <= count; i += 1) pods.list(pods.add(`h${i}`))
    await pods.run(10_000)
    return pods
  }

  /** Starts a pod, by default on a new machine. Returns the machine, which DNS does not list yet. */
  add(name: string, options: HostOptions = {}): number {
    const { machine = this.#machineCount += 1 } = options
    const advertise = `tcp://machine${machine}:4000`
    this.names.set(advertise, [uriOf(machine)])
    const node = this.start(name, { machine, ...this.#isNamed ? { advertise } : {}, ...options })
    node.on('message', (_, packet) => this.heard.push(packet))
    return machine
  }

  /** Puts a machine first in DNS. */
  list(machine: number): void {
    this.#listed.unshift(uriOf(machine))
  }

  unlist(machine: number): void {
    this.#listed.splice(this.#listed.indexOf(uriOf(machine)), 1)
  }

  /** Returns the running hosts that are not coherent. */
  doubting(): string[] {
    return this.running.filter(({ node }) => !node.store.coherent).map(({ name }) => name)
  }

  /** Sends a packet from each sender to each receiver. Returns the packets that have not arrived in 2 s. */
  async undelivered(senders: readonly string[], receivers: readonly string[]): Promise<string[]> {
    const packets = senders.flatMap((from) => receivers.filter((to) => to !== from).map((to) => {
      const packet = `${from} to ${to} at ${this.clock.now()}`
      this.node(from).send(to, packet)
      return packet
    }))
    await this.run(2_000)
    return packets.filter((packet) => !this.heard.includes(packet))
  }

  /** Writes at a host. Returns how many peers `settled` has waited for, or the code of its error. */
  async settledAt(name: string): Promise<number | string | undefined> {
    const { store } = this.node(name)
    let result: number | string | undefined
    store.counter('calls').increment()
    store.settled({ timeoutMs: 2_000 }).then((hosts) => (result = hosts.length), ({ code }) => (result = code))
    await this.until(() => result !== undefined, 3_000, 250)
    return result
  }
}
