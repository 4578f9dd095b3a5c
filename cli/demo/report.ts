/**
 * Prints the output of the demo: events, progress, and the comparison at the end.
 */
import { eraseLine } from '../common/terminal.js'
import { bytes, figure, table } from '../common/text.js'
import type { Progress, Report } from './messages.js'
import { longer, type FoundWord, type Expected } from './words.js'

const topMax = 5
const differencesMax = 10
const wordMax = 20
const columnsMax = 80
const plainProgressMs = 1_000

export class DemoScreen {
  private readonly startedAt = performance.now()
  private progressAt = this.startedAt
  private isProgressShown = false

  constructor(private readonly out: NodeJS.WriteStream = process.stdout, readonly isVerbose = true) {}

  /** Prints an event with the elapsed time. */
  say(text: string): void {
    this.clear()
    this.out.write(`${this.seconds.padStart(5)} s  ${text}\n`)
  }

  /** Prints lines without the time. */
  print(lines: readonly string[]): void {
    this.clear()
    this.out.write(lines.map((line) => `${line}\n`).join(''))
  }

  /** Shows the progress: in one line on a terminal, otherwise as one line per second if verbose. */
  progress(hosts: readonly { progress: Progress }[]): void {
    if (hosts.length === 0) return
    const text = progressOf(hosts.map(({ progress }) => progress))
    if (this.out.isTTY) {
      this.out.write(`${eraseLine}${text.slice(0, this.out.columns - 1)}`)
      this.isProgressShown = true
    } else if (this.isVerbose && performance.now() >= this.progressAt + plainProgressMs) {
      this.progressAt = performance.now()
      this.say(text)
    }
  }

  private get seconds(): string {
    return ((performance.now() - this.startedAt) / 1_000).toFixed(1)
  }

  private clear(): void {
    if (this.isProgressShown) this.out.write(eraseLine)
    this.isProgressShown = false
  }
}

/** Describes the final state and traffic of all hosts, and the results that the first one holds. */
export function summaryOf(reports: readonly Report[]): string[] {
  const head = ['host', 'words', 'distinct', 'files', 'coherent', 'links', 'relinked', 'received', 'repeats']
  return ['', ...table([head, ...reports.map(rowOf)]).split('\n'), '', ...reports.slice(0, 1).flatMap(resultsOf)]
}

function rowOf({ host, coherent, counts, files, links }: Report): string[] {
  const total = (field: 'bytesIn' | 'duplicates'): number => links.reduce((sum, link) => sum + link[field], 0)
  const again = links.filter(({ connections }) => connections > 1).map(({ peer }) => peer)
  return [
    host,
    ...[sumOf(counts), counts.length, files.length].map(figure),
    coherent ? 'yes' : 'NO',
    figure(links.length),
    again.sort().join('') || '-',
    bytes(total('bytesIn')),
    figure(total('duplicates'))
  ]
}

function resultsOf({ counts, longest, last }: Report): string[] {
  const top = [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1)).slice(0, topMax)
  const foundWords = longest.map(([, found]) => found)
  return [
    `top: ${top.map(([word, count]) => `${word} ${figure(count)}`).join(', ')}`,
    ...foundWords.slice(0, 1).map((first) => `longest: ${textOf(foundWords.reduce(longer, first))}`),
    `last file: ${last ?? 'none'}`
  ].map((line) => (line.length > columnsMax ? `${line.slice(0, columnsMax - 1)}…` : line))
}

/** Returns one sentence for each difference between a host and the single-process count. */
export function differencesOf(report: Report, expected: Expected): string[] {
  return [compareCounters, compareTotal, compareSets, compareRegisters].flatMap((compare) => compare(report, expected))
}

function compareCounters({ host, counts }: Report, expected: Expected): string[] {
  const held = new Map(counts)
  const words = new Set([...expected.counts.keys(), ...held.keys()])
  return [...words]
    .filter((word) => held.get(word) !== expected.counts.get(word))
    .map((word) => [word, held.get(word) ?? 0, expected.counts.get(word) ?? 0])
    .map(([word, actual, wanted]) => `${host} counted "${word}" ${actual} times, but the expected count is ${wanted}.`)
}

function compareTotal({ host, total }: Report, { counts }: Expected): string[] {
  const sum = sumOf(counts)
  return total === sum ? [] : [`${host} counted ${figure(total)} words in all, but the expected count is ${figure(sum)}.`]
}

function compareSets({ host, files, todo }: Report, expected: Expected): string[] {
  const held = new Set(files)
  const extra = files.filter((file) => !expected.files.has(file))
  return [
    ...[...expected.files].filter((file) => !held.has(file)).map((file) => `${host} lacks "${file}" among the files counted.`),
    ...extra.map((file) => `${host} has "${file}" among the files counted, and it has no words.`),
    ...todo.map((file) => `${host} holds that "${file}" is still to be counted.`)
  ]
}

function compareRegisters({ host, longest, last }: Report, expected: Expected): string[] {
  const held = new Map(longest)
  const finders = [...new Set([...expected.longest.keys(), ...held.keys()])]
  const wrong = finders.filter((finder) => !isSame(held.get(finder), expected.longest.get(finder)))
  const describe = (finder: string): string => {
    return `${textOf(held.get(finder))} as the longest word of ${finder}, not ${textOf(expected.longest.get(finder))}`
  }
  const isKnown = last === undefined ? expected.files.size === 0 : expected.files.has(last)
  return [
    ...wrong.map((finder) => `${host} holds ${describe(finder)}.`),
    ...(isKnown ? [] : [`${host} holds ${last ?? 'nothing'} as the file counted last, which is none of them.`])
  ]
}

/** Compares all hosts with the single-process count, and returns the lines to print. */
export function verdictOf(reports: readonly Report[], expected: Expected): { equal: boolean; lines: string[] } {
  const differences = reports.flatMap((report) => differencesOf(report, expected))
  const incoherent = reports.filter(({ coherent }) => !coherent).map(({ host }) => `${host} is not coherent.`)
  const lasts = new Set(reports.map(({ last }) => last))
  const unlike = lasts.size > 1 ? [`The hosts hold different files as the one counted last: ${[...lasts].join(', ')}.`] : []
  const faults = [...incoherent, ...unlike, ...differences]
  if (faults.length === 0) {
    const words = `${figure(sumOf(expected.counts))} words, ${figure(expected.counts.size)} distinct`
    const lines = [
      'EQUAL: every counter at every host is that of a single-process count',
      `(${words}), and so are the set of ${figure(expected.files.size)} files`,
      'and the longest words.'
    ]
    return { equal: true, lines: ['', ...lines] }
  }
  const more = faults.length > differencesMax ? [`… and ${figure(faults.length - differencesMax)} more.`] : []
  return { equal: false, lines: ['', 'DIFFERENT:', ...faults.slice(0, differencesMax), ...more] }
}

function progressOf(hosts: readonly Progress[]): string {
  const words = hosts.reduce((most, { total }) => Math.max(most, total), 0)
  const lag = hosts.reduce((most, host) => Math.max(most, host.lag), 0)
  const { length } = hosts.filter(({ coherent }) => coherent)
  return `${figure(words)} words, lag ${figure(lag)}, ${length} of ${hosts.length} hosts coherent`
}

function isSame(a: FoundWord | undefined, b: FoundWord | undefined): boolean {
  return a?.word === b?.word && a?.file === b?.file
}

function textOf(found: FoundWord | undefined): string {
  if (found === undefined) return 'nothing'
  const { word, file } = found
  return `${word.length > wordMax ? `${word.slice(0, wordMax)}…` : word} (${word.length} in ${file})`
}

function sumOf(counts: Iterable<readonly [string, number]>): number {
  let sum = 0
  for (const [, count] of counts) sum += count
  return sum
}
