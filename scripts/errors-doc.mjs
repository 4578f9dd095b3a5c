/**
 * Writes docs/errors.md: the errors from the table in lib/base/errors.ts, the refusals from that in docs/protocol.md with what to do about
 * each from here. It fails where a code of either union has no row.
 *
 *     node scripts/errors-doc.mjs                  writes it
 *     node scripts/errors-doc.mjs --check [FILE]   fails if FILE (docs/errors.md) holds anything else
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))

/** What to do about a refusal; the protocol says only what it means. */
const remedies = {
  name: 'use another name, or raise that limit',
  part: 'use a shorter set element, or raise that limit',
  body: 'update the older host, or set the same limits everywhere',
  room: 'raise that limit',
  unknown: 'update the host, or raise that limit',
  authors: 'raise that limit',
  impostor: 'find the forger; if a copied journal runs, restart one of the two hosts with an empty folder',
  skew: 'correct the clocks',
  elements: 'remove elements, or raise that limit',
  disk: 'free or repair the disk',
  right: 'grant the right, and call `reauthorize()`',
  share: 'find out why that host writes so much, or raise that limit',
  signature: 'nothing is lost; turn that peer away in `authorize`'
}

function read(path) {
  return readFileSync(root + path, 'utf8')
}

/** What a pattern catches, which must be there. */
function found(text, pattern, what) {
  const [, caught] = pattern.exec(text) ?? []
  if (caught === undefined) throw new Error(`there is no ${what}.`)
  return caught
}

/** The codes of a union of strings. */
function codesOf(source, type) {
  const union = found(source, new RegExp(`export type ${type} =((?:\\s*\\|?\\s*'\\w+')+)`), `union ${type}`)
  return [...union.matchAll(/'(\w+)'/g)].map(([, code]) => code)
}

/** The rows of a table by their codes, in the order of `codes`. */
function rowsOf(table, codes, where) {
  const rows = new Map([...table.matchAll(/^\| `(\w+)` \| .*\|$/gm)].map(([row, code]) => [code, row]))
  return codes.map((code) => {
    const row = rows.get(code)
    if (row === undefined) throw new Error(`${where} has no row for \`${code}\`.`)
    return row
  })
}

/** The doc comment over the codes of errors, without its stars: a table, and what is said below it. */
function errors() {
  const source = read('lib/base/errors.ts')
  const starred = found(source, /\/\*\*\n((?: \*.*\n)+?) \*\/\nexport type GossipErrorCode/, 'comment over GossipErrorCode')
  const comment = starred.replace(/^ \* ?/gm, '')
  const head = found(comment, /^(\| code .*\|\n\|[-|]+\|)$/m, 'head of the table in lib/base/errors.ts')
  const rows = rowsOf(comment, codesOf(source, 'GossipErrorCode'), 'the table in lib/base/errors.ts')
  const below = found(comment, /\|\n\n(.*)$/s, 'paragraph below the table in lib/base/errors.ts').trim()
  return { rows: [head, ...rows], below }
}

function refusals() {
  const section = found(
    read('docs/protocol.md'),
    /^## What is refused\n(.*?)^## /ms,
    'section "What is refused" in docs/protocol.md'
  )
  const codes = codesOf(read('lib/protocol/replica/acceptance.ts'), 'RefusalCode')
  return rowsOf(section, codes, 'the table of refusals in docs/protocol.md').map((row, i) => {
    const remedy = remedies[codes[i]]
    if (remedy === undefined) throw new Error(`scripts/errors-doc.mjs does not say what to do about \`${codes[i]}\`.`)
    return `${row} ${remedy} |`
  })
}

function page() {
  const { rows, below } = errors()
  return `# Errors and refusals

<!-- written by scripts/errors-doc.mjs -->

Every error of this package is a \`GossipError\` with a \`code\`. Use \`isGossipError(e)\` instead of \`instanceof\`, because one process may
load both builds. Codes of errors and of refusals are only ever added.

## Errors

${rows.join('\n')}

${below}

## Refusals

An invalid change does not end a session: that change is refused, and all others are accepted. Both hosts emit
[\`refused\`](store.md#events). Its \`by\` is \`'us'\` at the refusing host, and \`'peer'\` at the sender. If the peer is expected, both
hosts list it in \`doubts()\` as \`refused\`, until the change is accepted or the session ends.

Limits, disk and rights are those of the refusing host. It requests the change again when the reason has passed.

| code | meaning | what to do |
|---|---|---|
${refusals().join('\n')}
`
}

function main([mode, file = `${root}docs/errors.md`]) {
  if (mode === undefined) return writeFileSync(file, page())
  if (mode !== '--check') throw new Error(`there is no option ${mode}; there is --check.`)
  if (readFileSync(file, 'utf8') === page()) return
  console.error(`${file} is not what lib/base/errors.ts and docs/protocol.md say; run: node scripts/errors-doc.mjs`)
  process.exitCode = 1
}

try {
  main(process.argv.slice(2))
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
}
