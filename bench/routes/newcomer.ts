/**
 * Plays the first sync of an empty host from several peers, in virtual time. A seed gives every
 * system the same lines.
 */
import { Chance } from '../../addons/sim/chance.js'
import { VirtualClock } from '../../addons/sim/clock.js'
import { Pipe, type PipeOptions } from '../../addons/sim/pipe.js'
import { Downlink } from './downlink.js'
import type { CreateHost, MeshHost } from './systems.js'

/** `bytesPerMs` is the rate of the newcomer's downlink, which its peers share. */
export type Sources = { peers: number; writers: number; posts: number; postBytes: number; bytesPerMs: number }

/** The time until the newcomer has every post, and how often it has downloaded a post on average. */
export type FirstSync = { ms: number; copies: number }

type Machine = { name: string; host: MeshHost }

/** Begins each post, so that copies are counted on the wire, alike for all systems. */
const marker = '<post>'

/** What a sender can write ahead, as into the buffer of a socket. */
const windowBytes = 131_072

export class Newcomer {
  private readonly clock = new VirtualClock()
  private readonly chance: Chance
  private copies = 0

  constructor(private readonly scene: Sources, seed: number) {
    this.chance = new Chance(seed)
  }

  /** Throws if a peer or the newcomer does not get every post within five minutes. */
  async play(createHost: CreateHost): Promise<FirstSync> {
    const { scene: { peers, writers, posts, postBytes, bytesPerMs }, clock } = this
    const writerNames = Array.from({ length: writers }, (_, i) => `writer-${i}`)
    const held = new Map<string, number>()
    const start = async (name: string, followed: string[]): Promise<Machine> => {
      const onChange = (): void => void held.set(name, (held.get(name) ?? 0) + 1)
      const chance = new Chance(this.chance.whole(1, 1_000_000))
      return { name, host: await createHost({ host: name, writers: followed, clock, chance, onChange }) }
    }
    const awaitPosts = ({ name }: Machine): void => {
      for (const deadlineAt = clock.now() + 300_000; held.get(name) !== posts; clock.run(10)) {
        if (clock.now() > deadlineAt) throw new Error(`${name} got ${held.get(name) ?? 0} of ${posts} posts`)
      }
    }

    const first = await start('peer-0', writerNames)
    for (const name of writerNames) {
      const writer = await start(name, [name])
      for (let i = 0; i < posts / writers; i += 1) writer.host.write(`${name}/${i}`, marker.padEnd(postBytes, 'x'))
      this.connect(writer, first, 1, null)
    }
    const sources = [first]
    for (let i = 1; i < peers; i += 1) {
      const peer = await start(`peer-${i}`, writerNames)
      this.connect(peer, first, 1, null)
      sources.push(peer)
    }
    sources.forEach(awaitPosts)

    const [newcomer, downlink] = [await start('newcomer', writerNames), new Downlink(clock, bytesPerMs)]
    const startedAt = clock.now()
    for (const peer of sources) this.connect(newcomer, peer, this.chance.whole(20, 50), downlink)
    awaitPosts(newcomer)
    const ms = clock.now() - startedAt
    // Copies that are still on their way count too.
    clock.run(2 * peers * posts * postBytes / bytesPerMs)
    return { ms, copies: this.copies / posts }
  }

  /** Only a line with a `downlink` has a limited rate, and counts its copies. */
  private connect(client: Machine, server: Machine, delayMs: number, downlink: Downlink | null): void {
    const [near, far] = [client.host.connect(server.name, true), server.host.connect(client.name, false)]
    const options: PipeOptions = { latencyMs: () => delayMs, bytesPerMs: Infinity, windowBytes }
    const there = new Pipe(this.clock, options, near.source, () => {})
    const back = new Pipe(this.clock, options, far.source, (chunk) => {
      if (downlink !== null) this.copies += Buffer.from(chunk).toString('latin1').split(marker).length - 1
    })
    far.sink(there.source)
    near.sink(downlink?.throttle(back.source) ?? back.source)
  }
}
