/**
 * Implements the store of a room in a page. It has the calls of `Store`, so that one set of types
 * fits pages and Node. A page loads the large calls only if it passes their parts.
 */
import { misuse, type GossipError } from '../../../lib/base/errors.js'
import type { Query } from '../../../lib/base/query.js'
import { BasicStore } from '../../../lib/host/store/basic-store.js'
import { compact } from '../../../lib/host/store/compact.js'
import { set } from '../../../lib/host/store/handles/set.js'
import { register } from '../../../lib/host/store/repairs/skewed-registers.js'
import type { SharedStoreOptions } from '../../../lib/host/store/options.js'
import type { LiveQuery } from '../../../lib/host/store/query/live-query.js'
import type { Store } from '../../../lib/host/store/store.js'
import type { RoomParts } from '../parts.js'

/** The compiler notices when `Store` gets a call that this class lacks. */
export class PageStore extends BasicStore implements Record<Exclude<keyof Store, keyof BasicStore>, unknown> {
  constructor(options: SharedStoreOptions, private readonly parts: RoomParts) {
    super(options, () => options.gossip, [register, set])
  }

  compact(): Promise<void> {
    return compact(this)
  }

  query(options?: Query): LiveQuery {
    if (this.parts.query === undefined) throw lacking('query', '{ query }', 'pull-gossip/browser')
    return this.parts.query(this, options)
  }

  explain(): never {
    throw lacking('explain')
  }

  async exportTo(): Promise<never> {
    throw lacking('exportTo')
  }

  async importFrom(): Promise<never> {
    throw lacking('importFrom')
  }
}

function lacking(call: string, parts = 'allParts', entry = 'pull-gossip/rooms'): GossipError {
  return misuse(`${call} needs a part in a page: pass createRooms({ parts: ${parts} }), imported from ${entry}`)
}
