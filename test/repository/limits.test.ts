/**
 * Checks that each limit has a test at its value and one above.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import test from 'tape'
import { limits } from '../../lib/base/limits.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** limits.test.ts and comparisons.test.ts of test/addons/signed test these without `edge`. */
const ofSignedStores = ['livesMax', 'followsMax', 'comparisonsMax']

test('finds a call of edge for each limit in a file limits.test.ts', (t) => {
  const tested = globSync('test/{lib,addons}/**/limits.test.ts', { cwd: root })
    .flatMap((file) => [...readFileSync(join(root, file), 'utf8').matchAll(/^edge\(\s*'(\w+)'/gm)].map(([, limit]) => limit))
  t.deepEqual(Object.keys(limits).filter((limit) => !tested.includes(limit) && !ofSignedStores.includes(limit)), [])
  t.end()
})
