/**
 * Plays one random history in which a peer forges changes in the names of hosts. It uses sequence numbers that a host has not given yet, or gave to another change, and claims
 * all changes up to them.
 *
 * Once that peer is gone, every host must hear what every other host writes. Audits must find earlier changes that the forgeries hid.
 */
import type { Host } from './host.js'
import { History } from './history.js'
import { hello, made } from './world.js'

/** What a new write takes to reach everybody, and to be claimed. */
const spreadMs = 3_000

/** What audits take, from host to host. */
const mendMs = 8_000

/** Who does not hear of what whom writes, in words; empty if all hear of all. Without `audit` nothing that was hidden before comes back. */
export function theftHistory(seed: number, { audit = true } = {}): string[] {
  const town = new Town(seed, audit)
  const { chance } = town
  const steps = chance.whole(20, 80)
  for (let i = 0; i < steps; i += 1) {
    town.step()
    town.run(chance.pick([0, 0, 1, 5, 20, 100, 400]))
  }
  town.heal()
  town.run(spreadMs)
  const unheard = [...town.unheard('first'), ...town.unheard('second')]
  town.run(mendMs)
  return [...unheard, ...(audit ? town.differences() : []), ...town.failures()]
}

class Town extends History {
  constructor(seed: number, audit: boolean) {
    super(seed, 0, { audit })
    const { chance } = this
    const limits = {
      pingMs: 400,
      timeoutMs: 60_000,
      haveMs: 20,
      roundMs: 150,
      askMs: 200,
      rangesMax: chance.pick([3, 32]),
      batchBytes: chance.pick([100, 65_536])
    }
    const count = chance.whole(2, 6)
    for (let i = 0; i < count; i += 1) {
      const host = this.host(`h${i}`, { limits })
      if (i > 0) this.pairs.push([this.hosts[chance.whole(0, i - 1)] as Host, host])
    }
    if (count > 2 && chance.odds(0.5)) this.pairs.push([this.hosts[0] as Host, this.hosts[count - 1] as Host])
    this.heal()
  }

  step(): void {
    const { chance } = this
    const roll = chance.next()
    if (roll < 0.5) chance.pick(this.hosts).increment(`n${chance.whole(0, 4)}`, 1)
    else if (roll < 0.75) this.steal(chance.pick(this.hosts), chance.pick(this.hosts))
    else if (roll < 0.9) chance.pick(this.links).cut([chance.pick([0, 50]), chance.pick([0, 50])])
    else this.heal()
  }

  /** Tells a host of something that another never wrote, and claims that this was all. */
  private steal(victim: Host, host: Host): void {
    const { chance } = this
    const { own } = host.replica
    const seq = Math.max(1, own.held.have + chance.pick([-2, 0, 1, 1, 2, 7, 1_000, 2 ** 40]))
    const names = Array.from({ length: chance.pick([1, 1, 40]) }, (_, i) => `junk${i}`)
    const changes = names.map((name) => made([1, own.id], [seq], [name], [[0, 0]]))
    this.visit(victim, hello('thief'), { a: {}, u: 0 }, ...changes, {
      a: { [own.id]: seq },
      u: names.length,
      y: chance.pick([true, 'these'])
    })
  }

  /** Every host writes something new: who has not heard of it a while later. */
  unheard(name: string): string[] {
    for (const host of this.hosts) host.increment(name, 1)
    this.run(spreadMs)
    return this.hosts.flatMap((by) =>
      this.hosts.filter((host) => host.cells().get(`${by.id} counter ${name} `)?.body !== '[1,0]')
        .map((host) => `${host.name} has not heard of the ${name} that ${by.name} wrote`)
    )
  }

  /** What two hosts that are linked hold of a third one differently. */
  differences(): string[] {
    return this.pairs.flatMap(([a, b]) => {
      const [here, there] = [a.cells(), b.cells()]
      return [...new Set([...here.keys(), ...there.keys()])].filter((key) => {
        const { author } = (here.get(key) ?? there.get(key)) as { author: string }
        return author !== a.id && author !== b.id && here.get(key)?.seq !== there.get(key)?.seq
      }).map((key) => `${a.name} holds seq ${here.get(key)?.seq} at ${key}, ${b.name} ${there.get(key)?.seq}`)
    })
  }
}
