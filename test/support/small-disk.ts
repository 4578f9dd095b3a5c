/**
 * Mounts a small file system, so that a test can fill a real disk.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tape'

/** Returns a folder on a disk of this size, such as `256k`. Returns null, and reports a skip, if mounting fails. */
export function smallDisk(t: Test, size: string): string | null {
  const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-small-'))
  t.teardown(() => {
    spawnSync('umount', ['-l', folder])
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 })
  })
  const { status, error, stderr } = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', folder], {
    encoding: 'utf8'
  })
  if (status === 0) return folder
  t.skip(`no file system can be mounted here: ${(error?.message ?? stderr).trim().split('\n')[0]}`)
  return null
}
