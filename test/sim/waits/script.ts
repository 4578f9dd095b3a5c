/**
 * Draws the script of a history of waits from a seed.
 *
 * A script is plain data, and any step may be left out. So a failing script can be shrunk, and a
 * story is a script that is written by hand.
 */
import { Chance } from '../../../addons/sim/chance.js'
import { hour, minute, second } from '../../addons/rooms/world.js'
import type { Notice } from '../../addons/rooms/world/wire.js'

/** A machine runs one process at a time. The process's host name is the machine's, until it is renamed. */
export type Machine = 'ann' | 'bob' | 'east' | 'west'

export const machines: readonly Machine[] = ['ann', 'bob', 'east', 'west']

/** How a program creates a stream: with no option, with that option, or with `expected: false`. */
export type Label = 'none' | 'id' | 'host' | 'unexpected'

/** The options of a process. `expect` names the first host of that machine. */
export type Start = { aheadMs?: number; expect?: Machine; hasJournal?: boolean; hearsUndelivered?: boolean }

export type Dial = {
  from: Machine
  to: Machine
  /** The labels at `from` and at `to`. Default: none. */
  labels?: [Label, Label]
  /** Makes the line one-way: the stream at that end has this option set to false. */
  off?: { at: Machine; option: 'send' | 'receive' }
  latencyMs?: number
  /** Whether the line takes seconds for a first sync. */
  isSlow?: boolean
  /** When the stream ends, its program dials again after this time, once. With 0, it dials inside `onEnd`. */
  redialMs?: number
}

export type Action =
  /** `bulk` writes many names, `brief` and `offer` expire after seconds and within the hour, and `note` is a register. */
  | { type: 'write'; at: Machine; what: 'count' | 'bulk' | 'brief' | 'offer' | 'note' }
  | ({ type: 'dial' } & Dial)
  /** These three act on the newest line between two machines. */
  | { type: 'cut'; from: Machine; to: Machine; notice: Notice }
  | { type: 'stall' | 'resume'; from: Machine; to: Machine }
  /** Something connects, says nothing, and hangs up, as a health check does. */
  | { type: 'visit'; at: Machine; label: 'none' | 'unexpected'; stayMs: number }
  /** After `kill` the peers see their connections break. After `power` they notice nothing. */
  | ({ type: 'restart'; at: Machine; how: 'close' | 'leave' | 'kill' | 'power'; isRenamed?: boolean } & Start)
  | { type: 'expect' | 'forget'; at: Machine; whom: Machine }
  | { type: 'follow'; at: Machine; whom: Machine }
  | { type: 'ready'; at: Machine; timeoutMs?: number | undefined }
  | { type: 'settled'; at: Machine; peers?: 'all' | 'connected' | number; timeoutMs?: number | undefined }

/** An action, and the time that passes after it. Without `thenMs`, the next step follows in the same turn. */
export type Step = Action & { thenMs?: number }

/** `nodes` and `rooms` dial one server, `east`, automatically. The programs of all others pipe their own streams. */
export const sorts = ['stores', 'floods', 'signed', 'graphs', 'groups', 'one-way', 'nodes', 'rooms', 'piped-rooms'] as const

export type Script = {
  seed: number
  sort: (typeof sorts)[number]
  starts: Partial<Record<Machine, Start>>
  steps: readonly Step[]
}

const pausesMs = [0, 1, 15, 15, 40, 40, 150, 500, 3 * second, 3 * second, 13 * second, 70 * second]
const timeoutsMs = [undefined, undefined, undefined, 30, second, 20 * second, 2 * minute]

export function scriptOf(seed: number, sort: Script['sort']): Script {
  const author = new Author(new Chance(seed), sort)
  const starts = Object.fromEntries(machines.map((machine) => [machine, author.start(machine)]))
  return { seed, sort, starts, steps: Array.from({ length: 24 }, () => author.steps()).flat() }
}

/** Each history has its own few routes and sorts of trouble, because all of them together would keep every wait stuck. */
class Author {
  readonly #routes: Dial[]
  readonly #hasWrongClocks: boolean
  readonly #hasNames: boolean
  readonly #hasOneServer: boolean

  constructor(private readonly chance: Chance, private readonly sort: Script['sort']) {
    this.#hasOneServer = sort === 'nodes' || sort === 'rooms'
    this.#hasWrongClocks = chance.odds(0.3)
    this.#hasNames = chance.odds(0.4)
    const others = chance.shuffled<[Machine, Machine]>([['ann', 'west'], ['bob', 'east'], ['east', 'west'], ['bob', 'ann']])
    const pairs: [Machine, Machine][] = [['ann', 'east'], ...others.slice(0, chance.whole(0, 3))]
    this.#routes = pairs.filter(([, to]) => !this.#hasOneServer || to === 'east').map(([from, to]) => ({
      from,
      to,
      labels: [chance.pick(['none', 'id', 'id', 'host']), chance.pick(['none', 'none', 'unexpected', 'id'])]
    }))
  }

  start(machine: Machine): Start {
    const { chance } = this
    const route = this.#routes.find(({ from }) => from === machine)
    return {
      ...this.#hasWrongClocks && chance.odds(0.4) && { aheadMs: chance.pick([2 * hour, 2 * hour, 5 * minute, -2 * hour]) },
      ...this.#hasNames && route && chance.odds(0.5) && { expect: route.to },
      ...chance.odds(0.3) && { hasJournal: true },
      ...chance.odds(0.5) && { hearsUndelivered: true }
    }
  }

  /** Some actions that belong together, with short pauses between them, and then any pause. */
  steps(): Step[] {
    const { chance } = this
    const actions = this.#actions(chance.pick(this.#routes))
    return actions.map((action, i) => {
      if (action.thenMs !== undefined) return action
      if (i === actions.length - 1) return { ...action, thenMs: chance.pick(pausesMs) }
      return chance.odds(0.6) ? action : { ...action, thenMs: chance.pick([0, 15, 40, 500]) }
    })
  }

  #actions(route: Dial): Step[] {
    const { chance } = this
    const { from, to } = route
    const at = chance.pick([from, from, to])
    const other = at === from ? to : from
    const cut = (): Action => ({
      type: 'cut',
      from,
      to,
      notice: chance.pick(['both', 'both', 'none', 'none', 'client', 'server'])
    })
    const dial = (): Action[] => [this.#write(other), this.#dial(route)]
    const choices: (() => Step[])[] = [
      () => [this.#write(at)],
      () => dial(),
      () => [...dial(), this.#ready(at)],
      () => [...dial(), this.#ready(at), cut()],
      () => [cut(), ...dial(), this.#ready(at)],
      () => [cut()],
      () => (this.#hasOneServer ? [] : this.#loseOneOfTwo()),
      () => [{ type: 'write', at, what: 'brief' }, { type: 'settled', at, thenMs: chance.pick([40, 70 * second]) }],
      () => [cut(), this.#ready(at)],
      () => [{ type: chance.pick(['stall', 'resume', 'resume']), from, to }],
      () => [this.#ready(at)],
      () => [this.#write(at), this.#settled(at)],
      () => [this.#write(at), this.#settled(at)],
      () => [{ type: 'visit', at, label: chance.pick(['none', 'unexpected']), stayMs: chance.pick([5, 300]) }, this.#ready(at)],
      () => [this.#restart(to), ...dial(), this.#write(from), chance.odds(0.5) ? this.#ready(from) : this.#settled(from)],
      () => [...chance.odds(0.5) ? [this.#dial(route)] : [], this.#write(at), this.#restart(at)],
      () => [{ type: this.#hasNames && chance.odds(0.5) ? 'expect' : 'forget', at, whom: other }]
    ]
    const hasGraphs = this.sort === 'graphs' || this.sort === 'piped-rooms'
    if (hasGraphs)
      choices.push(
        () => this.#follow(at, other),
        () => [this.#ready(at), ...this.#follow(at, other)],
        () => this.#meetFriendOfFriend()
      )
    return chance.pick(choices)()
  }

  /** The model knows of a follow only by the write that comes with it. */
  #follow(at: Machine, whom: Machine): Step[] {
    return [{ type: 'write', at, what: 'count' }, { type: 'follow', at, whom }]
  }

  /** Dials two peers, of which one has the list that brings the other into reach. */
  #meetFriendOfFriend(): Step[] {
    const [from, friend, third] = this.chance.shuffled([...machines]) as [Machine, Machine, Machine]
    const dials = [third, friend].map((to) => this.#dial({ from, to }))
    return [...this.#follow(from, friend), ...this.#follow(friend, third), this.#write(third), ...dials, this.#ready(from)]
  }

  /** Dials both servers, and cuts one line between its hello and its data. */
  #loseOneOfTwo(): Step[] {
    const toWest = { from: 'ann', to: 'west' } as const
    return [
      this.#dial(this.#routes[0] as Dial),
      this.#write('west'),
      { type: 'dial', ...toWest },
      { ...this.#ready('ann'), thenMs: 15 },
      { type: 'cut', ...toWest, notice: 'both' }
    ]
  }

  #write(at: Machine): Action {
    const { chance } = this
    return {
      type: 'write',
      at,
      what: chance.pick(['count', 'count', 'count', 'bulk', 'brief', 'offer', chance.pick(['note', 'count'])])
    }
  }

  #dial(route: Dial): Action {
    const { chance } = this
    return {
      type: 'dial',
      ...route,
      latencyMs: chance.pick([1, 10, 10, 60]),
      ...chance.odds(0.2) && { isSlow: true },
      ...chance.odds(0.25) && { redialMs: chance.pick([0, 0, 200]) },
      ...this.sort === 'one-way' && chance.odds(0.6) &&
        { off: { at: chance.pick([route.from, route.to]), option: chance.pick(['send', 'receive'] as const) } }
    }
  }

  #restart(at: Machine): Action {
    const how = this.chance.pick(['close', 'close', 'leave', 'kill', 'power'] as const)
    return { type: 'restart', at, how, ...this.chance.odds(0.4) && { isRenamed: true }, ...this.start(at) }
  }

  #ready(at: Machine): Action {
    return { type: 'ready', at, timeoutMs: this.chance.pick(timeoutsMs) }
  }

  #settled(at: Machine): Action {
    const { chance } = this
    return {
      type: 'settled',
      at,
      peers: chance.pick(['all', 'all', 'all', 'connected', 1, 2]),
      timeoutMs: chance.pick(timeoutsMs)
    }
  }
}
