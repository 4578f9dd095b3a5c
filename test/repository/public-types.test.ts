/**
 * Tests that users can name each type of a public signature.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import test from 'tape'
import { slow } from '../support/slow.js'

const root = fileURLToPath(new URL('../..', import.meta.url)).replaceAll('\\', '/')

/** The compiler takes a second to load, so a quick run must not import it. */
const loadFinder = () => import('./public-types.js')

type Manifest = { exports: Record<string, string | { import: { default: string } }> }

/** Returns the source file of each entry. */
function entries(): string[] {
  const { exports } = JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as Manifest
  return Object.values(exports).flatMap((target) =>
    typeof target === 'string' ? [] : root + target.import.default.replace('./dist/esm/', '').replace(/\.js$/, '.ts')
  )
}

test('exports each type that a public signature names', slow, async (t) => {
  const { hiddenTypes } = await loadFinder()
  const hidden = hiddenTypes(entries(), `${root}lib/`)
  t.deepEqual(hidden.map(({ name, usedBy, entry }) => `${entry.slice(root.length)} must export ${name}, for ${usedBy}`), [])
})

test('reports a type when a signature names it and no entry exports it', slow, async (t) => {
  const { hiddenTypes } = await loadFinder()
  const names = hiddenTypes([`${root}lib/base/pump.ts`], `${root}lib/`).map(({ name }) => name)
  t.ok(names.includes('Source') && !names.includes('End'), names.join(', '))
})
