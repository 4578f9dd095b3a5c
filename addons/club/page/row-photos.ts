/**
 * Deletes a person's photo when this device deletes or overwrites the last of their rows that has it.
 *
 * Only this device's own writes count. A row that is missing for another reason may be on its way.
 */
import type { BasicStore } from '../../entries/browser.js'
import { register } from '../../entries/kinds.js'
import type { Identity } from '../../entries/signed.js'
import type { PhotoRows } from '../shared/photo-rows.js'

const photoIds = /\b[\da-f]{32}\b/g

/** Watches a loaded store until it closes. */
export function deletePhotosWithRows(store: BasicStore, identity: Identity, photoRows: PhotoRows): void {
  const prefix = `${identity}/`
  const idsByName = new Map<string, string[]>()
  /** The photos that a row has lost in this turn. The app may still put them into another row. */
  const dropped = new Set<string>()

  function read(name: string): void {
    const ids = JSON.stringify(store.use(register, name).value ?? null).match(photoIds)
    if (ids === null) idsByName.delete(name)
    else idsByName.set(name, ids)
  }

  function deleteDropped(): void {
    for (const ids of idsByName.values()) for (const id of ids) dropped.delete(id)
    const unused = [...dropped]
    dropped.clear()
    if (store.isClosed || photoRows.isAccountDeleted(identity)) return
    for (const id of unused) if (photoRows.get(identity, id) !== null) photoRows.delete(id)
  }

  for (const { kind, name } of store.names(prefix)) if (kind === 'register') read(name)
  store.on('change', ({ kind, name }, from) => {
    if (!name.startsWith(prefix) || (kind !== 'register' && kind !== '-register')) return
    const before = idsByName.get(name) ?? []
    read(name)
    if (from !== null || before.length === 0) return
    if (dropped.size === 0) queueMicrotask(deleteDropped)
    for (const id of before) dropped.add(id)
  })
}
