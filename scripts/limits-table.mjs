/**
 * Writes the table of limits into docs/limits.md, between its two markers, from lib/base/limits.ts: names and reasons from the comments of
 * `Limits`, defaults from the object that the store uses.
 *
 *     node --import tsx scripts/limits-table.mjs                  writes it
 *     node --import tsx scripts/limits-table.mjs --check [FILE]   fails if FILE (docs/limits.md) holds another
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { limits } from '../lib/base/limits.ts'
import { renewed } from './page.ts'

const root = fileURLToPath(new URL('..', import.meta.url))

/** The first paragraph of the comment above each bound of the interface, on one line. Further ones are for maintainers. */
function reasons() {
  const source = readFileSync(`${root}lib/base/limits.ts`, 'utf8')
  const body = /export interface Limits \{\n(.*?)\n\}/s.exec(source)?.[1] ?? ''
  return new Map([...body.matchAll(/\/\*\*(.*?)\*\/\s*(\w+): number/gs)].map(([, text, name]) => [name, firstParagraph(text)]))
}

function firstParagraph(comment) {
  return comment.split(/\n\s*\*\n/)[0].replace(/\n\s*\*/g, ' ').replace(/\s+/g, ' ').trim()
}

function table() {
  const known = reasons()
  const rows = Object.entries(limits).map(([name, value]) => {
    const reason = known.get(name)
    if (reason === undefined) throw new Error(`lib/base/limits.ts says nothing about ${name}.`)
    return `| \`${name}\` | ${value.toLocaleString('en-US')} | ${reason.replaceAll('|', '\\|')} |`
  })
  return ['| limit | default | |', '|---|---:|---|', ...rows].join('\n')
}

const [mode, file = `${root}docs/limits.md`] = process.argv.slice(2)
const page = readFileSync(file, 'utf8')
const right = renewed(page, 'limits', table())
if (mode === undefined) {
  writeFileSync(file, right)
} else if (mode !== '--check') {
  throw new Error(`there is no option ${mode}; there is --check.`)
} else if (page !== right) {
  console.error(
    `the table of limits in ${file} is not that of lib/base/limits.ts; run: node --import tsx scripts/limits-table.mjs`
  )
  process.exitCode = 1
}
