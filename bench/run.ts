/**
 * Measures pull-gossip and its rivals side by side. README.md has the rows and the options.
 *
 * Each row is printed and saved when it ends, so a run that is cut loses only its current row.
 */
import { existsSync, readFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Bench } from './bench.js'
import { isLeftOut } from './headline.js'
import { buildHosts } from './host.js'
import { loadText } from './load.js'
import { record, rowsNotOf, save, type Result } from './results.js'
import { rows, type Row } from './rows.js'
import { missingFor, systemNames } from './systems.js'
import { tableOf } from './table.js'

/** A row is cut after this many times its usual duration. */
const patience = 3

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    quick: { type: 'boolean', default: false },
    runs: { type: 'string' },
    out: { type: 'string' },
    merge: { type: 'boolean', default: false }
  }
})

if (!existsSync(new URL('../dist/node/index.js', import.meta.url))) {
  throw new Error('there is no dist: run `npm run build` first, as `npm run bench` does.')
}

const only = values.only?.split(',') ?? rows.map(({ name }) => name)
const chosen = only.map((name) => {
  const row = rows.find((one) => one.name === name)
  if (row === undefined) throw new Error(`there is no row "${name}"; there are ${rows.map((one) => one.name).join(', ')}.`)
  return row
})

const runs = values.runs === undefined ? (values.quick ? 1 : 5) : Number(values.runs)
if (!Number.isSafeInteger(runs) || runs < 1) throw new Error(`--runs takes a whole number above zero, not ${values.runs}.`)

const isTrial = values.quick || values.out !== undefined
if (values.merge && isTrial) throw new Error('--merge writes the docs, so it takes neither --quick nor --out.')
const isRecorded = values.merge || (!isTrial && values.only === undefined)
const out = values.out ?? fileURLToPath(new URL('out', import.meta.url))
const { version } = JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string }
const machine = `Node ${process.versions.node}, ${cpus().length} × ${cpus()[0]?.model.trim() ?? 'unknown'}`

// With this variable, Node reads all root certificates at its start. That hides most of the
// difference between the start of a program and that of bare Node.
delete process.env['NODE_EXTRA_CA_CERTS']

const say = (line: string): void => {
  process.stderr.write(`${line}\n`)
}
const missing = new Set(systemNames.flatMap(missingFor))
if (missing.size > 0) say(`not installed, and so not measured: ${[...missing].join(', ')}. Run: npm ci --prefix bench`)

const results: Result[] = []
const failed: string[] = []

// Only `process.exit` calls the listeners that end the servers.
process.once('SIGTERM', () => process.exit(143))
buildHosts()
for (const row of chosen.filter(({ canOverlap }) => !canOverlap)) await run(row)
await Promise.all(chosen.filter(({ canOverlap }) => canOverlap).map(run))

if (failed.length > 0)
  say(`failed, wholly or in part: ${failed.join(', ')}. Repeat them with --only${isRecorded ? ' and --merge' : ''}.`)
const leftOut = results.filter((result) => isRecorded && isLeftOut(result)).map(({ row }) => row)
if (leftOut.length > 0) say(`left out of the README until measured on a quiet machine: ${leftOut.join(', ')}.`)
const outdated = isRecorded ? rowsNotOf(version) : []
if (outdated.length > 0) say(`still recorded from another version than ${version}: ${outdated.join(', ')}.`)
process.exit(failed.length > 0 ? 1 : 0)

async function run({ name, measure, seconds }: Row): Promise<void> {
  const bench = new Bench(values.quick, runs, (line) => say(`${name}: ${line}`))
  const startedAt = performance.now()
  const secondsMax = 60 + patience * seconds * runs
  const late = new Promise<never>((_, reject) => {
    setTimeout(() => reject(new Error(`it did not end within ${secondsMax} s`)), secondsMax * 1_000).unref()
  })
  try {
    const outcome = await Promise.race([measure(bench), late])
    const tookSeconds = Math.round((performance.now() - startedAt) / 1_000)
    const { remarks, meter: { load } } = bench
    const result = { ...outcome, remarks, version, machine, load, isQuick: values.quick, seconds: tookSeconds }
    console.log(`${tableOf(result)}\n  took ${result.seconds} s, ${loadText(load)}\n`)
    if (outcome.notes.length > 0) failed.push(name)
    results.push(result)
    if (isRecorded) record(result, rows.map((row) => row.name))
    else save(results, out)
  } catch (error) {
    say(`${name}: ${error instanceof Error ? error.stack ?? '' : String(error)}`)
    failed.push(name)
  } finally {
    await bench.close()
  }
}
