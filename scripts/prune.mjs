/**
 * Removes the compiled files that no entry reaches: modules that have only types, and declarations
 * that no public type needs.
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Each quoted relative path counts as an import. One in a comment could only keep a file too many. */
const relativePath = /['"](\.\.?\/[^'"\n]+)\.js['"]/g

/** `entries` are the values of `entriesIn`. */
export function prune(root, entries) {
  const targets = entries.flatMap((entry) => [...Object.values(entry.import), ...Object.values(entry.require)])
  const reached = new Set(targets.map((path) => join(root, path)))
  for (const file of reached) for (const next of importsOf(file)) reached.add(next)
  for (const folder of ['dist/esm/lib', 'dist/esm/addons', 'dist/cjs/lib', 'dist/cjs/addons']) {
    const files = readdirSync(join(root, folder), { recursive: true }).map((path) => join(root, folder, path))
    for (const file of files) if (/\.[jt]s$/.test(file) && !reached.has(file)) rmSync(file)
  }
}

/** Code imports code, and declarations import declarations. */
function importsOf(file) {
  if (!existsSync(file)) return []
  const ending = file.endsWith('.d.ts') ? '.d.ts' : '.js'
  return [...readFileSync(file, 'utf8').matchAll(relativePath)].map(([, path]) => join(dirname(file), path + ending))
}
