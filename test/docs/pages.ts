/**
 * Reads the README, the pages under docs/ and the other texts of the repository.
 */
import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { entriesIn } from '../../scripts/entries.mjs'

/** A block of code, and the heading above it. */
export type Block = { language: string; text: string; heading: string }
export type Page = { path: string; text: string; blocks: Block[] }
type Manifest = { version: string; files: string[]; scripts: Record<string, string> }

export const root = fileURLToPath(new URL('../..', import.meta.url)).replaceAll('\\', '/')
export const manifest = JSON.parse(readFileSync(`${root}package.json`, 'utf8')) as Manifest

/** The pages under docs/ and spec/. */
export const manual = [...manualPathsIn(root), ...readdirSync(`${root}spec`).sort().map((name) => `spec/${name}`)].map(pageOf)
export const readme = pageOf('README.md')
export const pages = [
  readme,
  ...[
    'ARCHITECTURE.md',
    'CONTRIBUTING.md',
    'SECURITY.md',
    'CHANGELOG.md',
    'bench/README.md',
    'bench/scoreboard.md',
    'example/README.md'
  ].map(pageOf),
  ...manual
]

/** Lists the pages under docs/ of a checkout or an installed package. */
export function manualPathsIn(folder: string): string[] {
  const names = readdirSync(join(folder, 'docs'), { recursive: true, encoding: 'utf8' })
  return names.filter((name) => name.endsWith('.md')).map((name) => `docs/${name.replaceAll('\\', '/')}`).sort()
}

export function pageOf(path: string): Page {
  const text = readFileSync(root + path, 'utf8')
  const blocks = [...text.matchAll(/^```(\w*)\n(.*?)^```$/gms)].map(({ 1: language = '', 2: code = '', index }): Block => {
    return { language, text: code, heading: /.*^#+ ([^\n]+)/ms.exec(text.slice(0, index))?.[1] ?? '' }
  })
  return { path, text, blocks }
}

/** Returns the code of the one block of a page that contains `words`. */
export function blockWith(path: string, words: string): string {
  const [block, ...others] = pageOf(path).blocks.filter(({ text }) => text.includes(words))
  if (block === undefined || others.length > 0) throw new Error(`${path} must have exactly one block with "${words}"`)
  return block.text
}

/** Returns the source file of each entry of the package, by the name that users import. */
export function entries(): Record<string, string[]> {
  return Object.fromEntries(
    Object.entries(entriesIn(root)).map(([entry, target]) => {
      return [`pull-gossip${entry.slice(1)}`, [root + target.import.default.replace('./dist/esm/', '').replace(/\.js$/, '.ts')]]
    })
  )
}
