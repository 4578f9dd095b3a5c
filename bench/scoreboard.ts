/**
 * Writes the recorded results as Markdown: the tables of scoreboard.md, and the README's figures.
 */
import { holds, type Verdict } from './figures.js'
import type { Result } from './results.js'
import { shown } from './table.js'

/** Finds a ratio to another product. A lower bound, such as raw JSON, is no rival. */
const rivalPattern = /ours \/ (?!the least|raw JSON|node:http)|\/ (yjs|TinyBase|socket\.io-client|a mere load)/i
/** In these rows, a ratio without an aim compares rates. In all others, it compares costs. */
const rowsOfRates = ['store', 'signed']

/** Returns every ratio to a rival, then the project's own aims, then the machines. */
export function ratiosOf(results: readonly Result[]): string {
  const machines = new Set(results.map(({ machine }) => machine))
  return [
    '### Against rivals',
    '',
    '| row | what | ratio | ours is | our aim for the ratio |',
    '|---|---|---|---|---|',
    ...results.flatMap(rivalLinesOf),
    '',
    '### Other aims',
    '',
    '| row | what | measured | our aim |',
    '|---|---|---|---|',
    ...results.flatMap(aimLinesOf),
    '',
    `Measured with ${[...machines].join('; ')}.`,
    '',
    ...results.flatMap(({ row, remarks = [] }) => remarks.map((remark) => `- In \`${row}\`, ${remark}.`))
  ].join('\n')
}

/** Returns the main wins and losses as two lists. Each ratio is written as in the scoreboard. */
export function headlineOf(results: readonly Result[]): string {
  const ratioOf = (row: string, what: string, rival: string): string[] => {
    const found = results.find((one) => one.row === row)?.verdicts.find((one) => one.what === what)
    return found === undefined ? [] : [`${shown(found.median)} × ${rival}`]
  }

  const inBulk = ['yjs', 'scuttlebutt', 'Loro', 'TinyBase'].flatMap((rival) => ratioOf('store', `ours / ${rival}`, rival))
  const saturated = ratioOf('saturated', 'ours / scuttlebutt, the flooding rival', 'scuttlebutt')
  const delay = ratioOf('latency', 'p50: ours / EBT', 'epidemic-broadcast-trees, its nearest rival')
  const start = ratioOf('social', 'a start at 30,000: ours / ssb-db2', 'ssb-db2')
  const hashtag = ratioOf('social', 'the first hashtag at 30,000: ours / ssb-db2', 'ssb-db2')
  const list = ['TinyBase', 'yjs'].flatMap((rival) =>
    ratioOf('records', `CPU of the first window: ours at 300,000 / ${rival}`, rival)
  )
  return [
    'pull-gossip is faster at these:',
    '',
    `- Changes a second from host to host, over TCP: ${inBulk.join(', ')}.`,
    `- Writes a second of eight hosts that all write at full speed: ${saturated.join()}.`,
    '',
    'It is slower at these:',
    '',
    `- Delay of a single change: ${delay.join()}.`,
    `- CPU of a start with 30,000 signed items: ${start.join()}. CPU of the first hashtag after it: ${hashtag.join()}.`,
    `- CPU to open a list of 300,000 records: ${list.join(', ')}.`
  ].join('\n')
}

function rivalLinesOf(result: Result): string[] {
  const verdicts = result.verdicts.filter(({ what }) => rivalPattern.test(what))
  return linesOf(result, verdicts.map((one) => [one.what, shown(one.median), standingOf(result.row, one), aimOf(one)]))
}

function aimLinesOf(result: Result): string[] {
  const verdicts = result.verdicts.filter(({ what, target }) => target !== null && !rivalPattern.test(what))
  return linesOf(result, verdicts.map((one) => [one.what, shown(one.median), aimOf(one)]))
}

function linesOf({ row, title }: Result, lines: readonly string[][]): string[] {
  return lines.map((cells, i) => `| ${i === 0 ? `\`${row}\`: ${title}` : ''} | ${cells.join(' | ')} |`)
}

function standingOf(row: string, { median, target }: Verdict): string {
  if (Math.abs(median - 1) < 0.03) return 'level'
  const isRate = target === null ? rowsOfRates.includes(row) : target.sense === '>='
  const isBehind = isRate ? median < 1 : median > 1
  return isBehind ? '**behind**' : 'ahead'
}

function aimOf(verdict: Verdict): string {
  const { target } = verdict
  if (target === null) return ''
  const aim = `${target.sense === '>=' ? 'at least' : 'at most'} ${shown(target.at)}`
  return `${aim}: ${holds(verdict) === true ? 'reached' : 'not reached'}`
}
