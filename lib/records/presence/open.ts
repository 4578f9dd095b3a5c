/**
 * Implements `presence()`: checks its arguments, and shares one listener among a host's places.
 */
import { misuse } from '../../base/errors.js'
import type { Json } from '../../base/json.js'
import type { Core } from '../../host/core/core.js'
import { isSigned } from '../../host/core/inspect.js'
import { watchNames } from '../../host/core/watch-names.js'
import type { BasicStore } from '../../host/store/basic-store.js'
import { isServerName } from '../../protocol/log/server-names.js'
import { checkPrefixFits, Handles } from '../handles.js'
import type { StandardSchema } from '../schema.js'
import { placeOf, stayName, visitorAt } from './names.js'
import { Presence } from './presence.js'
import { Roster } from './roster.js'

const rostersByCore = /* @__PURE__ */ new WeakMap<Core, Map<string, Roster>>()
const handles = /* @__PURE__ */ new Handles('presence', createHandle)

/**
 * Returns the live list of who is at a place, such as `'here/'`. The same arguments give the same
 * handle, so a render may call it. A schema types `who`, and leaves out the entries that it rejects.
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
  return handles.open(store, place, schema) as Presence<Who, Input>
}

function createHandle(store: BasicStore, place: string, schema: StandardSchema | undefined): Presence<unknown> {
  const { core } = store
  if (isSigned(core) && isServerName(place))
    throw misuse('the presence of a signed store cannot be kept from pages: use a prefix without "_server/"')
  checkPrefixFits('presence', store, place, stayName(visitorAt('', core.host, isSigned(core)), core.clock()))
  const rosters = rostersByCore.get(core) ?? watchPlaces(core)
  const roster = rosters.get(place) ?? new Roster(core, place)
  rosters.set(place, roster)
  return new Presence(store, roster, schema)
}

function watchPlaces(core: Core): Map<string, Roster> {
  const rosters = new Map<string, Roster>()
  rostersByCore.set(core, rosters)
  watchNames(core, (kind, name) => {
    const place = kind === 'register' ? placeOf(name, isSigned(core)) : null
    if (place !== null) rosters.get(place)?.take(name)
  })
  return rosters
}
