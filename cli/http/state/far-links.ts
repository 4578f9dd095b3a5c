/**
 * Learns the links of this host's peers, so that the page can draw the mesh.
 *
 * While a page is open, the host asks the members that it is linked to. Hosts of the program answer
 * members only. Other hosts ignore the question.
 */
import type { Channel } from '../../../addons/node/packets/channel.js'
import type { GossipNode } from '../../../addons/node/node.js'
import { membersOf } from './members.js'

const askMs = 2_000

/** The links that one answer names at most. A mesh gives a host about 16. */
const linksMax = 64

export class FarLinks {
  readonly #channel: Channel
  /** The last answer of each peer. */
  readonly #told = new Map<string, readonly string[]>()
  #askedAt = -Infinity

  constructor(private readonly node: GossipNode) {
    this.#channel = node.channel('pull-gossip/links').on('lost', () => {})
    this.#channel.on('message', (host, packet) => {
      const linked = this.#linkedMembers()
      if (!linked.includes(host)) return
      if (packet === 'ask') this.#channel.send(host, linked.slice(0, linksMax))
      else if (Array.isArray(packet)) this.#told.set(host, packet.slice(0, linksMax).filter((one) => typeof one === 'string'))
    })
    node.store.on('disconnect', ({ host }) => void this.#told.delete(host))
  }

  /** Returns the known links between other members, each once. Asks again if the answers are old. */
  pairs(): [string, string][] {
    const linked = this.#linkedMembers()
    if (performance.now() >= this.#askedAt + askMs) {
      this.#askedAt = performance.now()
      this.#channel.send(linked, 'ask')
    }
    const others = new Set(
      membersOf(this.node).filter(({ host, state }) => state === 'there' && host !== this.node.host).map(({ host }) => host)
    )
    const pairs = linked.flatMap((a) =>
      (this.#told.get(a) ?? []).filter((b) => others.has(b)).map((b): [string, string] => (a < b ? [a, b] : [b, a]))
    )
    return [...new Map(pairs.map((pair) => [JSON.stringify(pair), pair])).values()]
  }

  /** Silent peers are left out, so that no questions pile up for them. */
  #linkedMembers(): string[] {
    const members = new Set(membersOf(this.node).map(({ host }) => host))
    return this.node.peers().filter(({ host, connected, silent }) => connected && !silent && members.has(host)).map(({ host }) =>
      host
    )
  }
}
