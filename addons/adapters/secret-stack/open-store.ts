/**
 * Creates the store of a peer, on the journal of its identity.
 */
import { limits } from '../../../lib/base/limits.js'
import { checkValues, guardCall } from '../../../lib/base/option-rules.js'
import type { Authorize } from '../../../lib/host/core/authorize.js'
import { createStore, type Store } from '../../../lib/host/store/store.js'
import { openJournal } from '../../journal/open.js'
import type { Journal } from '../../../lib/protocol/persistence/journal.js'
import { isIdentity, ownerOf, type Identity } from '../../../lib/protocol/signed/identity.js'
import { ForeignJournalError } from '../../../lib/protocol/signed/seal-journal.js'
import { publicKeyOf } from '../../signed/keys.js'
import type { Signed } from '../../signed/signed.js'
import type { PluginOptions } from './options.js'
import type { Config } from './peer-types.js'

type Options = Omit<PluginOptions, 'name' | 'delayMs' | 'follow' | 'device'>

/** secret-stack closes a connection after this silence, unless it has the option `timers`. */
const inactivityMs = 5_000

/** The bytes of a public key that name its folder. */
const folderBytes = 16

/**
 * Rejects like `openJournal` and `createStore`.
 *
 * A folder's journal belongs to the first identity that used it. Each later one gets a folder inside
 * it, because people restore an identity by replacing the secret of a first start.
 */
export async function openStore(me: Signed, config: Config, options: Options): Promise<Store> {
  checkValues(options, { authorize: guardCall })
  const { journal: place, authorize, ...more } = options
  const pingMs = more.pingMs ?? more.limits?.pingMs ?? Math.min(limits.pingMs, Math.ceil(silenceMsOf(config) / 3))
  const create = (journal: Journal | undefined): Store =>
    createStore({ ...more, pingMs, journal, signed: me, authorize: boundToHandshake(authorize) })
  if (typeof place !== 'string') return create(place)
  const createIn = async (folder: string): Promise<Store> => {
    const journal = await openJournal(folder, { limits: more.limits })
    try {
      return create(journal)
    } catch (error) {
      await new Promise((resolve) => journal.close(resolve))
      throw error
    }
  }
  return createIn(place).catch((error: unknown) => {
    if (!(error instanceof ForeignJournalError)) throw error
    return createIn(`${place}/${folderOf(me.identity)}`)
  })
}

/** The silence after which secret-stack closes a connection. */
export function silenceMsOf({ timers }: Config): number {
  return timers === undefined ? inactivityMs : timers.inactivity || Infinity
}

/** Hexadecimal digits, because some file systems ignore case. */
function folderOf(identity: Identity): string {
  return Array.from(publicKeyOf(identity).subarray(0, folderBytes), (byte) => byte.toString(16).padStart(2, '0')).join('')
}

/** Refuses a host whose identity is not that of the handshake: the peer forwards another's session. */
function boundToHandshake(authorize: Authorize = () => true): Authorize {
  return (stranger) => (isIdentity(stranger.id) && ownerOf(stranger.host) !== stranger.id ? false : authorize(stranger))
}
