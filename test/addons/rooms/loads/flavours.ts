/**
 * Hosts whose rooms are plain or signed, and are put away a second after their last use.
 */
import { signed } from '../../../../addons/entries/signed.js'
import { person } from '../../signed/hosts.js'
import { second, type Host, type HostOptions, type World } from '../world.js'
import { room } from '../world/host.js'

export type Flavour = 'plain' | 'signed'

export const flavours: readonly Flavour[] = ['plain', 'signed']

export function hostOf(flavour: Flavour, host: string, idleMs = second): HostOptions {
  if (flavour === 'plain') return { host, limits: { idleMs } }
  const { keys } = person(host)
  return { host, limits: { idleMs }, options: async () => ({ signed: await signed({ keys, follow: 'all', device: 'one' }) }) }
}

/** Long enough for a write to reach the peer, and for both ends to put the room away. */
export function rest(world: World, ms = 4 * second): Promise<void> {
  return world.run(ms)
}

/** The size of the room's file. */
export function bytesOf({ disk }: Host): number {
  return disk.backup().get(room)?.bytes?.length ?? 0
}

/** The size that the room's file would have after a compaction. */
export async function liveBytesOf(world: World, host: Host): Promise<number> {
  const aside = world.aside()
  const copy = await aside.start(host.options, { backup: host.disk.backup() })
  await aside.wait((await copy.open()).compact())
  return bytesOf(copy)
}

/** The authors of the counter `n`. */
export function authorsOf(host: Host): Promise<string[] | null> {
  return host.stored((store) => store.explain('n').flatMap(({ cells }) => cells.map(({ author }) => author)))
}
