/**
 * Stories of views that search the text which a room has stored.
 */
import { assertSearchable, insertOddRows } from '../../../addons/records/odd-rows.js'
import { allModes, groupRoom, inRoom, type Story } from '../fleet.js'

export const searches = {
  async 'finds rows with escaped text by a search when their rooms were loaded from the log'(fleet) {
    const [writer, reader] = [await fleet.user(), await fleet.user()]
    for (const name of allModes) await inRoom(writer, insertOddRows, name)
    await fleet.visit(writer, await fleet.server())
    const server = await fleet.server()
    await reader.open(groupRoom)
    await fleet.visit(reader, server)
    // A server cannot read a private room.
    for (const name of allModes) await inRoom(name === groupRoom ? reader : server, assertSearchable, name)
  }
} satisfies Record<string, Story>
