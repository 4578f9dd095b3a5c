/**
 * Tests that lib, addons and cli keep their layers.
 */
import test from 'tape'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { faults } from './layers.js'
import { slow } from '../support/slow.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

test('finds no fault in lib, addons and cli', slow, (t) => {
  const paths = ['lib', 'addons', 'cli']
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((path) => join(folder, path)))
    .filter((path) => path.endsWith('.ts'))
    .map((path) => path.split(sep).join('/'))
  if (existsSync(join(root, 'index.ts'))) paths.push('index.ts')
  t.ok(paths.includes('lib/base/limits.ts') && paths.includes('lib/base/pull.ts'), `${paths.length} files were read`)
  for (const { rule, file, what } of faults(new Map(paths.map((path) => [path, readFileSync(join(root, path), 'utf8')])))) {
    t.fail(`${rule}: ${file} ${what}`)
  }
  t.end()
})
