/**
 * Hashes the library's sources, so that a build loads only the images that the same code has written
 * (addons/journal/image/sources-hash.ts).
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the option `define` of esbuild that puts the hash into a bundle. */
export function sourcesDefine(root) {
  const lib = join(root, 'lib')
  const paths = readdirSync(lib, { recursive: true }).map((path) => path.replaceAll('\\', '/'))
  const hash = createHash('sha256')
  for (const path of paths.filter((one) => one.endsWith('.ts')).sort())
    hash.update(`${path}\0${readFileSync(join(lib, path), 'utf8')}\0`)
  return { PULL_GOSSIP_SOURCES: JSON.stringify(hash.digest('hex').slice(0, 32)) }
}
