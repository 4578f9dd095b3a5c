/**
 * Deletes all that an identity has written: its own names, and its part of each shared one, such as a like.
 */
import { isGossipError } from '../../../lib/base/errors.js'
import type { BasicStore } from '../../entries/browser.js'
import { isIdentity, type Identity } from '../../entries/signed.js'
import { deletedAccounts } from '../shared/photo-rows.js'

/** Leaves the mark of a deleted account, and the counters that expire, which a signed store cannot delete. */
export async function deleteOwnValues(store: BasicStore, identity: Identity): Promise<void> {
  const isOwned = (name: string): boolean => name[identity.length] === '/' && isIdentity(name.slice(0, identity.length))
  await store.deleteAll({ prefix: `${identity}/` }).catch(unlessUndeletable)
  for await (const { kind, name } of store.entries()) {
    if (isOwned(name) || name === deletedAccounts) continue
    try {
      store.delete({ kind, name })
    } catch (error) {
      unlessUndeletable(error)
    }
  }
}

function unlessUndeletable(error: unknown): void {
  if (!isGossipError(error) || error.code !== 'ERR_OPTION') throw error
}
