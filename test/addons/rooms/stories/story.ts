/**
 * Defines what a story of rooms is, and the steps that many stories share.
 */
import { Follows } from '../../../../lib/protocol/signed/follows.js'
import type { Cryptography } from '../../../../lib/protocol/signed/cryptography.js'
import { nodeCryptography } from '../../../../addons/signed/node-crypto.js'
import { Signed } from '../../../../addons/signed/signed.js'
import type { Person } from '../../signed/hosts.js'
import type { Host, HostOptions, World } from '../world.js'

/** A scripted history. `play` returns what it saw, which must equal `right`. */
export type Story = { right: unknown; isSlow?: true; play(world: World): Promise<unknown> }

/** Stories by the names of their tests. */
export type Stories = Record<string, Story>

/** Starts two hosts, and lets the first dial the second. */
export async function pair(
  world: World,
  client: string | HostOptions = 'ann',
  server: string | HostOptions = 'pub'
): Promise<[Host, Host]> {
  const hosts: [Host, Host] = [await world.start(client), await world.start(server)]
  world.connect(...hosts)
  return hosts
}

/** Reads a room's counter from a copy of each host's disk. */
export async function countsAt(hosts: readonly Host[], name?: string): Promise<(number | null)[]> {
  const counts = []
  for (const host of hosts) counts.push(await host.storedCount(name))
  return counts
}

/** Returns how many rooms these hosts load during `act`. */
export async function loadsDuring(hosts: readonly Host[], act: () => Promise<void>): Promise<number> {
  const loads = (): number => hosts.reduce((sum, { disk }) => sum + disk.loads.length, 0)
  const before = loads()
  await act()
  return loads() - before
}

export function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `room-${i}`)
}

/** Reading a key takes longer than a load. */
const cryptographies = new Map<string, Cryptography>()

/** Like `signed()`, but without its promises, which need real time. */
export function signedBy({ id, secret }: Person, follow: readonly Person[] | 'all'): Signed {
  const follows = new Follows(follow === 'all')
  for (const one of [id, ...follow === 'all' ? [] : follow.map((followed) => followed.id)]) follows.set(one, true)
  const cryptography = cryptographies.get(id) ?? nodeCryptography(secret.export({ format: 'der', type: 'pkcs8' })) as Cryptography
  cryptographies.set(id, cryptography)
  return new Signed(id, cryptography, follows, 'd')
}

/** A host whose rooms are signed. Each load reads `follow` again. */
export function signer(host: string, person: Person, follow: readonly Person[] | 'all'): HostOptions {
  return { host, options: () => ({ signed: signedBy(person, follow) }) }
}
