/**
 * Waits for the image that a running host writes beside its journal.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'

/** Resolves once a journal's folder has an image. A host without one writes it five seconds after its start. */
export async function untilImaged(folder: string): Promise<void> {
  while (!existsSync(join(folder, 'journal.image'))) await setTimeout(50)
}
