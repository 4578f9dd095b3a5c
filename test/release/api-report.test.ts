/**
 * Compares the public API of the installed package with its record in the folder `test/api`.
 */
import { cpSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import test from 'tape'
import { node, openToday } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

test('has exactly the recorded exports and members in each entry', async (t) => {
  const [recorded, found, copy] = [join(root, 'test/api'), scratchFolder(), scratchFolder()]
  // API Extractor takes each file within node_modules for another package's.
  const installed = openToday()
  for (const name of ['package.json', 'dist/cjs']) cpSync(installed.path(name), join(copy, name), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'), 'junction')
  const { code, err } = await node([join(root, 'scripts/api-report.mjs'), copy, found])
  t.equal(code, 0, err)
  t.deepEqual(readdirSync(found), readdirSync(recorded), 'each entry has a report')
  for (const name of readdirSync(recorded)) {
    const [before = [], now = []] = [recorded, found].map((folder) => readFileSync(join(folder, name), 'utf8').split(/\r?\n/))
    const at = (now.length > before.length ? now : before).findIndex((_, i) => now[i] !== before[i])
    t.equal(now[at], before[at], at === -1 ? name : `test/api/${name}:${at + 1} differs. If no program breaks, run: npm run api`)
  }
})
