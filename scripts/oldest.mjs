/**
 * Checks with the oldest compiler that we support what its users give it: the declarations as they are published, the examples that they copy, and that
 * our pull-streams are those of @types/pull-stream. The bodies of our functions they never compile.
 *
 * Each of these files is asked for by itself: declarations of others, Node's above all, are not ours to check, and ours are declarations too.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import ts from 'typescript-5'
import { engine } from './engine.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const copied = [
  'example',
  'test/support/untyped.d.ts',
  'test/support/slow.ts',
  'test/addons/records/public-types.test.ts',
  'test/lib/host/stream/types.test.ts',
  'test/lib/host/store/schema.test.ts'
]

/** Writes into a folder what a user's compiler reads. */
function publish(folder) {
  const args = ['-p', 'scripts/tsconfig.build.json', '--emitDeclarationOnly', '--noCheck', '--singleThreaded', '--outDir', folder]
  const { status } = spawnSync(process.execPath, [...engine, 'node_modules/typescript-7/bin/tsc', ...args], {
    cwd: root,
    stdio: 'inherit'
  })
  if (status !== 0) throw new Error('no declarations were written.')
  for (const path of copied) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    cpSync(join(root, path), join(folder, path), { recursive: true })
  }
}

/** How many files of a folder were looked at, and what the compiler has against them. */
function check(folder) {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile)
  const { options, fileNames, errors } = ts.parseJsonConfigFileContent(
    { ...config, include: ['.'], exclude: [] },
    ts.sys,
    folder,
    {
      skipLibCheck: false,
      paths: { 'pull-gossip': [join(folder, 'index.d.ts')], 'pull-gossip/*': [join(folder, 'addons/entries/*.d.ts')] }
    }
  )
  const program = ts.createProgram({ rootNames: fileNames, options })
  const files = fileNames.filter((name) => !name.endsWith('/untyped.d.ts')).map((name) => program.getSourceFile(name))
  const found = files.flatMap((file) => [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)])
  const complaints = [...errors, ...program.getOptionsDiagnostics(), ...program.getGlobalDiagnostics(), ...found]
  return { count: files.length, text: ts.formatDiagnostics(complaints, ts.createCompilerHost(options)) }
}

// Where packages are found from, as they are from here.
const cache = join(root, 'node_modules/.cache')
mkdirSync(cache, { recursive: true })
const folder = mkdtempSync(join(cache, 'pull-gossip-types-'))
try {
  publish(folder)
  const { count, text } = check(folder)
  if (text !== '') throw new Error(text)
  if (count < 100) throw new Error(`only ${count} files were looked at.`)
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  rmSync(folder, { recursive: true, force: true })
}
