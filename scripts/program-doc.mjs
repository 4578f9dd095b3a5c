/**
 * Writes the metrics into docs/operations/http.md, from the program itself.
 *
 *     node --import tsx scripts/program-doc.mjs
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { renewed } from './page.ts'
import { programTables } from './program-tables.ts'

for (const { path, name, text } of await programTables()) {
  const file = new URL(`../${path}`, import.meta.url)
  writeFileSync(file, renewed(readFileSync(file, 'utf8'), name, text))
}
