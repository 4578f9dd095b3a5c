/**
 * Builds the package: plain tsc twice, dist/esm and dist/cjs, each with the package.json that says which of the two it is, and one set of types for both;
 * the modules of dist/esm once more in a few files, dist/node; and the program, dist/cli, which needs none of them.
 *
 * The old dist goes first, and a failed build leaves none behind, so that nothing half-built can be packed.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, relative } from 'node:path/posix'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import { buildProgram } from './program.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const compiler = 'node_modules/typescript-7/bin/tsc'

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

/** The entries of the package, by what `import` and `require` get. */
function entries() {
  const { exports } = JSON.parse(readFileSync(`${root}/package.json`, 'utf8'))
  return Object.values(exports).filter((target) => typeof target !== 'string')
}

/**
 * Lets `import` get the types of `require`. The compiler takes two classes with private fields for two types, although their files are the same: it
 * would not let a module of ESM give its store to one of CommonJS.
 */
function shareTypes() {
  for (const { import: { types }, require } of entries()) {
    writeFileSync(`${root}/${types}`, `export * from '${relative(dirname(types), require.types).replace(/\.d\.ts$/, '.js')}'\n`)
  }
}

/**
 * What Node imports: it takes three times as long to load a hundred small files. Bundlers get dist/esm, of which they leave out the files that a page
 * does not need. All entries are built in one go, since what they share must be there once.
 */
function bundleForNode() {
  buildSync({
    absWorkingDir: root,
    entryPoints: entries().map(({ import: entry }) => ({
      in: entry.default,
      out: entry.node.replace(/^\.\/dist\/node\/|\.js$/g, '')
    })),
    outdir: 'dist/node',
    bundle: true,
    splitting: true,
    chunkNames: 'part-[hash]',
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    packages: 'external',
    logLevel: 'warning'
  })
  writeFileSync(`${root}/dist/node/package.json`, '{"type":"module"}\n')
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
bundleForNode()
buildProgram()
