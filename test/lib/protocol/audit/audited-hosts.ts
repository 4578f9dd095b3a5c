/**
 * Creates simulated hosts that audit often, and makes them lose cells.
 */
import { Network, type SimHost } from '../../../../addons/entries/sim.js'

export const brisk = { pingMs: 500, timeoutMs: 4_000, helloMs: 2_000, graceMs: 4_000, skewMsMax: 400 }

/** Hosts in a line that expect their neighbours, and have synced. */
export function line(names: string, seed = 1): { network: Network; hosts: SimHost[] } {
  const network = new Network({ seed, hosts: { limits: brisk }, links: { streams: [{ expected: true }, { expected: true }] } })
  const hosts = [...names].map((name) => network.add(name))
  for (let i = 1; i < hosts.length; i += 1) network.link(names[i - 1] as string, names[i] as string)
  network.run(1_000)
  return { network, hosts }
}
