/**
 * Lets a test give its files times that differ.
 */
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from './deadline.js'
import { scratchFolder } from './scratch.js'

/** Waits until the file system's clock has moved on from the last change of `file`. */
export async function untilLaterThan(file: string): Promise<void> {
  const probe = join(scratchFolder(), 'probe')
  await until('file times have moved on', () => {
    writeFileSync(probe, '.')
    return statSync(probe).mtimeMs > statSync(file).ctimeMs + 1
  })
}
