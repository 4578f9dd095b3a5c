/**
 * Saves what rows measured.
 *
 * bench.json has the latest result of each row, with all its figures.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { renewed } from '../scripts/page.js'
import { chartOf } from './chart.js'
import type { Outcome } from './figures.js'
import { headlineOf } from './headline.js'
import type { Load } from './load.js'
import { capacityOf, planningOf } from './planning.js'
import { hasRivals, ratiosOf } from './scoreboard.js'

/** The outcome of a row, and how it was measured. `version` is that of pull-gossip. */
export type Result = Outcome & { version: string; machine: string; load: Load; isQuick: boolean; seconds?: number }

const fileAt = (path: string): URL => new URL(path, import.meta.url)

/** Writes results and their chart into a folder. The docs stay as they are. */
export function save(outcomes: readonly Result[], folder: string): void {
  mkdirSync(folder, { recursive: true })
  writeJson(join(folder, 'bench.json'), { outcomes })
  writeFileSync(join(folder, 'bench.svg'), chartOf(outcomes))
}

/** Replaces one row in bench.json, and renews the docs. `order` names all rows. */
export function record(result: Result, order: readonly string[]): void {
  const outcomes = [...readResults().filter(({ row }) => row !== result.row), result]
  outcomes.sort((a, b) => order.indexOf(a.row) - order.indexOf(b.row))
  writeJson(fileAt('bench.json'), { outcomes })
  renewDocs()
}

/** Writes the chart, the scoreboard, and the figures of the manual and the README. */
export function renewDocs(): void {
  const outcomes = readResults()
  writeFileSync(fileAt('bench.svg'), chartOf(outcomes.filter(hasRivals)))
  const parts = {
    ratios: ratiosOf(outcomes),
    planning: planningOf(outcomes),
    capacity: capacityOf(outcomes),
    headline: headlineOf(outcomes)
  }
  for (
    const page of ['scoreboard.md', '../docs/reference/benchmarks.md', '../docs/addons/social-recipes.md', '../README.md'].map(
      fileAt
    )
  ) {
    let text = readFileSync(page, 'utf8')
    for (const [name, part] of Object.entries(parts)) {
      if (text.includes(`<!-- ${name}: `)) text = renewed(text, name, part)
    }
    writeFileSync(page, text)
  }
}

/** Returns the rows whose recorded result is of another version. */
export function rowsNotOf(version: string): string[] {
  return readResults().filter((result) => result.version !== version).map(({ row }) => row)
}

function readResults(): Result[] {
  return (JSON.parse(readFileSync(fileAt('bench.json'), 'utf8')) as { outcomes: Result[] }).outcomes
}

function writeJson(file: string | URL, value: unknown): void {
  writeFileSync(file, `${JSON.stringify(value, null, 2)}\n`)
}
