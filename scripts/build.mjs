/**
 * Builds the package: plain tsc twice, dist/esm and dist/cjs, each with the package.json that says which of the two it is, and one set of types for both;
 * the modules of dist/esm once more in a few files for Node (node-bundles.mjs); and the program, dist/cli, which needs none of them.
 * Files that no entry reaches are removed (prune.mjs).
 *
 * The old dist goes first, and a failed build leaves none behind, so that nothing half-built can be packed.
 */
import { spawnSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { dirname, relative } from 'node:path/posix'
import { fileURLToPath } from 'node:url'
import { entriesIn } from './entries.mjs'
import { bundleForNode } from './node-bundles.mjs'
import { buildProgram } from './program.mjs'
import { prune } from './prune.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const compiler = 'node_modules/typescript-7/bin/tsc'
const entries = Object.values(entriesIn(root))

// The first checks the types and writes the declarations, with one checker: several would each work
// out the types that they share. The second only writes JavaScript.
const checked = ['--checkers', '1', '--declarationDir', 'dist/cjs']
const unchecked = ['--noCheck', '--declaration', 'false']
const builds = [
  { config: 'tsconfig.build.json', folder: 'dist/esm', type: 'module', more: checked },
  { config: 'tsconfig.cjs.json', folder: 'dist/cjs', type: 'commonjs', more: unchecked }
]

function clean() {
  rmSync(`${root}/dist`, { recursive: true, force: true })
}

/**
 * Lets `import` get the types of `require`. The compiler takes two classes with private fields for two types, although their files are the same: it
 * would not let a module of ESM give its store to one of CommonJS.
 */
function shareTypes() {
  for (const { import: { types }, require } of entries) {
    writeFileSync(`${root}/${types}`, `export * from '${relative(dirname(types), require.types).replace(/\.d\.ts$/, '.js')}'\n`)
  }
}

clean()
for (const { config, folder, type, more } of builds) {
  const { status, error } = spawnSync(process.execPath, [compiler, '-p', config, ...more], { cwd: root, stdio: 'inherit' })
  if (status !== 0) {
    clean()
    console.error(`${config}: ${error ? error.message : 'tsc failed'}; there is no dist now.`)
    process.exit(1)
  }
  // Bundlers read sideEffects in the nearest package.json only, and otherwise keep files that a page does not use.
  writeFileSync(`${root}/${folder}/package.json`, `${JSON.stringify({ type, sideEffects: false })}\n`)
}
shareTypes()
await bundleForNode(root, entries)
prune(root, entries)
buildProgram()
