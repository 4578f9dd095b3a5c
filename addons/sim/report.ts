/**
 * Defines the report of a run and formats it as text.
 *
 * The report shows missed changes, hop counts, duplicates and the traffic of links. Hops and
 * redundancy are defined as in "Epidemic Broadcast Trees" (Leitão, Pereira, Rodrigues, 2007).
 */

/** The sum, median and maximum of a list of numbers. */
export type Figures = { total: number; median: number; greatest: number }

/** Numbers of occurrences, by code. */
export type Counts = Record<string, number>

/** The result of a run. It contains no real time, so the same seed produces the same report. */
export type Report = {
  seed: number | null
  topology: string | null
  /** A hash of the whole run. */
  trace: string
  hosts: number
  /** The number of hosts that are running at the end. */
  running: number
  /** The number of starts of all hosts, including the first ones. */
  lives: number
  links: number
  writers: number
  /** The number of changes written. */
  writes: number
  /** Writes that the writer's own store refused. */
  refusedWrites: Counts
  virtualMs: number
  /**
   * Cells that one running host holds and another lacks or holds in an older version.
   *
   * Each cell counts once per host that lacks it. Names that are just being dropped do not count.
   */
  missed: number
  /** Wrong counters, added up over all running hosts. Null if the reporter has no `work`. */
  miscounted: number | null
  /** Descriptions of the first few missed cells. */
  differences: string[]
  /**
   * Hop counts: the median of all deliveries, the median of each change's highest count, and the
   * maximum.
   */
  hops: { median: number; lastMedian: number; greatest: number }
  /** Changes received by all lives of all hosts. */
  received: number
  /** Received changes that were neither duplicates nor refused. */
  kept: number
  /** `received / kept - 1`. It is 0 if no change arrived twice. */
  redundancy: number
  /** The traffic per link. */
  frames: Figures
  bytes: Figures
  /**
   * The time from the last heal or restart until all hosts agreed.
   *
   * Null if they did not agree in time, or if `settle` was not called.
   */
  coherentMs: number | null
  /** The maximum number of changes that a peer had not acknowledged. */
  lag: number
  /** The maximum number of bytes in transit or unread on a link. */
  load: number
  /** The maximum number of cells at a host. */
  cells: number
  /** The most that a session stored about its peer: authors, and out-of-order ranges of changes. */
  memory: { authors: number; ranges: number }
  /** Errors that ended sessions. */
  ends: Counts
  /** Errors that stores emitted. */
  errors: Counts
  /** Changes from peers that stores refused. */
  refused: Counts
}

/** Formats a report as text. The last line shows the number of missed cells. */
export function text(report: Report): string {
  const { hops, frames, bytes, memory } = report
  const of = ({ total, median, greatest }: Figures): string => {
    return `${shown(total)} in all; a link ${shown(median)} by median, ${shown(greatest)} at most`
  }
  const topology = report.topology ?? 'made by hand'
  const rows: [string, string][] = [
    ['network', `${shown(report.hosts)} hosts, ${shown(report.links)} links, ${topology}, seed ${report.seed ?? 'unknown'}`],
    ['running', `${shown(report.running)} hosts, ${shown(report.lives)} lives in all`],
    ['writes', `${shown(report.writes)} by ${shown(report.writers)} writers${codes(report.refusedWrites, '; refused ')}`],
    ['time', `${shown(report.virtualMs)} ms, virtual`],
    ['trace', report.trace],
    ['hops', `${shown(hops.median)} by median; the last ${shown(hops.lastMedian)} by median, ${hops.greatest} at most`],
    ['redundancy', `${report.redundancy.toFixed(3)}: ${shown(report.received)} changes received, ${shown(report.kept)} kept`],
    ['frames', of(frames)],
    ['bytes', of(bytes)],
    ['coherent', report.coherentMs === null ? 'not in time' : `${shown(report.coherentMs)} ms after the last heal or restart`],
    ['at most', `lag ${shown(report.lag)} changes, ${shown(report.load)} bytes on a link, ${shown(report.cells)} cells a host`],
    ['a session', `remembers of its peer ${shown(memory.authors)} authors and ${shown(memory.ranges)} ranges at most`],
    ['ends', codes(report.ends) || 'none by errors'],
    ['errors', codes(report.errors) || 'none'],
    ['refused', codes(report.refused) || 'none'],
    ...report.differences.map((difference): [string, string] => ['differs', difference]),
    ['miscounted', report.miscounted === null ? 'not looked at' : shown(report.miscounted)]
  ]
  return [...rows.map(([name, said]) => `${name.padEnd(12)}${said}`), `missed ${report.missed}`].join('\n')
}

function codes(counts: Counts, before = ''): string {
  const all = Object.entries(counts).map(([code, times]) => `${code} ${times}`).join(', ')
  return all === '' ? '' : before + all
}

function shown(figure: number): string {
  return (Math.round(figure * 10) / 10).toLocaleString('en')
}
