/**
 * Tests that the module, as ARCHITECTURE.md describes it, needs none of the optional parts.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { readme, root } from '../docs/pages.js'
import { scratchFolder } from '../support/scratch.js'
import { slow } from '../support/slow.js'

const sources = ['index.ts', 'lib']

test("builds, and runs the README's first program, when the addons are missing", slow, (t) => {
  const folder = scratchFolder()
  for (const path of [...sources, 'package.json', 'tsconfig.json', 'scripts/tsconfig.build.json']) {
    cpSync(join(root, path), join(folder, path), { recursive: true })
  }
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction')
  const node = (...args: string[]): unknown => {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' })
    return [status, stdout + stderr]
  }
  t.deepEqual(
    node('node_modules/typescript-7/bin/tsc', '-p', 'scripts/tsconfig.build.json', '--singleThreaded'),
    [0, ''],
    'it compiles'
  )

  const program = readme.blocks[0]?.text ?? ''
  writeFileSync(join(folder, 'first.mjs'), program.replace("'pull-gossip'", "'./dist/esm/index.js'"))
  t.deepEqual(node('first.mjs'), [0, '5\n'])
  t.end()
})
