/**
 * Measures what pages load, and writes it in kB into docs/guide/choosing.md and README.md. Each line of that table names what its
 * page imports.
 *
 *     node scripts/page-sizes.mjs            writes both
 *     node scripts/page-sizes.mjs --check    fails if a page loads over 10 % more or less than the docs say
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { build } from 'esbuild'

const root = fileURLToPath(new URL('..', import.meta.url))

/** More than fixes of bugs take, and less than a part takes that gets into every page by mistake. */
const tolerance = 0.1

/** `createStore` is the one name that the table has from two entries. This is the main entry's. */
const mainStore = 'createStore as mainStore'

/** The sources of the names that do not come from `pull-gossip/browser`. */
const sources = {
  register: 'entries/kinds',
  set: 'entries/kinds',
  createClient: 'entries/client',
  createRooms: 'rooms/page/index',
  allParts: 'rooms/page/index',
  [mainStore]: '../index',
  takeover: 'rooms/page/index',
  createGroups: 'groups/page/index',
  openGroup: 'entries/private'
}

/** The size of a bundle that exports these names, in bytes. */
async function sizeOf(names) {
  const contents = names.map((name) => `export { ${name} } from './addons/${sources[name] ?? 'entries/browser'}.js'\n`).join('')
  const { outputFiles: [page] } = await build({
    stdin: { contents, resolveDir: root, loader: 'ts' },
    absWorkingDir: root,
    platform: 'browser',
    format: 'esm',
    target: 'es2022',
    bundle: true,
    minify: true,
    write: false
  })
  return gzipSync(page.contents, { level: 9 }).length
}

const [mode] = process.argv.slice(2)
if (mode !== undefined && mode !== '--check') throw new Error(`there is no option ${mode}; there is --check.`)

for (const [file, line] of [
  ['docs/guide/choosing.md', /^\| (?<imported>`(?:create|keep).*`) \| (?<kB>\d+) \| (?<entry>.*) \|$/gm],
  ['README.md', /^\| what a page loads with (?<imported>`create\w+`)(?: from (?<entry>`.*`))?, gzipped \| (?<kB>\d+) kB \|$/gm]
]) {
  let text = readFileSync(root + file, 'utf8')
  const lines = [...text.matchAll(line)]
  if (lines.length === 0) throw new Error(`${file} has no line with the size of a page.`)
  for (const { 0: whole, groups: { imported, kB, entry } } of lines) {
    const bytes = await sizeOf(entry === '`pull-gossip`' ? [mainStore] : imported.replaceAll('`', '').split(', '))
    console.log(`${file}: ${imported}: ${kB} kB, measured ${bytes} bytes`)
    text = text.replace(whole, whole.replace(/\d+(?=\D*$)/, Math.round(bytes / 1_000)))
    if (mode === '--check' && Math.abs(bytes / (kB * 1_000) - 1) > tolerance) {
      console.error(
        `${imported} loads ${bytes} bytes, but ${file} says ${kB} kB. If that is meant, run: node scripts/page-sizes.mjs`
      )
      process.exitCode = 1
    }
  }
  if (mode === undefined) writeFileSync(root + file, text)
}
