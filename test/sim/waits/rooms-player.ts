/**
 * Plays a script with hosts that pipe their own streams of rooms. Each stream carries two plain
 * rooms, a follow graph and a private group. Each write and each call is made in all four.
 *
 * 1. When `ready` resolves, the room holds what the peer of each stream held, if that stream wanted
 *    rooms at the call. A stream that has failed is excused if the room has another peer.
 * 2. `settled` names only hosts that hold the caller's writes.
 * 3. A call rejects only at its timeout or at `close`, and `ready` ends once all routes work.
 */
import type { Store } from '../../../index.js'
import { second, type Host, type Wire } from '../../addons/rooms/world.js'
import { nextMoment, type Moment } from './line.js'
import { group, Mode, nameOf } from './modes.js'
import { Player, type Restart } from './player.js'
import { machines, type Action, type Dial, type Machine, type Script } from './script.js'
import { dataOf, Writer, type Data, type Shared, type Write } from './writes.js'

const rooms = new Map<string, Script['sort']>([
  ['lunch', 'stores'],
  ['dinner', 'stores'],
  ['club', 'graphs'],
  [group.room, 'groups']
])

/** An open room in one process. */
class Room extends Writer {
  protected readonly data: Data

  constructor(readonly title: string, readonly store: Store, readonly mode: Mode, shared: Shared) {
    super(store.host, () => store.now(), shared)
    this.data = dataOf(store)
  }
}

/** One process. All have their rooms in the same order. */
type Member = { host: Host; rooms: Room[]; isClosed: boolean }

type Connection = {
  dial: Dial
  from: Member
  to: Member
  wire: Wire
  /** What each room of `to` held when the streams were created. */
  offered: Write[][]
  createdAt: Moment
  /** When the stream of `from` ended. */
  endedAt: Moment
  /** Whether the line was ever cut or stalled. */
  wasDisturbed: boolean
}

export class RoomsPlayer extends Player {
  readonly #shared = new Map([...rooms.keys()].map((name): [string, Shared] => [name, { writes: [], clocks: [] }]))
  readonly #members = new Map<Machine, Member>()
  readonly #connections: Connection[] = []
  readonly #pending = new Set<{ name: string; member: Member }>()
  /** The mode of each room's latest load. */
  readonly #modes = new Map<string, Mode>()

  protected async begin(): Promise<void> {
    for (const machine of machines) {
      const options = (name: string): Mode['options'] => {
        const sort = rooms.get(name) ?? 'stores'
        const mode = new Mode(sort, machine, nameOf(sort, machine))
        this.#modes.set(name, mode)
        return mode.options
      }
      // With few sessions, the rooms take turns.
      const limits = this.script.seed % 3 === 0 ? { sessionsMax: 2 } : {}
      await this.#start(machine, this.world.host({ host: machine, options, limits }))
    }
  }

  protected act(action: Exclude<Action, Restart>): void {
    switch (action.type) {
      case 'write':
        return this.#on(action.at).rooms.forEach((room) => room.write(action.what))
      case 'follow':
        return this.#on(action.at).rooms.forEach(({ mode }) => mode.follow(action.whom))
      case 'dial':
        return this.#dial(action)
      case 'cut':
      case 'stall':
      case 'resume':
        return this.#disturb(action)
      case 'ready':
        return this.#ready(this.#on(action.at), action.timeoutMs)
      case 'settled':
        return this.#settled(this.#on(action.at), action)
      default:
    }
  }

  protected async restart({ at, how }: Restart): Promise<void> {
    const member = this.#on(at)
    member.isClosed = true
    if (how === 'close' || how === 'leave') await this.world.wait(member.host.close())
    // A dead process must not hear that its connections have ended.
    member.host.process.kill()
    for (const one of this.#connections.filter(({ from, to }) => from === member || to === member)) {
      one.wire.cut(how === 'power' ? 'none' : 'both')
    }
    await this.#start(at, member.host)
  }

  protected run(ms: number): Promise<void> {
    return this.world.run(ms)
  }

  /** Lets the dead lines time out, and then dials each route once more. */
  protected async finish(): Promise<void> {
    for (const { wire } of this.#connections) wire.resume()
    await this.run(70 * second)
    const routes = [...new Map(this.#connections.map(({ dial: { from, to } }) => [from + to, { from, to }])).values()]
    const clients = new Set(routes.map(({ from }) => this.#on(from)))
    for (const route of routes) this.#dial(route)
    for (const client of clients) this.#ready(client, undefined)
    await this.run(10 * second)
    for (const { name, member } of this.#pending)
      if (clients.has(member) && name.startsWith('ready')) this.report(name, ['hangs although nothing holds it up'])
  }

  #on(machine: Machine): Member {
    return this.#members.get(machine) as Member
  }

  async #start(machine: Machine, host: Host): Promise<void> {
    const member: Member = { host, rooms: [], isClosed: false }
    await host.start()
    for (const [name, shared] of this.#shared) {
      const title = `${name === group.room ? 'the group' : name} at ${machine}`
      member.rooms.push(new Room(title, await host.open(name), this.#modes.get(name) as Mode, shared))
    }
    this.#members.set(machine, member)
  }

  #dial({ redialMs, ...dial }: Dial): void {
    const [from, to] = [this.#on(dial.from), this.#on(dial.to)]
    if (from.isClosed || to.isClosed) return
    const { labels: [label] = ['none'], latencyMs = 10, isSlow = false } = dial
    const onEnd = (): void => {
      connection.endedAt = nextMoment()
      if (redialMs === 0) this.#dial(dial)
      else if (redialMs !== undefined) from.host.process.after(redialMs, () => this.#dial(dial))
    }
    const client = { want: true, onEnd, ...label !== 'none' && { id: `to-${dial.to}` } }
    const wire = this.world.connect(from.host, to.host, { client, latencyMs, bytesPerMs: isSlow ? 10 : 1_000 })
    const offered = to.rooms.map(({ held }) => held)
    const connection = { dial, from, to, wire, offered, createdAt: nextMoment(), endedAt: Infinity, wasDisturbed: false }
    this.#connections.push(connection)
  }

  #disturb(action: Extract<Action, { type: 'cut' | 'stall' | 'resume' }>): void {
    const newest = this.#connections.filter(({ dial }) => dial.from === action.from && dial.to === action.to).at(-1)
    if (newest === undefined) return
    newest.wasDisturbed ||= action.type !== 'resume'
    if (action.type === 'cut') newest.wire.cut(action.notice)
    else newest.wire[action.type]()
  }

  #ready(member: Member, timeoutMs: number | undefined): void {
    const awaited = this.#connections.filter(({ from, endedAt }) => from === member && endedAt === Infinity)
    for (const [i, room] of member.rooms.entries()) {
      const reachAtCall = room.mode.reach()
      const faultsOf = (one: Connection): string[] => {
        if (hasFailed(one) && this.#hasStandIn(one)) return []
        const isFollowed = hasFailed(one) ? reachAtCall : room.mode.reach()
        const write = room.lacking(one.offered[i]?.filter(({ by }) => isFollowed(by)) ?? [])
        return write === undefined ? [] : [`resolves without ${write.name} of ${one.dial.to}`]
      }
      this.#watch(
        `ready of ${room.title}`,
        member,
        timeoutMs,
        room.store.ready({ timeoutMs }).then(() => awaited.flatMap(faultsOf))
      )
    }
  }

  /** Whether the client has had another peer since a stream was created, or has ever been dialled. */
  #hasStandIn({ from, to, createdAt }: Connection): boolean {
    return this.#connections.some((other) => {
      if (other.from === from) return other.to !== to && other.endedAt > createdAt
      return other.to === from
    })
  }

  #settled(member: Member, { peers, timeoutMs }: Extract<Action, { type: 'settled' }>): void {
    for (const [i, { title, store, ownWrites }] of member.rooms.entries()) {
      const hasWrites = (name: string): boolean =>
        this.#connections.flatMap(({ from, to }) => [from.rooms[i], to.rooms[i]])
          .some((room) => room?.name === name && room.lacking(ownWrites) === undefined)
      const faultsOf = (named: string[]): string[] =>
        named.filter((name) => !hasWrites(name)).map((name) => `names ${name}, which lacks a write`)
      this.#watch(`settled of ${title}`, member, timeoutMs, store.settled({ peers, timeoutMs }).then(faultsOf))
    }
  }

  #watch(name: string, member: Member, timeoutMs: number | undefined, result: Promise<string[]>): void {
    const call = { name, member }
    this.#pending.add(call)
    void this.judge(name, member, timeoutMs, result).then(() => this.#pending.delete(call))
  }
}

function hasFailed({ to, wasDisturbed }: Connection): boolean {
  return to.isClosed || wasDisturbed
}
