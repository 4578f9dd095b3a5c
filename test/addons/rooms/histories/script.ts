/**
 * Draws the script of a random history of rooms: its hosts, who dials whom, and its steps.
 *
 * A script is plain data, and stays valid when steps are left out. So a failure can be shrunk.
 */
import { Chance } from '../../../../addons/sim/chance.js'
import type { HostOptions } from '../world.js'
import { indexName } from '../world/disk.js'
import type { Notice, WireOptions } from '../world/wire.js'

/** Besides incrementing a counter, a write may do one of these. */
export type Extra = 'nothing' | 'overwrite' | 'add element' | 'add name' | 'add lasting' | 'add fleeting' | 'remove'

export type Action =
  | { type: 'write'; host: string; name: string; extra: Extra; isHeld: boolean }
  | { type: 'read' | 'drop' | 'review' | 'toggle right' | 'toggle want'; host: string; name: string }
  | { type: 'release' | 'crash' | 'lose power' | 'restart' | 'back up' | 'free disk'; host: string }
  | { type: 'restore'; host: string; isNoticed: boolean }
  | { type: 'fill disk'; host: string; only: string | null }
  | { type: 'cut'; route: number; notice: Notice }
  | { type: 'stall'; route: number }
  | { type: 'reconnect' }

/** An action, and the time that passes after it. */
export type Step = Action & { thenMs: number }

export type Route = { client: string; server: string; wire: WireOptions }

export type Script = {
  seed: number
  isSigned: boolean
  names: string[]
  hosts: HostOptions[]
  routes: Route[]
  /** This server never allows this room, and never opens it. */
  ban: { host: string; name: string }
  steps: Step[]
}

type Focus = { host: string; name: string }

const extras: Extra[] = ['nothing', 'overwrite', 'add element', 'add name', 'add lasting', 'remove', 'remove']

/** A host without `keptMax` keeps no session here. */
const keptLimits = [undefined, 1, 100, 100, 100]

/** How often each action is drawn. */
const weights: Record<Action['type'], number> = {
  'write': 40,
  'read': 4,
  'release': 8,
  'cut': 7,
  'stall': 2,
  'reconnect': 16,
  'crash': 4,
  'lose power': 2,
  'restart': 2,
  'drop': 3,
  'review': 2,
  'toggle right': 3,
  'toggle want': 2,
  'back up': 4,
  'restore': 4,
  'fill disk': 2,
  'free disk': 4
}

/** Each history leaves out some of these groups, because one fault can hide another's damage. */
const faultGroups: Action['type'][][] = [
  ['cut', 'stall'],
  ['crash', 'restart'],
  ['lose power'],
  ['drop'],
  ['review', 'toggle right', 'toggle want'],
  ['back up', 'restore'],
  ['fill disk', 'free disk']
]

export function scriptOf(seed: number): Script {
  const chance = new Chance(seed)
  const numbered = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `${prefix}${i}`)
  const [servers, phones] = [numbered('server-', chance.whole(1, 3)), numbered('phone-', chance.whole(1, 3))]
  const names = numbered('room-', chance.whole(2, 6))
  const setting = {
    seed,
    isSigned: seed % 4 === 0,
    names,
    hosts: [...servers, ...phones].map((host, i) => hostOf(host, chance, keptLimits[(seed + i) % keptLimits.length])),
    routes: routesOf(servers, phones, chance),
    ban: { host: chance.pick(servers), name: chance.pick(names) }
  }
  const omitted = faultGroups.filter(() => chance.odds(0.4)).flat()
  const types = (Object.keys(weights) as Action['type'][]).filter((type) => !omitted.includes(type))
  const urn = types.flatMap((type) => Array.from({ length: weights[type] }, () => type))
  const itsExtras = chance.odds(0.3) ? [...extras, 'add fleeting' as const] : extras
  const anyFocus = (): Focus => ({ host: chance.pick(setting.hosts).host, name: chance.pick(names) })
  let focus = anyFocus()
  const steps = Array.from({ length: chance.whole(10, 80) }, () => {
    // A fault does most harm at the host and room of the step before it.
    if (chance.odds(0.6)) focus = anyFocus()
    const route = chance.whole(0, setting.routes.length - 1)
    const action = actionOf(chance.pick(urn), { ...focus, route, extra: chance.pick(itsExtras) }, chance)
    return { ...action, thenMs: chance.pick([0, 0, 3, 20, 100, 400, 1_500, 5_000]) }
  })
  return { ...setting, steps }
}

function hostOf(host: string, chance: Chance, keptMax: number | undefined): HostOptions {
  const limits = {
    openMax: chance.whole(1, 4),
    idleMs: chance.pick([200, 1_000, 3_000]),
    turnMs: chance.pick([800, 2_000]),
    sessionsMax: chance.whole(1, 4),
    keptMax,
    warmMs: keptMax === 1 ? 10_000 : 1,
    loadsPerSecondMax: chance.pick([2, 20]),
    ...chance.odds(0.3) ? { queuedMax: 200 } : {},
    ...chance.odds(0.15) ? { loadedBytesMax: 2_000 } : {}
  }
  return { host, limits, writeMs: chance.pick([1, 4, 20]), hasSizes: chance.odds(0.5), optionsMs: chance.pick([0, 0, 5, 300]) }
}

/** Servers form a chain, and dial one way or both. A phone dials once or twice, perhaps the same server. */
function routesOf(servers: readonly string[], phones: readonly string[], chance: Chance): Route[] {
  const routes: Route[] = []
  const dial = (client: string, server: string): void => {
    const speed = chance.odds(0.2) ? { bytesPerMs: 10, windowBytes: 500 } : {}
    routes.push({ client, server, wire: { latencyMs: chance.pick([1, 10, 80]), ...speed } })
  }
  servers.reduce((before, server) => {
    dial(server, before)
    if (chance.odds(0.7)) dial(before, server)
    return server
  })
  for (const phone of phones) for (let left = chance.whole(1, 2); left > 0; left -= 1) dial(phone, chance.pick(servers))
  return routes
}

function actionOf(type: Action['type'], given: Focus & { route: number; extra: Extra }, chance: Chance): Action {
  const { host, name, route, extra } = given
  switch (type) {
    case 'write':
      return { type, host, name, extra, isHeld: chance.odds(0.2) }
    case 'read':
    case 'drop':
    case 'review':
    case 'toggle right':
    case 'toggle want':
      return { type, host, name }
    case 'restore':
      return { type, host, isNoticed: chance.odds(0.5) }
    case 'fill disk':
      return { type, host, only: chance.pick([null, indexName, name]) }
    case 'cut':
      return { type, route, notice: chance.pick(['both', 'both', 'client', 'server', 'none']) }
    case 'stall':
      return { type, route }
    case 'reconnect':
      return { type }
    default:
      return { type, host }
  }
}
