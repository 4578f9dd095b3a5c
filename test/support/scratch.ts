/**
 * Temporary folders, removed when the process exits.
 *
 * A test's own teardown is too early. tape runs teardowns in the order of their registration, so a
 * host that was started after the folder was made still writes there, and the removal fails.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const folders: string[] = []

// tape's own listener calls `process.exit`, after which no other listener runs.
process.prependOnceListener('exit', () => {
  for (const folder of folders) {
    try {
      rmSync(folder, { recursive: true, force: true })
    } catch (error) {
      // The helper processes of a killed browser can outlive this one. No test has failed by that.
      console.log(`# ${folder} stays: ${String(error)}`)
    }
  }
})

/** Creates an empty folder. Its path is short, as the paths of sockets must be. */
export function scratchFolder(parent = tmpdir()): string {
  const folder = mkdtempSync(join(parent, 'pg-'))
  folders.push(folder)
  return folder
}
