/**
 * Writes figures for the docs. All are medians, and have two significant digits, because runs differ
 * by more than the third digit.
 */
import { median, type Figure } from './figures.js'
import type { Result } from './results.js'

export function medianText({ runs }: Figure): string {
  return numberText(median(runs))
}

/** The runs of these rows differ so much that a median alone would mislead. */
const rowsWithRanges = ['ring', 'routes', 'sources']

/** The median with its unit. In some rows, the lowest and the highest run follow in brackets. */
export function figureText(row: string, figure: Figure, unit = ''): string {
  const text = `${medianText(figure)} ${unit}`.trimEnd()
  const [low, high] = [Math.min(...figure.runs), Math.max(...figure.runs)].map(numberText)
  return rowsWithRanges.includes(row) && low !== high ? `${text} [${low} to ${high}]` : text
}

function numberText(value: number): string {
  return value.toLocaleString('en', { maximumSignificantDigits: 2 })
}

/** Divides the medians, so that a reader gets the same ratio from the two printed figures. */
function ratioOf(one: Figure, other: Figure): number {
  return median(one.runs) / median(other.runs)
}

export function ratioText(ratio: number): string {
  return ratio.toLocaleString('en', { minimumSignificantDigits: 2, maximumSignificantDigits: 2 })
}

/** The larger median divided by the smaller one. */
export function factorOf(one: Figure, other: Figure): number {
  return Math.max(ratioOf(one, other), ratioOf(other, one))
}

export type Standing = 'better than' | 'level with' | 'worse than'

/** A factor that is printed as 1.0 or 1.1 is a tie, because runs differ by more. Of a rate, more is better. */
export function standingOf(ours: Figure, rival: Figure, isRate: boolean): Standing {
  const difference = median(ours.runs) - median(rival.runs)
  if (difference === 0 || ['1.0', '1.1'].includes(ratioText(factorOf(ours, rival)))) return 'level with'
  return difference > 0 === isRate ? 'better than' : 'worse than'
}

/** How many runs stand behind these figures, as in "3" or "3 to 9". */
export function runsText(figures: readonly Figure[]): string {
  const counts = figures.map(({ runs }) => runs.length)
  return [...new Set([Math.min(...counts), Math.max(...counts)])].join(' to ')
}

/** Names the machine of each row. */
export function machinesText(results: readonly Result[]): string {
  const machines = [...new Set(results.map(({ machine }) => machine))]
  if (machines.length === 1) return `Measured with ${machines.join()}.`
  const rowsOf = (machine: string): string[] => results.filter((one) => one.machine === machine).map(({ row }) => `\`${row}\``)
  const items = machines.map((machine) => `- ${machine}: ${rowsOf(machine).join(', ')}`)
  return ['The benchmarks ran on machines of different speeds, so compare figures only within one benchmark:', '', ...items].join(
    '\n'
  )
}
