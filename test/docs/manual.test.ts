/**
 * Checks that the links of the manual work, and that it names everything public.
 */
import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test from 'tape'
import { renewed } from '../../scripts/page.js'
import { programTables } from '../../scripts/program-tables.js'
import { manifest, manual, pageOf, pages, readme, root, type Page } from './pages.js'
import { publicNames } from './public-names.js'

function withoutCode(text: string): string {
  return text.replace(/^```.*?^```$/gms, '')
}

/** Returns the anchors of a page's headings, as GitHub makes them. */
function anchorsOf(path: string): string[] {
  const headings = withoutCode(pageOf(path).text).matchAll(/^#+ (.+)$/gm)
  return [...headings].map(([, heading = '']) => heading.toLowerCase().replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-'))
}

/** Returns the links of a page to files of the repository. */
function linksOf({ path: from, text }: Page): { path: string; anchor: string | undefined }[] {
  const links = withoutCode(text).matchAll(/\]\((?!https:)([^)#]*)(?:#([^)]*))?\)/g)
  return [...links].map(([, path = '', anchor]) => ({ path: path === '' ? from : join(dirname(from), path), anchor }))
}

function brokenLinksOf(page: Page): string[] {
  return linksOf(page)
    .filter(({ path, anchor }) => !existsSync(root + path) || (anchor !== undefined && !anchorsOf(path).includes(anchor)))
    .map(({ path, anchor = '' }) => `${page.path}: ${path}#${anchor}`)
}

test('every link leads to a file and a heading', (t) => {
  t.deepEqual(pages.flatMap(brokenLinksOf), [])
  const wrong = { path: 'docs/store.md', text: '[a](none.md) [b](node.md#none) [c](#events)', blocks: [] }
  t.equal(brokenLinksOf(wrong).length, 2, 'a missing file and a missing heading are found')
  t.end()
})

test('the README links to every page of the manual', (t) => {
  const linked = new Set(linksOf(readme).map(({ path }) => path))
  t.deepEqual(manual.map(({ path }) => path).filter((path) => !linked.has(path)), [])
  t.end()
})

test('a page that ships with the package links only to files that ship too', (t) => {
  const shipped = ['README.md', 'LICENSE', ...manifest.files]
  const ships = ({ path }: { path: string }): boolean => shipped.some((one) => path === one || path.startsWith(`${one}/`))
  t.deepEqual(pages.filter(ships).flatMap(linksOf).filter((link) => !ships(link)), [])
  t.end()
})

test('every script and program that a page names exists', (t) => {
  for (const { text } of pages) {
    for (const [, name = ''] of text.matchAll(/npm run ([\w:]+)/g)) t.ok(manifest.scripts[name] !== undefined, `npm run ${name}`)
    for (const [, path = ''] of text.matchAll(/`node [^`]*?([\w/.-]+\.m?[jt]s)/g)) t.ok(existsSync(root + path), path)
  }
  t.ok(readme.text.includes(`pull-gossip-${manifest.version}.tgz`), 'the tarball has the version of the package')
  t.end()
})

test('the tables of flags and metrics match the program', async (t) => {
  for (const { path, name, text } of await programTables()) {
    const page = pageOf(path).text
    t.ok(page === renewed(page, name, text), `${path} is current; else run: node --import tsx scripts/program-doc.mjs`)
  }
})

test('a search of the manual finds every route, flag, call, option, event, limit, error and metric', async (t) => {
  // Only code counts: many names are also ordinary words. The protocol has names of its own.
  const code = manual.filter(({ path }) => path !== 'docs/protocol.md').flatMap(({ text, blocks }) => {
    return [...blocks.map((block) => block.text), ...withoutCode(text).match(/``.+?``|`[^`]+`/g) ?? []]
  }).join('\n')
  for (const [sort, names] of Object.entries(await publicNames())) {
    t.ok(names.length >= 15, `${names.length} ${sort}`)
    const missing = names.filter((name) => !new RegExp(`${/^\w/.test(name) ? '\\b' : ''}${name}(?![\\w-])`).test(code))
    t.deepEqual(missing, [], `no ${sort} are missing`)
  }
})
