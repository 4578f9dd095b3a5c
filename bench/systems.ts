/**
 * All systems by name, and how each is loaded: a rival that is not installed is missing, and no fault.
 */
import { existsSync } from 'node:fs'
import { programAt } from './broker.js'
import type { Make } from './system.js'

type Entry = {
  /** The packages it is made of; none for ours. */
  needs: string[]
  /** A program of the machine's that it talks to. */
  program?: string
  load: () => Promise<Make>
}

const systems = {
  'ours': { needs: [], load: async () => (await import('./systems/ours.js')).make },
  'axon': { needs: ['axon'], load: async () => (await import('./systems/axon.js')).make },
  'masterless': { needs: ['masterless'], load: async () => (await import('./systems/masterless.js')).make },
  'socket.io': { needs: ['socket.io', 'socket.io-client'], load: async () => (await import('./systems/socket-io.js')).make },
  'NATS': {
    needs: ['@nats-io/transport-node'],
    program: 'nats-server',
    load: async () => (await import('./systems/nats.js')).make
  },
  'Redis': { needs: ['redis'], program: 'redis-server', load: async () => (await import('./systems/redis.js')).make },
  'scuttlebutt': { needs: ['scuttlebutt'], load: async () => (await import('./systems/scuttlebutt.js')).make },
  'EBT': { needs: ['epidemic-broadcast-trees'], load: async () => (await import('./systems/ebt.js')).make },
  'yjs': { needs: ['yjs'], load: async () => (await import('./systems/yjs.js')).make },
  'Loro': { needs: ['loro-crdt'], load: async () => (await import('./systems/loro.js')).make },
  'TinyBase': { needs: ['tinybase'], load: async () => (await import('./systems/tinybase.js')).make },
  'automerge': { needs: ['@automerge/automerge'], load: async () => (await import('./systems/automerge.js')).make }
} satisfies Record<string, Entry>

export type SystemName = keyof typeof systems

export const systemNames = Object.keys(systems) as SystemName[]

/** The packages that a system needs and that bench/ has not installed, and its program if the machine has not got it. */
export function missingFor(name: SystemName): string[] {
  const { needs, program }: Entry = systems[name]
  const packages = needs.filter((one) => !isInstalled(one))
  return program === undefined || programAt(program) !== null ? packages : [...packages, program]
}

/** Whether bench/ has a package. One that the project's own tests use does not count, because its version may differ. */
export function isInstalled(packageName: string): boolean {
  return existsSync(new URL(`node_modules/${packageName}/package.json`, import.meta.url))
}

export function makerOf(name: string): Promise<Make> {
  if (!Object.hasOwn(systems, name))
    throw new Error(`there is no system "${name}"; there are ${Object.keys(systems).join(', ')}.`)
  return systems[name as SystemName].load()
}
