/**
 * Gives the names and options by which plain stores, signed stores and groups differ.
 */
import type { Invitation } from '../../../addons/groups/invitation.js'
import { createSecret, openGroup, pubOptions, type Group } from '../../../addons/entries/private.js'
import type { RoomOptions } from '../../../addons/entries/rooms.js'
import { signed } from '../../../addons/entries/signed.js'
import { person } from '../../addons/signed/hosts.js'
import type { Mode } from './sort.js'

export type Role = 'user' | 'pub'

type ModeRules = {
  /** The names of so many rooms. A single store takes its room's name as `net`. */
  rooms(count: number): Promise<string[]>
  /** The name under which peers see a host. */
  hostOf(label: string): string
  optionsOf(label: string, role: Role, room: string): Promise<RoomOptions>
}

/** All cases share the groups, because deriving keys takes time. */
const groups = new Map<string, Group>()
export const invitations: Invitation[] = []

async function groupRooms(count: number): Promise<string[]> {
  while (groups.size < count) {
    const secret = await createSecret()
    const group = await openGroup(secret)
    invitations.push({ id: group.room, room: group.room, secret, ticket: group.ticket })
    groups.set(group.room, group)
  }
  return [...groups.keys()].slice(0, count)
}

async function numberedRooms(count: number): Promise<string[]> {
  return Array.from({ length: count }, (_, i) => `room/${i}`)
}

export const modes: Record<Mode, ModeRules> = {
  plain: { rooms: numberedRooms, hostOf: (label) => label, optionsOf: async (_label, _role, net) => ({ net }) },
  signed: {
    rooms: numberedRooms,
    hostOf: (label) => `${person(label).id}/one`,
    async optionsOf(label, _role, net) {
      return { net, signed: await signed({ keys: person(label).keys, device: 'one', follow: 'all' }) }
    }
  },
  group: {
    rooms: groupRooms,
    hostOf: (label) => label,
    async optionsOf(_label, role, net) {
      const group = groups.get(net)
      return role === 'user' ? { group } : { net, ...pubOptions(group?.ticket) }
    }
  }
}
