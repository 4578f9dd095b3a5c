/**
 * Finishes an `erase` that the catalog has recorded: empties the journals, the receipts, and last the catalog.
 */
import { emptyContents, type Contents } from '../catalog.js'
import type { GroupsContext } from '../context.js'
import { eraseReceipts } from '../pub/ack-receipts.js'
import { HeldJournal } from './held-journal.js'

/** Several tabs may do this at once. Each empties a journal only while the same `erase` is still recorded. */
export async function finishErasing(context: GroupsContext): Promise<void> {
  const { catalog } = context
  const { epoch, journals } = catalog.value
  const isDue = (contents: Contents): boolean => contents.isErasing && contents.epoch === epoch
  let slot = 0
  while (slot < journals.length && isDue(catalog.value)) {
    const isEmptied = await empty(context, slot, isDue)
    if (isEmptied) slot += 1
    await catalog.refresh()
  }
  if (isDue(catalog.value)) await eraseReceipts(context.device)
  await catalog.update((draft) => {
    if (isDue(draft)) Object.assign(draft, emptyContents())
  })
}

/** Drops all rooms of a journal. Resolves with false if another tab has got in the way. */
async function empty(context: GroupsContext, slot: number, isDue: (contents: Contents) => boolean): Promise<boolean> {
  const journal = await HeldJournal.take(context, slot, 'anybody')
  if (journal === null) return false
  try {
    if (!isDue(context.catalog.value)) return false
    await journal.dropAll()
    return true
  } catch (error) {
    if (journal.isClosed) return false
    throw error
  } finally {
    await journal.close()
  }
}
