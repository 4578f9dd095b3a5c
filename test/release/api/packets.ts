/**
 * Plays random histories of nodes that send packets, in virtual time. Each accepted packet must
 * arrive once and in order, or be reported as lost. A lost packet may arrive only if it was sent.
 */
import { type GossipNode, type NodeOptions, type Transport } from '../../../addons/entries/node.js'
import { Chance } from './chance.js'
import { type Clock } from './host.js'

/** The package that is played. */
export type Nodes =
  & Pick<typeof import('../../../addons/entries/node.js'), 'createNode' | 'memory'>
  & Pick<typeof import('../../../addons/entries/sim.js'), 'VirtualClock'>
type Packet = { id: number; from: string; to: string; heard: number; lost: 'no' | 'unsent' | 'sent' }

const hosts = ['alpha', 'beta', 'gamma']

class Post {
  readonly faults: string[] = []
  private readonly packets: Packet[] = []
  /** The last packet that a host heard of each start of another. */
  private readonly last = new Map<string, number>()

  take(from: string, to: string): Packet {
    const packet: Packet = { id: this.packets.length, from, to, heard: 0, lost: 'no' }
    this.packets.push(packet)
    return packet
  }

  /** It was not taken. */
  refuse(packet: Packet): void {
    packet.lost = 'unsent'
  }

  hear(host: string, id: number): void {
    const packet = this.packets[id] as Packet
    packet.heard += 1
    const way = `${packet.from} to ${host}`
    if (packet.to !== host || packet.heard > 1)
      this.faults.push(`packet ${id} of ${packet.from} to ${packet.to} came ${packet.heard} times, to ${host}`)
    if (id < (this.last.get(way) ?? -1)) this.faults.push(`packet ${id} came from ${way} after ${this.last.get(way)}`)
    this.last.set(way, id)
  }

  lose(id: number, isSent: boolean): void {
    ;(this.packets[id] as Packet).lost = isSent ? 'sent' : 'unsent'
  }

  check(): string[] {
    for (const { id, from, to, heard, lost } of this.packets) {
      if (heard > 0 && lost === 'unsent') this.faults.push(`packet ${id} of ${from} came to ${to}, and was told as never sent`)
      if (heard === 0 && lost === 'no') this.faults.push(`packet ${id} of ${from} to ${to} was taken and is lost silently`)
    }
    return this.faults
  }
}

/** A network in memory whose connections can be broken. */
function brittle(memory: Nodes['memory']): { network: Transport; breakOne: (chance: Chance) => void } {
  const network = memory()
  const open = new Set<{ destroy: (error?: Error) => void }>()
  return {
    network: {
      listen: (uri, accept) => network.listen(uri, accept),
      connect: async (uri, signal) => {
        const connection = await network.connect(uri, signal)
        open.add(connection)
        return connection
      }
    },
    breakOne: (chance) => {
      if (open.size === 0) return
      const one = chance.pick([...open])
      open.delete(one)
      one.destroy(new Error('the cable is cut'))
    }
  }
}

async function pass(clock: Clock, ms: number): Promise<void> {
  for (let i = 0; i < 5; i += 1) {
    clock.run(ms / 5)
    await new Promise(setImmediate)
  }
}

/** What goes wrong with the packets of a history. */
export async function packetHistory(api: Nodes, seed: number): Promise<string[]> {
  const [chance, clock, post, { network, breakOne }] = [new Chance(seed), new api.VirtualClock(), new Post(), brittle(api.memory)]
  const nodes = new Map<string, { node: GossipNode; start: string }>()
  let starts = 0
  const start = (host: string): void => {
    const options: NodeOptions = {
      host,
      listen: `memory://${host}`,
      transports: { memory: network },
      time: clock,
      now: clock.date,
      random: () => chance.next(),
      limits: { pingMs: 500, timeoutMs: 4_000, packetsMax: 5 }
    }
    const node = api.createNode(options)
    node.on('message', (_, packet) => post.hear(host, packet as number))
    node.on('lost', (_, packet, isSent) => post.lose(packet as number, isSent))
    nodes.set(host, { node, start: `${host}/${starts += 1}` })
  }
  for (const host of hosts) start(host)
  const ends: Promise<void>[] = []
  for (let steps = chance.whole(5, 40); steps > 0; steps -= 1) {
    const host = chance.pick(hosts)
    const other = chance.pick(hosts.filter((one) => one !== host))
    const there = nodes.get(host)
    const deed = chance.pick(['send', 'send', 'send', 'connect', 'connect', 'keep', 'let go', 'disconnect', 'break', 'close'])
    if (there === undefined) start(host)
    else if (deed === 'connect') there.node.connect(`memory://${other}`)
    else if (deed === 'keep') there.node.keep(other)
    else if (deed === 'let go') there.node.keep(other, false)
    else if (deed === 'disconnect') there.node.disconnect(other)
    else if (deed === 'break') breakOne(chance)
    else if (deed === 'close') {
      nodes.delete(host)
      ends.push(there.node.close())
      await pass(clock, 3_000)
    } else {
      const packet = post.take(there.start, other)
      if (!there.node.send(other, packet.id)) post.refuse(packet)
    }
    await pass(clock, chance.pick([0, 0, 1, 50, 1_000]))
  }
  for (const { node } of nodes.values()) ends.push(node.close())
  await pass(clock, 10_000)
  await Promise.all(ends)
  return post.check()
}
