/**
 * Implements `presence()`: checks its arguments, and shares one listener among a host's places.
 */
import { misuse } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import { WeakValues } from '../weak-values.js'
import { checkArguments, checkPrefixFits } from '../handle-cache.js'
import { namingOf, type RowNaming } from '../row-naming.js'
import { isServerName, portOf, type BasicStore, type Port } from '../port.js'
import type { StandardSchema } from '../schema.js'
import { placeOf, stayName, visitorAt } from './names.js'
import { Presence } from './presence.js'
import { Roster } from './roster.js'

/** The places of one host. Only handles, subscriptions and calls of `here` keep a roster in memory. */
type Places = { naming: RowNaming; rosters: WeakValues<string, Roster> }

const placesByPort = /* @__PURE__ */ new WeakMap<Port, Places>()

/**
 * Returns the live list of who is at a place, such as `'here/'`. The same arguments give the same
 * handle, so a render may call it. A schema types `who`, and leaves out the entries that it rejects.
 *
 * If clocks differ by minutes or more, an entry is listed only after two of its heartbeats, which
 * can take a minute. A client's `list` goes by the entries' expiries, so it may miss a store whose
 * clock is wrong, or still show that store after a crash.
 *
 * @throws GossipError `ERR_OPTION` if an argument is not valid, or the store lacks registers.
 * @example
 * ```ts
 * import { createStore } from 'pull-gossip'
 * import { presence } from 'pull-gossip/records'
 *
 * const store = createStore({ host: 'alpha' })
 * const online = presence(store, 'here/')
 * const leave = online.here('Ann')
 * console.log(online.value.map(([, who]) => who).join()) // prints: Ann
 * leave()
 * await store.close()
 * ```
 */
export function presence<Who = Json, Input = Who>(
  store: BasicStore,
  place: `${string}/`,
  schema?: StandardSchema<Input, Who>
): Presence<Who, Input> {
  checkArguments('presence', store, place, schema)
  const port = portOf(store)
  const { naming, rosters } = placesByPort.get(port) ?? watchPlaces(port)
  const roster = rosters.obtain(place, () => {
    checkPlace(store, place, naming)
    return new Roster(port, naming, place)
  })
  return roster.handles.obtain(store, schema, () => new Presence(store, roster, schema)) as Presence<Who, Input>
}

function checkPlace(store: BasicStore, place: string, naming: RowNaming): void {
  const { host, clock } = portOf(store)
  if (naming.sort === 'timeline' && isServerName(place))
    throw misuse('the presence of a signed store cannot be hidden from clients: use a prefix without "_server/"')
  checkPrefixFits('presence', store, place, stayName(visitorAt('', host, naming), clock()))
}

/** In a signed store, a place has the stays of all identities, as a timeline has their rows. */
function watchPlaces(port: Port): Places {
  const places = { naming: namingOf(port, ''), rosters: new WeakValues<string, Roster>() }
  placesByPort.set(port, places)
  const rosterOf = (name: string): Roster | undefined => {
    const place = placeOf(name, places.naming)
    return place === null ? undefined : places.rosters.get(place)
  }
  port.watchRegisters((name) => rosterOf(name)?.take(name))
  port.watchExpiringWrites((name, write, isStored) => rosterOf(name)?.hear(name, write, isStored))
  port.hidden.watch(() => places.rosters.values().forEach((roster) => roster.markStale()))
  return places
}
