/**
 * Copies the manual into `pages`. VitePress looks for Vue beside each page, so it cannot build the
 * pages where they are. It also wants a folder's first page to be named index.md.
 */
import { cpSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'

const [root, pages] = ['../../', 'pages/'].map((path) => new URL(path, import.meta.url))
const renamed = { 'README.md': 'index.md', 'docs/README.md': 'docs/index.md', LICENSE: 'LICENSE.md' }

rmSync(pages, { recursive: true, force: true })
for (const name of ['docs', 'spec', 'README.md', 'SECURITY.md', 'CHANGELOG.md', 'LICENSE']) {
  cpSync(new URL(name, root), new URL(name, pages), { recursive: true })
}
for (const [from, to] of Object.entries(renamed)) renameSync(new URL(from, pages), new URL(to, pages))
for (const name of readdirSync(pages, { recursive: true }).filter((one) => one.endsWith('.md'))) {
  const page = new URL(name, pages)
  writeFileSync(page, readFileSync(page, 'utf8').replaceAll(/(\]\((?:\.\.\/|docs\/)*)README\.md/g, '$1index.md'))
}
