/**
 * Hashes the library's sources, so that a build loads only the images that the same code has written
 * (addons/journal/image/sources-hash.ts).
 */
import { createHash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the option `define` of esbuild that puts the hash into a bundle. */
export function sourcesDefine(root) {
  const paths = globSync('{lib,addons}/**/*.ts', { cwd: root }).map((path) => path.replaceAll('\\', '/'))
  const hash = createHash('sha256')
  for (const path of paths.sort()) hash.update(`${path}\0${readFileSync(join(root, path), 'utf8')}\0`)
  return { PULL_GOSSIP_SOURCES: JSON.stringify(hash.digest('hex').slice(0, 32)) }
}
