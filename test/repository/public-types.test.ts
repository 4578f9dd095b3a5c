/**
 * Tests that users can name each type of a public signature.
 */
import test from 'tape'
import { entries, root } from '../docs/pages.js'
import { slow } from '../support/slow.js'

const ours = [`${root}lib/`, `${root}addons/`]

/** The compiler takes a second to load, so a quick run must not import it. */
const loadFinder = () => import('./public-types.js')

test('exports each type that a public signature names', slow, async (t) => {
  const { hiddenTypes } = await loadFinder()
  const hidden = hiddenTypes(Object.values(entries()).flat(), ours)
  t.deepEqual(hidden.map(({ name, usedBy, entry }) => `${entry.slice(root.length)} must export ${name}, for ${usedBy}`), [])
})

test('reports a type when a signature names it and no entry exports it', slow, async (t) => {
  const { hiddenTypes } = await loadFinder()
  const names = hiddenTypes([`${root}lib/base/pump.ts`], ours).map(({ name }) => name)
  t.ok(names.includes('Source') && !names.includes('End'), names.join(', '))
})
