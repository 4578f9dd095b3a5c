/**
 * Lists the package's entries: index.ts, and each file in addons/entries.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/**
 * Returns the `exports` of a checkout or an installed package of any version, with a key for each
 * entry in place of the pattern. The main entry comes first, and package.json is left out.
 */
export function entriesIn(folder) {
  const { exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
  // esbuild would let the pattern match `pull-gossip/../base/errors`, so `./../*` forbids that.
  const { './package.json': _, './../*': _outside, './*': pattern, ...entries } = exports
  if (pattern === undefined) return entries
  // A checkout may have no dist, and a package has no sources.
  const built = dirname(pattern.require.types)
  const sources = join(folder, built.replace('./dist/cjs/', ''))
  for (const file of readdirSync(existsSync(sources) ? sources : join(folder, built)).sort()) {
    const name = /^(.+?)(\.d)?\.ts$/.exec(file)?.[1]
    if (name !== undefined) entries[`./${name}`] ??= JSON.parse(JSON.stringify(pattern).replaceAll('*', name))
  }
  return entries
}
