/**
 * Prints the output of the demo: events, progress, and the comparison at the end.
 */
import { eraseLine } from '../common/terminal.js'
import { figure } from '../common/text.js'
import type { Progress, Report, Traffic } from './messages.js'
import { longer, type FoundWord, type Expected } from './words.js'

const topMax = 10
const differencesMax = 10
const wordMax = 40
const plainProgressMs = 1_000

export class Screen {
  private readonly startedAt = performance.now()
  private progressAt = this.startedAt
  private isProgressShown = false

  constructor(private readonly out: NodeJS.WriteStream = process.stdout) {}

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

  /** Shows the progress: in place on a terminal, otherwise as one line per second. */
  progress(hosts: readonly { name: string; progress: Progress }[]): void {
    const text = hosts.map(({ name, progress }) => progressOf(name, progress)).join(' | ')
    if (this.out.isTTY) {
      this.out.write(`${eraseLine}${text.slice(0, this.out.columns - 1)}`)
      this.isProgressShown = true
    } else if (performance.now() >= this.progressAt + plainProgressMs) {
      this.progressAt = performance.now()
      this.say(text)
    }
  }

  get seconds(): string {
    return ((performance.now() - this.startedAt) / 1_000).toFixed(1)
  }

  private clear(): void {
    if (this.isProgressShown) this.out.write(eraseLine)
    this.isProgressShown = false
  }
}

/** Describes one host's final state and traffic. */
export function linesOf({ host, coherent, counts, files, longest, last, links }: Report): string[] {
  const top = [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1)).slice(0, topMax)
  const foundWords = longest.map(([, found]) => found)
  return [
    '',
    `${host}  ${figure(sumOf(counts))} words, ${figure(counts.length)} distinct, ${coherent ? 'coherent' : 'NOT coherent'}`,
    `   top: ${top.map(([word, count]) => `${word} ${figure(count)}`).join(', ')}`,
    `   ${figure(files.length)} files, the last of them ${last}`,
    ...foundWords.slice(0, 1).map((first) => `   longest: ${textOf(foundWords.reduce(longer, first))}`),
    ...links.map(trafficOf)
  ]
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
    const more = `the set of ${figure(expected.files.size)} files and the longest words`
    const line = `EQUAL: every counter at every host is that of a single-process count (${words}), and so are ${more}.`
    return { equal: true, lines: ['', line] }
  }
  const more = faults.length > differencesMax ? [`… and ${figure(faults.length - differencesMax)} more.`] : []
  return { equal: false, lines: ['', 'DIFFERENT:', ...faults.slice(0, differencesMax), ...more] }
}

function progressOf(name: string, { words, lag, coherent }: Progress): string {
  return `${name} ${figure(words)} words, lag ${figure(lag)}${coherent ? '' : ', incoherent'}`
}

function trafficOf({ peer, connections, bytesIn, bytesOut, changesIn, changesOut, duplicates }: Traffic): string {
  const over = connections === 1 ? 'one connection' : `${connections} connections`
  const inward = `${figure(bytesIn)} bytes, ${figure(changesIn)} changes`
  const outward = `${figure(bytesOut)} bytes, ${figure(changesOut)} changes`
  return `   link to ${peer}, ${over}: in ${inward}, out ${outward}, ${figure(duplicates)} duplicates`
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
