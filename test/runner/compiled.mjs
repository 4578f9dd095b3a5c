/**
 * All our TypeScript as JavaScript, in a folder of its own: compiled once, so that each of a hundred processes starts without a compiler, and in few
 * files, since each of them costs at every start. tape, of a hundred files, is one too, in a folder by which it tells its own frames from a test's.
 *
 * A file of the tests or the library still has the `import.meta.url` of its source: what it names stands beside that.
 */
import { globSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { SourceMap } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { examplesOnSources } from '../support/examples-on-sources.mjs'

/** What tests start beside themselves. */
const started = [
  'test/lib/host/bus/flood-peer.ts',
  'test/system/heap/heap.ts',
  'test/system/network/leaks.ts',
  'test/system/network/host.ts',
  'test/system/network/listed-host.ts',
  'test/system/network/killed-parent.ts',
  'test/system/network/wire.ts',
  'test/sim/run.ts'
]

/** Compiles these test files into a new folder within `place`, and returns that folder. */
export async function compile(root, place, tests) {
  const folder = realpathSync(mkdtempSync(join(place, 'compiled-')))
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'), 'junction')
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }\n')
  const shared = { absWorkingDir: root, bundle: true, platform: 'node', target: 'es2022', logLevel: 'warning' }
  const ours = {
    ...shared,
    outdir: folder,
    outbase: '.',
    splitting: true,
    format: 'esm',
    packages: 'external',
    sourcemap: true,
    sourcesContent: false
  }
  const tape = join(folder, 'tape/index.cjs')
  // A dependency of tape has an invalid `sideEffects` in its package.json.
  await build({ ...shared, entryPoints: ['test/runner/tape.cjs'], outfile: tape, logOverride: { 'package.json': 'silent' } })
  await build({
    ...ours,
    entryPoints: [...tests, ...started, ...measured(root)],
    chunkNames: 'part-[hash]',
    define: { 'import.meta.url': 'sourceUrl' },
    plugins: [placed(tape), examplesOnSources]
  })
  // Of errors a test loads a second copy.
  await build({ ...ours, entryPoints: ['lib/base/errors.ts'] })
  return folder
}

/** c8 miscounts a file that has several sources. As an entry, each source gets a file of its own. */
function measured(root) {
  if (process.env.NODE_V8_COVERAGE === undefined) return []
  return globSync('{lib,addons}/**/*.ts', { cwd: root })
}

export function remove(folder) {
  rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
}

/** Tells each file where its source is, and all of them where tape is. */
function placed(tape) {
  return {
    name: 'placed',
    setup({ onLoad, onResolve }) {
      onResolve({ filter: /^tape$/ }, () => ({ path: pathToFileURL(tape).href, external: true }))
      onLoad({ filter: /\.(ts|mjs)$/ }, ({ path }) => {
        return {
          loader: 'ts',
          contents: `const sourceUrl = ${JSON.stringify(pathToFileURL(path).href)};${readFileSync(path, 'utf8')}`
        }
      })
    }
  }
}

/** What a program wrote, with places in sources where it names places in what was compiled of them. */
export function traced(folder, text) {
  const maps = new Map()
  const mapOf = (file) => {
    if (!maps.has(file)) maps.set(file, new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8'))))
    return maps.get(file)
  }
  const forms = [pathToFileURL(folder).href, folder].map((form) => RegExp.escape(form))
  return text.replace(new RegExp(`((?:${forms.join('|')})[^\\s:()]*\\.js):(\\d+):(\\d+)`, 'g'), (place, named, line, column) => {
    try {
      const file = named.startsWith('file:') ? fileURLToPath(named) : named
      const { originalSource, originalLine, originalColumn } = mapOf(file).findEntry(line - 1, column - 1)
      return originalSource === undefined
        ? place
        : `${join(dirname(file), originalSource)}:${originalLine + 1}:${originalColumn + 1}`
    } catch {
      return place
    }
  })
}
