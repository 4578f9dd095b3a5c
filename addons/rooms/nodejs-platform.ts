/**
 * Gives rooms in Node their network, folders, stores and clients.
 */
import { misuse } from '../../lib/base/errors.js'
import type { Schema } from '../../lib/base/schema.js'
import { createCore } from '../../lib/host/core/create.js'
import { heapFill } from '../../lib/host/core/heap-watch.js'
import { createStore, type Store } from '../../lib/host/store/store.js'
import { RoomClients } from './clients/room-clients.js'
import { processNetwork } from './nodejs-network.js'
import type { Rooms, ServingPlatform } from './rooms.js'
import { journalsInFolder } from './storage/folder.js'
import type { RoomJournals } from './storage/journals.js'

export function processPlatform<S extends Schema = Schema>(): ServingPlatform<Store<S>> {
  return { network: processNetwork, journalsIn, heapFill, createCore, createStore: createStore<S>, clientsOf }
}

/** A URL would become a folder's name, with its password. */
function journalsIn(path: string): RoomJournals {
  if (/^\s*postgres(ql)?:\/\//i.test(path)) throw misuse("journal is a URL: pass roomsInPostgres(url) of 'pull-gossip/postgres'")
  return journalsInFolder(path)
}

function clientsOf(rooms: Rooms): RoomClients {
  return new RoomClients(rooms)
}
