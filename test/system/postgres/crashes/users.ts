/**
 * Plays the users of a crash history over real WebSockets. Each dial reaches a random server.
 */
import { WebSocket } from 'ws'
import { createClient } from '../../../../addons/entries/client.js'
import { createSecret, openGroup } from '../../../../addons/entries/private.js'
import { createRooms, type RoomOptions, type Rooms, type RoomsConnection } from '../../../../addons/entries/rooms.js'
import { createKeys, signed } from '../../../../addons/entries/signed.js'
import type { Chance } from '../../../../addons/sim/chance.js'
import { deadlineMs, until } from '../../../support/deadline.js'
import { inRoom } from '../fleet.js'
import { journalsInMaps } from '../journals.js'
import { Oracle } from './oracle.js'

export const group = await openGroup(await createSecret())
const names = ['plain', 'signed', group.room]
const limits = { idleMs: 400, backoffMsMax: 500, dialMs: 2_000, closeMs: 200 }

type Member = { rooms: Rooms; connection: RoomsConnection }

export class Users {
  readonly oracle = new Oracle()
  readonly faults: string[] = []
  readonly #members: Member[] = []
  readonly #client: ReturnType<typeof createClient>
  /** The client counts once under each name. */
  readonly #clientNames: string[] = []
  readonly #unsure = new Set<string>()
  #hosts = 0

  constructor(private readonly addresses: string[], private readonly chance: Chance) {
    this.#client = createClient({ connect: () => `${chance.pick(addresses)}/client`, WebSocket })
    this.#client.on('unsure', (writes) => writes.forEach(({ name }) => this.#unsure.add(name)))
    this.#client.on('error', () => {}).on('backoff', () => {})
  }

  /** Adds a user that keeps its copy. */
  async addMember(keepsRoomsOpen: boolean): Promise<void> {
    const rooms = await this.#start()
    for (const name of names) await rooms.open(name).then((store) => (keepsRoomsOpen ? undefined : store.close()))
    this.#members.push({ rooms, connection: this.#dial(rooms) })
  }

  /** Makes a write of the client, and one of a member or a passer-by. Waits a while for the latter's confirmation. */
  async act(): Promise<void> {
    const { chance } = this
    const [name, { rooms, connection }] = [chance.pick(names), chance.pick(this.#members)]
    this.#client.counter(`client${this.#clientNames.length}`).increment()
    this.#clientNames.push(`client${this.#clientNames.length}`)
    if (chance.odds(0.4)) return this.#passBy(name)
    const confirm = await inRoom(rooms, (store) => this.oracle.write(store, name, true), name)
    if (await isReady(connection)) confirm()
  }

  /** Waits until a reader has all that the members must bring back. The members open and dial nothing for it. */
  async settle(): Promise<void> {
    this.#client.reconnect()
    await this.#client.settled({ timeoutMs: deadlineMs }).catch(({ code }: { code: string }) => {
      if (code === 'ERR_TIMEOUT') this.faults.push('the client never settles')
    })
    const reader = await this.#start()
    this.#dial(reader)
    for (const rooms of [reader, ...this.#members.map(({ rooms }) => rooms)]) {
      const stores = await Promise.all(names.map(async (name) => ({ name, store: await rooms.open(name) })))
      const faults = (): string[] => stores.flatMap(({ name, store }) => this.oracle.finalFaultsOf(store, name))
      if (this.faults.length === 0)
        await until('all has arrived', () => faults().length === 0).catch(() => this.faults.push(...faults()))
    }
    await reader.close()
  }

  /** Checks what a server has, with no other user left to mend it. */
  async judge(address: string): Promise<void> {
    const reader = await this.#start()
    const stores = await Promise.all(names.map(async (name) => ({ name, store: await reader.open(name) })))
    await reader.connect(address).ready({ timeoutMs: deadlineMs })
    for (const { name, store } of stores) this.faults.push(...this.oracle.finalFaultsOf(store, name))
    const plain = await reader.open('plain')
    for (const name of this.#clientNames) {
      const [{ value }, least] = [plain.counter(name), this.oracle.hasLosses || this.#unsure.has(name) ? 0 : 1]
      if (value < least || value > 1) this.faults.push(`${name} counts ${value}`)
    }
    await reader.close()
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#client.close(), ...this.#members.map(({ rooms }) => rooms.close())])
  }

  /** This user has no copy, writes once, and never returns. So no peer mends what a server loses. */
  async #passBy(name: string): Promise<void> {
    const rooms = await this.#start()
    const [store, dialledAt, connection] = [await rooms.open(name), this.oracle.tick(), this.#dial(rooms)]
    if (await isReady(connection)) {
      this.faults.push(...this.oracle.faultsOf(store, name, dialledAt))
      const confirm = this.oracle.write(store, name, false)
      if (await isReady(connection)) confirm()
    }
    connection.close()
    await rooms.close()
  }

  async #start(): Promise<Rooms> {
    const keys = await createKeys()
    const options = async (name: string): Promise<RoomOptions> => {
      if (name === 'signed') return { signed: await signed({ keys, follow: 'all' }) }
      return name === 'plain' ? {} : { group }
    }
    const rooms = await createRooms({ host: `user${this.#hosts += 1}`, journal: journalsInMaps(), options, limits })
    return rooms.on('error', () => {}).on('stalled', () => {})
  }

  #dial(rooms: Rooms): RoomsConnection {
    const connection = rooms.connect(() => this.chance.pick(this.addresses))
    // Without a listener, each failed dial is a warning.
    connection.status.subscribe(() => {})
    return connection
  }
}

function isReady(connection: RoomsConnection): Promise<boolean> {
  return connection.ready({ timeoutMs: 3_000 }).then(() => true, () => false)
}
