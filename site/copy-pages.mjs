/**
 * Copies the manual into `pages`. VitePress looks for Vue beside each page, so it cannot build the
 * pages where they are.
 */
import { cpSync, rmSync } from 'node:fs'

const [root, pages] = ['../', 'pages/'].map((path) => new URL(path, import.meta.url))
const renamed = { 'README.md': 'index.md', LICENSE: 'LICENSE.md' }

rmSync(pages, { recursive: true, force: true })
for (const name of ['docs', 'README.md', 'SECURITY.md', 'CHANGELOG.md', 'LICENSE']) {
  cpSync(new URL(name, root), new URL(renamed[name] ?? name, pages), { recursive: true })
}
