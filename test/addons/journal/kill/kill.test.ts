/**
 * Kills three busy host processes at random moments, and checks that:
 * - every acknowledged write survives, and all hosts reach the same counts;
 * - no sequence number is used twice, and no host begins a new life;
 * - all hosts receive every acknowledged event in order, and twice only if they were killed.
 *
 *     KILLS=100 SEED=1 npm test -- kill
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import test from 'tape'
import { Chance } from '../../../../addons/sim/chance.js'
import { slow } from '../../../support/slow.js'
import { scratchFolder } from '../../../support/scratch.js'
import { seed } from '../../../support/seed.js'

const kills = Number(process.env['KILLS'] ?? 15)
const root = scratchFolder()
const program = join(root, 'child.mjs')

function buildProgram(): void {
  buildSync({
    entryPoints: [fileURLToPath(new URL('child.ts', import.meta.url))],
    outfile: program,
    bundle: true,
    format: 'esm',
    platform: 'node'
  })
}

const faults: string[] = []
const heard = new Map<string, string>()

/** A host that runs in successive processes. */
class Host {
  sure = 0
  tried = 0
  starts = 0
  acknowledged = 0
  last = ''
  /** The counts whose events the journal acknowledged. */
  readonly emitted = new Set<number>()
  /** The events received from each other host. `lastHeard` has the latest in this process. */
  readonly events = new Map<string, Set<number>>()
  private lastHeard = new Map<string, { run: number; count: number }>()
  private runs = 0
  private child: ChildProcess | null = null
  private over: Promise<unknown> = Promise.resolve()
  private waiters: (() => void)[] = []

  constructor(
    readonly name: string,
    private readonly port: number,
    private readonly others: readonly number[],
    private readonly durable: string
  ) {}

  start(): void {
    this.runs += 1
    const args = [program, this.name, this.port, join(root, this.name), this.durable, this.runs, ...this.others].map(String)
    const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    this.child = child
    this.lastHeard = new Map()
    const lines = createInterface({ input: child.stdout })
    lines.on('line', (line) => this.take(line))
    this.over = Promise.all([
      new Promise((resolve) => child.once('exit', resolve)),
      new Promise((resolve) => lines.once('close', resolve))
    ])
  }

  /** Kills the process, and reads the rest of its output. */
  async kill(): Promise<void> {
    this.child?.kill('SIGKILL')
    await this.over
  }

  async stop(): Promise<void> {
    this.child?.stdin?.end()
    await this.over
  }

  /** Resolves at the next line about this host's own progress. */
  said(): Promise<void> {
    return new Promise((resolve) => this.waiters.push(resolve))
  }

  private take(line: string): void {
    const [what = '', rest = ''] = [line.slice(0, line.indexOf(' ')), line.slice(line.indexOf(' ') + 1)]
    if (what === 'start') this.started(Number(rest))
    else if (what === 'try') this.tried = Number(rest)
    else if (what === 'sure') {
      this.sure = Math.max(this.sure, Number(rest))
      this.emitted.add(Number(rest))
      this.acknowledged += 1
    } else if (what === 'end') this.last = rest
    else if (what === 'heard') hear(rest)
    else if (what === 'event') this.event(rest)
    else if (what === 'gap') faults.push(`${this.name} reported a gap: ${rest}`)
    if (['start', 'try', 'sure', 'end'].includes(what)) {
      for (const wake of this.waiters.splice(0)) wake()
    }
  }

  /**
   * A kill may keep an unacknowledged event without its counts. The next process then emits another
   * event for the same count, so events are ordered by their process first.
   */
  private event(text: string): void {
    const [from = '', ...numbers] = text.split(' ')
    const [count = 0, run = 0] = numbers.map(Number)
    const before = this.lastHeard.get(from) ?? { run: 0, count: 0 }
    const isLater = run === before.run ? count > before.count : run > before.run
    if (!isLater) faults.push(`${this.name} heard ${run}:${count} of ${from} after ${before.run}:${before.count}`)
    this.lastHeard.set(from, { run, count })
    this.events.set(from, (this.events.get(from) ?? new Set()).add(count))
  }

  private started(count: number): void {
    this.starts += 1
    if (count < this.sure) faults.push(`${this.name} had ${this.sure} acknowledged, but starts with ${count}`)
    if (count > this.tried) faults.push(`${this.name} counted ${this.tried} at most, and starts with ${count}`)
    this.tried = count
    this.sure = Math.min(this.sure, count)
  }
}

/** Records a received change, and reports a sequence number with two contents. */
function hear(text: string): void {
  const [author, seq, ...content] = text.split(' ')
  const before = heard.get(`${author} ${seq}`)
  if (before !== undefined && before !== content.join(' ')) faults.push(`${author} ${seq} is ${before}, and ${content.join(' ')}`)
  heard.set(`${author} ${seq}`, content.join(' '))
}

/** Ports that were free a moment ago. */
async function ports(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer())
  const all = await Promise.all(servers.map((server) => new Promise<number>((resolve) => {
    server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port))
  })))
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))))
  return all
}

test(`loses no acknowledged write when three busy hosts are killed ${kills} times`, slow, async (t) => {
  buildProgram()
  const chance = new Chance(seed)
  const [one, two, three] = await ports(3) as [number, number, number]
  const hosts = [
    new Host('a', one, [two, three], 'sync'),
    new Host('b', two, [three], 'batch'),
    new Host('c', three, [one], chance.pick(['sync', 'batch']))
  ]
  t.teardown(() => Promise.all(hosts.map((host) => host.kill())))
  for (const host of hosts) host.start()
  for (let done = 0; done < kills;) {
    const victims = chance.shuffled(hosts).slice(0, chance.pick([1, 1, 1, 2, 3]))
    await Promise.all(victims.map((host) => host.said()))
    await new Promise((resolve) => setTimeout(resolve, chance.whole(0, 150)))
    await Promise.all(victims.map((host) => host.kill()))
    for (const host of victims) host.start()
    done += victims.length
  }
  await Promise.all(hosts.map((host) => host.said()))
  await Promise.all(hosts.map((host) => host.stop()))
  const [a, b, c] = hosts.map(({ last }) => last)
  t.deepEqual(
    faults,
    [],
    `SEED=${seed}, ${heard.size} changes heard, ${hosts.reduce((sum, host) => sum + host.acknowledged, 0)} times acknowledged`
  )
  t.ok(a !== '' && a === b && b === c, 'all hold the same')
  if (a === undefined || a === '') return
  for (const host of hosts)
    for (const other of hosts) {
      const heard = other.events.get(host.name) ?? new Set()
      // A host that started later need not receive earlier events.
      const missed = host === other ? [] : [...host.emitted].filter((count) => count > Math.min(...heard) && !heard.has(count))
      if (missed.length > 0) t.fail(`${other.name} never heard ${missed.slice(0, 5).join()} of ${host.name}`)
    }
  t.ok(
    hosts.every(({ emitted }) => emitted.size > 0),
    `${hosts.reduce((sum, { emitted }) => sum + emitted.size, 0)} events that are kept were heard by all`
  )
  const values = JSON.parse(a) as [name: string, value: number, cells: [string, number][]][]
  for (const [name, value, cells] of values)
    t.equal(cells.reduce((sum, [, plus]) => sum + plus, 0), value, `${name} is the sum of its shares`)
  for (const host of hosts) {
    const own = values.flatMap(([, , cells]) => cells.filter(([author]) => author.startsWith(`${host.name}~`)))
    t.equal(
      own.reduce((sum, [, plus]) => sum + plus, 0),
      host.tried,
      `${host.name} counted ${host.tried} in ${host.starts} processes`
    )
    t.equal(new Set(own.map(([author]) => author)).size, 1, 'in one life')
  }
})
