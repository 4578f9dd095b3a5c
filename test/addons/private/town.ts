/**
 * Phones and a pub with rooms, in virtual time. Each phone has a map of groups, as the manual says.
 */
import { openGroup, pubOptions, roomOf, type Group } from '../../../addons/entries/private.js'
import type { RoomOptions } from '../../../addons/entries/rooms.js'
import { minute, World, type ConnectOptions, type Host, type Wire } from '../rooms/world.js'

export type Phone = Host & { groups: Map<string, Group> }

export class Town {
  readonly world = new World()
  readonly tickets = new Map<string, string>()
  readonly pub = this.world.host({
    host: 'pub',
    options: (name) => pubOptions(this.tickets.get(name)),
    allow: (name) => this.tickets.has(name)
  })

  /** Starts the pub with the ticket of this secret. */
  static async open(secret: string): Promise<{ town: Town; group: Group }> {
    const [town, group] = [new Town(), await openGroup(secret)]
    await town.admit(group.ticket)
    await town.pub.start()
    return { town, group }
  }

  async admit(ticket: string): Promise<void> {
    this.tickets.set(await roomOf(ticket), ticket)
  }

  /** Starts a phone that has these groups. */
  async phone(host: string, known: Group[], more: RoomOptions = {}): Promise<Phone> {
    const groups = new Map(known.map((group) => [group.room, group]))
    return Object.assign(await this.world.start({ host, options: (name) => ({ ...more, group: groups.get(name) }) }), { groups })
  }

  /** Connects until all rooms are put away again. */
  async visit(phone: Host, options: ConnectOptions = {}): Promise<Wire> {
    const wire = this.world.connect(phone, this.pub, options)
    await this.world.run(2 * minute)
    wire.cut()
    await this.world.run(minute)
    return wire
  }
}
