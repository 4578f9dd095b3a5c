/**
 * pull-gossip's rooms: a phone wants all its rooms at a pub.
 */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import type * as Streams from '../../addons/entries/stream.js'
import type * as Rooms from '../../addons/entries/rooms.js'
import { RoomIndex } from '../../addons/rooms/storage/room-index.js'
import { built } from '../built.js'
import { firstChanges, textOf, type Document, type System } from './keeper.js'

const { createRooms, journalsInFolder } = await built<typeof Rooms>('rooms')
const { replicate } = await built<typeof Streams>('stream')

const nameOf = (number: number): string => `group-${number}`

export const system: System = {
  async start(journal, host) {
    // All rooms have one `net`, so that a copy of a room's file is a valid room.
    const rooms = await createRooms({ host, journal, options: () => ({ net: 'bench' }), limits: { wantsMax: 100_000 } })
    const open = async (name: string): Promise<Document> => {
      const store = await rooms.open(name)
      const size = (): number => store.names().length
      return {
        write: () => store.register(`message/${size()}`).write(textOf(size())),
        size,
        close: () => store.close()
      }
    }
    return {
      open,
      async create(number) {
        const room = await open(nameOf(number))
        for (let i = 0; i < firstChanges; i += 1) room.write()
        await room.close()
        return nameOf(number)
      },
      follow: () => {},
      join: (socket, isDialer) => void replicate(rooms, socket, isDialer ? { want: true } : { allow: true }),
      loads: () => rooms.statistics().loads,
      close: () => rooms.close()
    }
  },

  async multiply(folder, count) {
    const names = Array.from({ length: count }, (_, number) => nameOf(number))
    const fileOf = (name: string): string => join(folder, 'rooms', `room-${name}.journal`)
    const index = await RoomIndex.open(journalsInFolder(folder))
    const row = index.get(nameOf(0))
    if (row === undefined) throw new Error(`${folder} lacks the room to copy`)
    for (const name of names.slice(1)) copyFileSync(fileOf(nameOf(0)), fileOf(name))
    await Promise.all(names.map((name) => index.save(name, row)))
    await index.close()
    return names
  }
}
