/**
 * Generates a history from a seed: the actions and failures of hosts, as plain data. Any step can
 * be removed, so a failing history can be shrunk.
 */
import { Chance } from './chance.js'

export type Setup = {
  /** Where the host remembers: nowhere, or in a journal that is durable so far. */
  journal: 'none' | 'batch' | 'sync'
  /** Whether several readers share its core: two stores and a bus. Else it is a store alone. */
  shared: boolean
}

/** What somebody does to a host, or within a listener of it. */
export type Deed =
  | { do: 'count'; name: string; by: number }
  | { do: 'write'; name: string }
  | { do: 'clear'; name: string }
  | { do: 'add' | 'delete'; name: string; element: string }
  | { do: 'emit'; times: number }
  | { do: 'close' }
  | { do: 'link' }

/** One step; `host` and `other` are places in the list of hosts, `ms` is how long nothing else happens afterwards: at 0 the next step is in the same turn. */
export type Step =
  & { host: number; other: number; ms: number }
  & (
    | Deed
    | { do: 'listen'; event: string; deed: Deed }
    | { do: 'cut' | 'stall' | 'settle' | 'store' | 'read' | 'copy' | 'crash' | 'blackout' | 'tear' | 'start' | 'fill' | 'lie' }
    | { do: 'clock'; aheadMs: number }
  )

export type History = { seed: number; hosts: Setup[]; bufferMax: number; latencyMs: number; steps: Step[] }

const deeds = ['count', 'write', 'clear', 'add', 'delete', 'emit', 'close', 'link']

export function isDeed<T extends { do: string }>(step: T): step is Extract<T, Deed> {
  return deeds.includes(step.do)
}

const events = ['change', 'connect', 'sync', 'disconnect', 'coherent', 'incoherent']
const hour = 3_600_000

/** Each sort of step with what is told of it beside hosts and time. */
const sorts: Record<Step['do'], (chance: Chance, name: string) => object> = {
  count: (chance, name) => ({ name, by: chance.pick([1, 1, 1, -1]) * chance.whole(1, 9) }),
  write: (_, name) => ({ name }),
  clear: (_, name) => ({ name }),
  add: (chance, name) => ({ name, element: chance.pick(['x', 'y', 'z']) }),
  delete: (chance, name) => ({ name, element: chance.pick(['x', 'y', 'z']) }),
  emit: (chance) => ({ times: chance.whole(1, 15) }),
  listen: (chance, name) => ({
    event: chance.pick(events),
    deed: deedOf(chance, chance.pick(['count', 'write', 'add', 'emit', 'close', 'close', 'link']), name)
  }),
  clock: (chance) => ({ aheadMs: chance.pick([-hour, -1_000, 1_000, 3 * hour]) }),
  link: () => ({}),
  close: () => ({}),
  start: () => ({}),
  cut: () => ({}),
  stall: () => ({}),
  settle: () => ({}),
  store: () => ({}),
  read: () => ({}),
  copy: () => ({}),
  crash: () => ({}),
  blackout: () => ({}),
  tear: () => ({}),
  fill: () => ({}),
  lie: () => ({})
}

function deedOf(chance: Chance, sort: Deed['do'], name: string): Deed {
  return { do: sort, ...sorts[sort](chance, name) } as Deed
}

function stepOf(chance: Chance, sort: Step['do']): Step {
  const place = { host: chance.whole(0, 5), other: chance.whole(0, 5), ms: chance.pick([0, 0, 1, 20, 300, 2_000]) }
  return { do: sort, ...sorts[sort](chance, chance.pick(['a', 'b', 'brief', 'hourly'])), ...place } as Step
}

/** The history of a seed. Each has a few sorts of steps that come often in it: what needs several of one sort is found sooner so than by an even mixture. */
export function historyOf(seed: number): History {
  const chance = new Chance(seed)
  const all = Object.keys(sorts) as Step['do'][]
  const often = Array.from({ length: chance.whole(2, 5) }, () => chance.pick(all))
  const hosts = Array.from({ length: chance.whole(2, 3) }, (): Setup => ({
    journal: chance.pick(['none', 'none', 'batch', 'sync']),
    shared: chance.odds(0.6)
  }))
  const pairs = chance.odds(0.7) ? [[0, 0], [1, 0], [0, 1]] : []
  const links = pairs.map(([host = 0, other = 0]): Step => ({ do: 'link', host, other, ms: 100 }))
  const steps = Array.from(
    { length: chance.whole(3, 30) },
    () =>
      stepOf(
        chance,
        chance.odds(0.7) ? chance.pick(often) : chance.pick(['count', 'count', 'emit', 'start', 'link', chance.pick(all)])
      )
  )
  return { seed, hosts, bufferMax: chance.pick([5, 10, 1_000]), latencyMs: chance.pick([0, 5, 50]), steps: [...links, ...steps] }
}
