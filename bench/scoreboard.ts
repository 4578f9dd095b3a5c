/**
 * Writes the tables of scoreboard.md. Each of our figures stands beside the same figure of every rival
 * that has one, so nobody has to remember to list a loss.
 */
import { median, type Figure } from './figures.js'
import { loadText } from './load.js'
import type { Result } from './results.js'
import { factorOf, figureText, machinesText, ratioText, runsText, standingOf } from './rounded.js'

/** How to read the figures of a row that has rivals. */
type Contest = {
  title: string
  /** Our name in a figure's subject. A rival's figure has the same subject, with its own name there. */
  ours?: RegExp
  /** A part of our subject that the rival's subject lacks. */
  variant?: RegExp
  /** Matches the lines in which more is better. */
  rates?: RegExp
  /** Matches the lines that are only computed from other lines. */
  derived?: RegExp
}

const contests: Record<string, Contest> = {
  store: { title: 'Changes from one host to another, on different names', rates: /^changes\/s/ },
  increments: { title: 'Increments of the same 1,000 names', rates: /^increments\/s/ },
  pipeline: { title: "A write in the README's chain of three hosts, in µs of CPU of all three processes" },
  latency: { title: 'Delay of one change, with one every 5 ms; rare changes come every 60 ms, in a new process' },
  ring: { title: 'Eight hosts at 1,000 changes a second' },
  routes: { title: 'Simulated meshes on lines of 20 to 150 ms, without packet loss; each run has other lines' },
  reconnect: { title: 'Bytes of a reconnect; rivals hold a tenth of our names or fewer, but as many writers' },
  sources: { title: 'Simulated first sync of 5 MB from three peers, at 10 Mbit/s; each run has other lines' },
  lines: { title: 'First sync of pages over slow lines', rates: /pages that finished/, derived: /times the time/ },
  idle: { title: 'An idle connection after the last write; we first hash all names once' },
  stalled: { title: 'Growth of the heap while a peer is stopped' },
  signed: { title: 'Signed changes for each second of CPU', rates: /./ },
  social: {
    title: 'CPU and memory of a social app with 30,000 and 300,000 items',
    variant: / with a schema| after a kill/
  },
  rooms: { title: 'A phone and a pub with 1,000 small rooms' },
  pub: { title: 'A pub that serves groups of four' },
  join: { title: 'A page that fetches 30,000 messages, in ms of CPU or of elapsed time', ours: /^a (group|room)/ },
  mesh: { title: 'A mesh whose hosts know one address' },
  visits: { title: 'Visits of pages that read a counter and add one', rates: /visits\/s/ },
  watchers: { title: 'Clients that watch a counter' },
  plugs: { title: 'A rate limit and Socket.IO in two processes', rates: /messages\/s/ },
  start: { title: 'Start of a server, in ms', variant: / without its code cache/ },
  restart: { title: 'Restart from disk, in ms of CPU', variant: /, after a kill|, without an image/ },
  values: { title: 'Writing a session to disk, in µs of CPU' },
  import: { title: 'First import of the package, in ms of CPU', ours: /^pull-gossip.*/ },
  size: { title: 'What a page loads, in bytes after gzip', ours: /^ours, .*/ },
  peers: { title: 'A server with 1,000 idle peers' },
  hub: { title: 'A hub with 1,000 peers, in ms of its CPU; cold are its first nine writes, and warm those after 40' },
  records: { title: 'A list of 30,000 records', ours: /^our(s| views)/ }
}

/** Our own subjects, and what has a part or a size after the name. */
const noRival = /^(our|pull-gossip|a (page|group|room))|: | at /

const standings = ['better than', 'level with', 'worse than'] as const

export function hasRivals({ row }: Result): boolean {
  return row in contests
}

/** Returns a section for each row that has rivals, and then the machines. */
export function ratiosOf(results: readonly Result[]): string {
  const sections = results.flatMap((result) => {
    const contest = contests[result.row]
    return contest === undefined ? [] : [sectionOf(result, contest)]
  })
  return [...sections, machinesText(results.filter(hasRivals))].join('\n\n')
}

function sectionOf(result: Result, contest: Contest): string {
  const { row, figures, version, load, remarks = [] } = result
  return [
    `### \`${row}\`: ${contest.title}`,
    '',
    `Version ${version}, ${loadText(load)}.`,
    '',
    `| what | ours | ${standings.join(' | ')} | runs |`,
    '|---|---|---|---|---|---|',
    ...figures.flatMap((figure) => lineOf(figure, result, contest)),
    ...remarks.length === 0 ? [] : ['', ...remarks.map((remark) => `- In this row, ${remark}.`)]
  ].join('\n')
}

/** Returns the line of one of our figures, or nothing if no rival has that figure. */
function lineOf(ours: Figure, result: Result, contest: Contest): string[] {
  const what = ours.subject.replace(/\bours\b[:;,]? ?/, '') || ours.unit
  const rivals = rivalsOf(ours, result)
  if (rivals.length === 0 || contest.derived?.test(what) === true) return []
  const isRate = contest.rates?.test(what) === true
  const cells = standings.map((standing) => {
    const found = rivals.filter(({ figure }) => standingOf(ours, figure, isRate) === standing)
    return found.map(({ name, figure }) => `${name} ${figureText(result.row, figure)}${factorText(ours, figure)}`).join('; ')
  })
  const runs = runsText([ours, ...rivals.map(({ figure }) => figure)])
  return [`| ${what} | ${figureText(result.row, ours)} | ${cells.join(' | ')} | ${runs} |`]
}

/** Returns the same figure of each rival that has it. */
export function rivalsOf(ours: Figure, { row, figures }: Result): { name: string; figure: Figure }[] {
  const contest = contests[row]
  const subject = ours.subject.replace(contest?.variant ?? '', '')
  const found = (contest?.ours ?? /\bours\b/).exec(subject)
  if (found === null) return []
  const [before, after] = [subject.slice(0, found.index), subject.slice(found.index + found[0].length)]
  return figures
    .filter((figure) => figure.subject.startsWith(before) && figure.subject.endsWith(after))
    .map((figure) => ({ name: figure.subject.slice(before.length, figure.subject.length - after.length), figure }))
    .filter(({ name }) => !noRival.test(name))
}

/** There is no factor if one of the figures is zero or less. */
function factorText(one: Figure, other: Figure): string {
  return median(one.runs) > 0 && median(other.runs) > 0 ? ` (${ratioText(factorOf(one, other))} ×)` : ''
}
