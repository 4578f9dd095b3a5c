/**
 * Holds each cell of the table "What works where" in docs/guide/choosing.md, by trying its feature.
 */
import test from 'tape'
import { createStore, type Store, type StoreOptions } from '../../index.js'
import { register, set } from '../../addons/entries/kinds.js'
import { access, audits, bounds, createStore as createPageStore, query, values } from '../../addons/entries/browser.js'
import { allParts, createRooms, type AnyRooms, type RoomOptions, type RoomsOptions } from '../../addons/entries/rooms.js'
import { createRooms as createPageRooms } from '../../addons/rooms/page/index.js'
import { codeOf } from '../support/thrown.js'
import { features, type OpenPeer, type Probe } from './features.js'
import { table } from './what-works-where.js'
import { journalsInMemory } from './world/journals.js'
import { modes } from './world/modes.js'
import type { Mode } from './world/sort.js'
import { WorldTime } from './world/time.js'

type Column = {
  mode: Mode
  /** With this, the store is a room. */
  createRooms?(options: RoomsOptions): Promise<AnyRooms>
  createStore?(options: StoreOptions): unknown
}

const columns: Record<string, Column> = {
  'store': { mode: 'plain' },
  'signed': { mode: 'signed' },
  'group': { mode: 'group' },
  'room': { mode: 'plain', createRooms },
  'store in a page': { mode: 'plain', createStore: createPageStore },
  'room in a page': { mode: 'plain', createRooms: createPageRooms }
}

/** The options that a page passes where a cell names an import. */
const imports: Record<string, object> = {
  '`kinds`': { kinds: [register, set] },
  '`access`': { parts: { access } },
  '`audits`': { parts: { audits } },
  '`bounds`': { parts: { bounds } },
  '`query`': { parts: { query } },
  '`values`': { parts: { values } },
  '`allParts`': { parts: allParts }
}

/** Tries a feature, and resolves with the table's word for what happened. */
async function outcomeOf(column: Column, probe: Probe, imported: object = {}): Promise<string> {
  const [time, mode] = [new WorldTime(), modes[column.mode]]
  const [room = ''] = await mode.rooms(1)
  const hostOf = (label: string) => ({ host: mode.hostOf(label), time: time.clock, now: time.date })
  const openPeer: OpenPeer = async (role, options) => {
    return createStore({ ...hostOf('bob'), ...await time.holdFor(mode.optionsOf('bob', role, room)), ...options })
  }
  const open = async (options: RoomOptions): Promise<unknown> => {
    const given = { ...hostOf('ann'), ...imported }
    const rooms = await column.createRooms?.({ ...given, journal: journalsInMemory(time.clock), options: () => options })
    return rooms?.on('error', () => {}).open(room) ?? (column.createStore ?? createStore)({ ...given, ...options })
  }
  try {
    const store = await time.wait(open({ ...await mode.optionsOf('ann', 'user', room), ...probe.options }))
    return await time.wait(Promise.resolve(probe.use?.(store as Store, openPeer))) === 'differs' ? 'differs' : 'yes'
  } catch (error) {
    return codeOf(error).replace('ERR_OPTION', 'no').replace(/^TypeError: store\.\w+ is not a function$/, 'absent')
  }
}

test('has a probe for each row, and a store for each column', (t) => {
  t.deepEqual([...table.keys()], Object.keys(features))
  for (const row of table.values()) t.deepEqual([...row.keys()], Object.keys(columns))
  t.end()
})

for (const [feature, probes] of Object.entries<Probe[]>(features)) {
  test(`does as the table says when a store uses ${feature}`, async (t) => {
    for (const [name, column] of Object.entries(columns)) {
      const cell = table.get(feature)?.get(name) ?? ''
      for (const probe of probes) {
        t.equal(await outcomeOf(column, probe), cell in imports ? 'no' : cell, name)
        if (cell in imports) t.equal(await outcomeOf(column, probe, imports[cell]), 'yes', `${name}, with ${cell}`)
      }
    }
  })
}
