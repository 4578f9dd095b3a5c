/**
 * Plays hosts that close together while they hold rights of a budget. The hosts that stay must get those rights.
 */
import { budget } from '../../addons/entries/kinds.js'
import { Network, type SimHost } from '../../addons/entries/sim.js'

const budgetOf = ({ store }: SimHost) => store.use(budget, 'budget')

/**
 * Hosts of any connected network close at one instant. Or they close a few round trips apart, and each has a link to
 * the host that stays.
 */
export function closingBudgets(seed: number): string[] {
  const network = new Network({ seed, hosts: { kinds: [budget], limits: { closeMs: 4_000 } } })
  const { chance } = network
  const [count, isStaggered] = [chance.whole(3, 8), chance.odds(0.5)]
  const link = (a: SimHost, b: SimHost): void => {
    if (a !== b && network.between(a.name, b.name).length === 0)
      network.link(a.name, b.name, { latencyMs: chance.pick([1, 5, 20]) })
  }
  const hosts = Array.from({ length: count }, (_, i) => network.add(`h${i}`, chance.odds(0.3) ? { journal: { writeMs: 3 } } : {}))
  const stays = chance.pick(hosts)
  for (const [i, host] of hosts.entries()) {
    if (i > 0) link(host, chance.pick(hosts.slice(chance.odds(0.5) ? i - 1 : 0, i)))
    if (chance.odds(0.3)) link(host, chance.pick(hosts))
  }
  if (isStaggered) { for (const host of hosts) link(host, stays) }
  network.run(500)
  const closing = hosts.filter((host) => host !== stays)
  // A host with a journal keeps its own rights unless it leaves. It passes on those that arrive while it closes.
  const returning = closing.filter(({ shelf }) => shelf !== null && !isStaggered && chance.odds(0.5))
  for (const host of returning) budgetOf(host).grant(1)
  const holders = closing.filter((host) => !returning.includes(host) && chance.odds(0.5))
  for (const host of holders) budgetOf(host).grant(100)
  network.run(chance.pick([0, 500]))
  const faults: string[] = []
  while (closing.length > 0) {
    const [host] = closing.splice(chance.whole(0, closing.length - 1), 1) as [SimHost]
    void host.stop(!returning.includes(host))
    if (isStaggered) network.run(chance.pick([0, 1, 10, 40]))
  }
  network.run(2_000)
  if (stays.store.peers().some(({ connected }) => connected)) faults.push('a host waits for its timeout')
  const { available } = budgetOf(stays)
  if (available !== 100 * holders.length) faults.push(`${stays.name} has ${available} of ${100 * holders.length} rights`)
  return faults
}
