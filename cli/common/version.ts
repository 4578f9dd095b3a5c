/**
 * Reads the package version once. A running host keeps its version when the package is upgraded.
 */
import { readFileSync } from 'node:fs'
import { parseJson } from '../../lib/base/parse-json.js'

export const version = readVersion()

/** Reads the nearest package.json that belongs to this package. */
function readVersion(): string {
  for (const above of ['../../package.json', '../../../package.json']) {
    try {
      const manifest = parseJson(readFileSync(new URL(above, import.meta.url), 'utf8')) as { name?: string; version: string }
      if (manifest.name === 'pull-gossip') return manifest.version
    } catch {
      // Try the next folder up.
    }
  }
  return 'unknown'
}
