/**
 * Tests what the simulator reports: hops, bytes, missed changes, its text and its picture.
 */
import { spawnSync } from 'node:child_process'
import test from 'tape'
import {
  drawing,
  foes,
  Network,
  Reporter,
  simulate,
  Simulation,
  text,
  type LinkOptions,
  type Report,
  type SimHost
} from '../../addons/entries/sim.js'
import { argsOf } from '../support/program.js'
import { slow } from '../support/slow.js'

/** Builds a network with one host per character of `names`, and links such as `a-b`. */
function networkOf(
  names: string,
  links: readonly string[],
  options: LinkOptions = {},
  audit = true
): { network: Network; reporter: Reporter } {
  const network = new Network({ seed: 1, links: options })
  for (const name of names) network.add(name, { audit })
  for (const link of links) network.link(...(link.split('-') as [string, string]))
  const reporter = new Reporter(network, { seed: 1 })
  network.run(1_000)
  return { network, reporter }
}

/** Runs 100 ms, which is enough to finish all work, and returns the report. */
function rested({ network, reporter }: { network: Network; reporter: Reporter }): Report {
  network.run(100)
  reporter.settle(0)
  return reporter.report()
}

test('reports one and two hops and no duplicates for a line of three hosts', (t) => {
  const world = networkOf('abc', ['a-b', 'b-c'])
  const before = rested(world)
  t.deepEqual(
    [before.writes, before.received, before.redundancy, before.hops],
    [0, 0, 0, { median: 0, lastMedian: 0, greatest: 0 }],
    'before, nothing'
  )
  world.network.host('a').store.counter('calls').increment()
  const { writes, writers, hops, received, kept, redundancy, missed, cells, lag, memory, coherentMs } = rested(world)
  t.deepEqual([writes, writers, received, kept, redundancy, missed, cells, lag], [1, 1, 2, 2, 0, 0, 1, 1])
  t.deepEqual(hops, { median: 1.5, lastMedian: 2, greatest: 2 })
  t.deepEqual(memory, { authors: 1, ranges: 0 })
  t.equal(coherentMs, 0, 'all held the same when it was looked at')
  world.network.host('b').store.counter('calls').increment()
  t.deepEqual(rested(world).hops, { median: 1, lastMedian: 1.5, greatest: 2 }, 'from the middle it takes one each way')
  t.end()
})

test('reports a redundancy of 1 for a ring of three hosts', (t) => {
  const world = networkOf('abc', ['a-b', 'b-c', 'c-a'])
  world.network.host('a').store.counter('calls').increment()
  const { hops, received, kept, redundancy, running, lives, links } = rested(world)
  t.deepEqual(
    { received, kept, redundancy, running, lives, links },
    { received: 4, kept: 2, redundancy: 1, running: 3, lives: 3, links: 3 }
  )
  t.deepEqual(hops, { median: 1, lastMedian: 1, greatest: 1 })
  t.end()
})

test('reports the frames and bytes that links delivered', (t) => {
  const network = new Network({ seed: 1 })
  for (const name of 'abc') network.add(name)
  for (const [a, b] of [['a', 'b'], ['b', 'c'], ['c', 'a']] as const) network.link(a, b)
  const seen = network.links.map(() => ({ frames: 0, bytes: 0 }))
  network.watch({
    chunk: (link, _, bytes) => {
      const sum = seen[network.links.indexOf(link)] as { frames: number; bytes: number }
      sum.frames += 1
      sum.bytes += bytes.length
    }
  })
  const reporter = new Reporter(network)
  network.host('a').store.register('name').write('x'.repeat(5_000))
  network.run(500)
  network.between('a', 'b').forEach((link) => link.lose())
  network.run(20_000)
  const { frames, bytes, load, seed, topology, miscounted } = reporter.report()
  const sorted = (of: 'frames' | 'bytes'): number[] => seen.map((sum) => sum[of]).sort((a, b) => a - b)
  for (const [figures, of] of [[frames, 'frames'], [bytes, 'bytes']] as const) {
    const [low, middle, high] = sorted(of) as [number, number, number]
    t.deepEqual(figures, { total: low + middle + high, median: middle, greatest: high }, of)
  }
  t.ok(load >= 5_000 && load < 12_000, `${load} bytes were under way at once`)
  t.deepEqual([seed, topology, miscounted], [null, null, null], 'what nobody told it a reporter does not know')
  t.end()
})

test('measures the time until agreement from the last heal or restart', (t) => {
  const world = networkOf('ab', ['a-b'], { latencyMs: 100 })
  const { network, reporter } = world
  network.part(['a'], ['b'])
  network.host('a').store.counter('calls').increment()
  network.run(5_000)
  t.equal(reporter.settle(1_000), false, 'not while they are parted')
  t.deepEqual([reporter.report().coherentMs, reporter.report().missed], [null, 1])
  t.match(reporter.report().differences.join(), /^a holds seq 1 of a~\w+ in counter "calls", b nothing; 1 hosts lack it$/)
  reporter.heal()
  t.ok(reporter.settle(60_000))
  t.equal(reporter.report().coherentMs, 320, 'hello, vector and change take 100 ms each, and it is looked every 20')
  network.restart('b')
  t.ok(reporter.settle(60_000))
  t.equal(reporter.report().coherentMs, 320)
  t.equal(reporter.report().lives, 3)
  t.end()
})

test('counts received changes of crashed lives too', (t) => {
  const world = networkOf('ab', ['a-b'])
  const { network } = world
  network.host('a').store.counter('calls').increment()
  t.deepEqual([rested(world).received, rested(world).kept], [1, 1])
  network.restart('b')
  network.run(2_000)
  const { received, kept, ends } = rested(world)
  t.deepEqual([received, kept], [2, 2])
  t.ok(ends['ERR_RESET'] === 1 || ends['ERR_RESET'] === undefined, 'the other end was told, or not')
  t.end()
})

/** Makes a host drop every third change of each author as if it were a duplicate, also when it is sent again. */
function dropping({ store }: SimHost): void {
  const replica = store['replica']
  const learn = replica.learn.bind(replica)
  replica.learn = (change) => (change.seq % 3 === 0 ? 'duplicate' : learn(change))
}

test('reports missed changes, also downstream, when a host drops every third change', slow, (t) => {
  const world = networkOf('abc', ['a-b', 'b-c'], {}, false)
  dropping(world.network.host('b'))
  for (let i = 1; i <= 9; i += 1) {
    world.network.host('a').store.counter(`calls-${i}`).increment()
    world.network.run(100)
  }
  world.network.run(20_000)
  const { missed, differences, coherentMs } = rested(world)
  t.equal(missed, 6, 'three at the one and three at the other')
  t.equal(coherentMs, null)
  t.deepEqual(differences.map((difference) => /calls-\d/.exec(difference)?.[0]).sort(), ['calls-3', 'calls-6', 'calls-9'])

  const simulation = new Simulation({ hosts: 5, topology: 'star', seed: 2, settleMs: 5_000 })
  dropping(simulation.network.host('h0'))
  const report = simulation.run()
  t.ok(report.missed > 0, `in the middle of a star: ${report.missed}`)
  t.equal(text(report).split('\n').at(-1), `missed ${report.missed}`)
  t.end()
})

test('reports a miscount when an increment is unplanned or lost', (t) => {
  const { network, work } = new Simulation({ hosts: 3, topology: 'mesh', seed: 1 })
  work.start()
  network.run(3_000)
  work.stop()
  network.run(2_000)
  t.equal(work.miscounted(), 0)
  network.host('h0').store.counter('calls-1').increment()
  t.equal(work.miscounted(), 1, 'until others hear of it')
  network.run(1_000)
  t.equal(work.miscounted(), 3)

  const { network: other, work: lost } = new Simulation({ hosts: 2, topology: 'line', seed: 1, work: { names: 1 } })
  dropping(other.host('h1'))
  lost.start()
  for (let i = 0; i < 20 && lost.miscounted() === 0; i += 1) other.run(200)
  t.ok(lost.miscounted() > 0, 'a change that is on its way, or lost, is not counted there yet')
  t.end()
})

test("reports no error, and lets other watchers see the change, when a host accepts a foe's change", (t) => {
  const simulation = new Simulation({ hosts: 2, seconds: 1, settleMs: 500 })
  const senders = new Set<string | null>()
  simulation.network.watch({ change: (_host, _change, from) => senders.add(from) })
  foes(simulation.network, ['prophet'])
  t.deepEqual(simulation.run().errors, {})
  t.ok(senders.has('prophet-foe'))
  t.end()
})

test('formats a report as JSON, and as text that ends with the number of missed cells', (t) => {
  const report = simulate({ hosts: 3, topology: 'line', seconds: 2, seed: 4 })
  t.deepEqual(JSON.parse(JSON.stringify(report)), report)
  const lines = text(report).split('\n')
  t.equal(lines.at(-1), 'missed 0')
  t.ok(lines.includes('network     3 hosts, 2 links, line, seed 4'))
  t.ok(lines.includes(`trace       ${report.trace}`))
  t.ok(lines.every((line) => /^[a-z ]{12}\S|^missed 0$/.test(line)), 'a word, and what there is to say')
  t.end()
})

/**
 * Whether text is well-formed XML: nested elements, quoted attributes, escaped special characters.
 */
function isWellFormed(xml: string): boolean {
  const open: string[] = []
  const token = /<(\/?)([a-z]+)((?: [a-zA-Z-]+="[^"<>&]*")*)(\/?)>|([^<>&]|&(?:amp|lt|gt|quot|#39);)+/y
  for (let at = 0; at < xml.length; at = token.lastIndex) {
    token.lastIndex = at
    const [whole, end, name, , empty, said] = token.exec(xml) ?? [null]
    if (whole === null) return false
    if (said === undefined && end === '/' && open.pop() !== name) return false
    if (said === undefined && end === '' && empty === '') open.push(name as string)
    if (said !== undefined && open.length === 0 && said.trim() !== '') return false
  }
  return open.length === 0
}

test('draws a well-formed SVG with the hops of each host when names contain special characters', (t) => {
  t.notOk(
    isWellFormed('<a><b></a></b>') || isWellFormed('<a>&</a>') || isWellFormed('<a b="<"/>') || isWellFormed('<a>'),
    'the check can fail'
  )
  const network = new Network({ seed: 1 })
  const names = ['<a>', 'b&"c"', "d'e", 'éß\u2028', 'alone']
  for (const name of names) network.add(name)
  for (let i = 0; i < 3; i += 1) network.link(names[i] as string, names[i + 1] as string)
  const reporter = new Reporter(network)
  network.run(500)
  network.host('<a>').store.counter('\u0000</svg>&').increment()
  network.run(500)
  network.crash('éß\u2028')
  for (const by of ['hop', 'time'] as const) {
    const picture = drawing(network, reporter.report(), reporter.spreads.widest, by)
    t.ok(isWellFormed(picture), by)
    t.ok(
      picture.includes('&lt;a&gt;') && picture.includes('b&amp;&quot;c&quot;') && picture.includes('d&#39;e'),
      'names are escaped'
    )
    t.notOk(picture.includes('\u0000'))
    t.ok(
      picture.includes('not reached: 1') &&
        picture.includes('éß\u2028: hop 3 at 530 ms, down'.replace('530', String(atOf(picture))))
    )
    t.ok(by === 'time' || [0, 1, 2, 3].every((hop) => picture.includes(`hop ${hop}: 1<`)))
  }
  t.ok(isWellFormed(drawing(network, reporter.report(), null)), 'without a change as well')
  t.end()
})

function atOf(picture: string): string | undefined {
  return /hop 3 at ([0-9.]+) ms/.exec(picture)?.[1]
}

test('draws a small, complete and repeatable SVG when there are many hosts', slow, (t) => {
  const simulation = new Simulation({ hosts: 400, topology: 'random:4', seconds: 0.2, rate: 50, seed: 9 })
  const report = simulation.run()
  const draw = (): string => drawing(simulation.network, report, simulation.reporter.spreads.widest)
  const picture = draw()
  t.ok(isWellFormed(picture))
  t.equal(picture.match(/<title>h\d+: hop \d+ at/g)?.length, 400)
  t.ok(picture.length < 100_000, `${picture.length} characters`)
  t.ok(picture.includes(`>random:4, 400 hosts, ${report.links} links, seed 9<`) && picture.includes('missed 0;'))
  t.equal(draw(), picture)
  t.end()
})

test('prints the report on the command line, and exits with 1 when changes are missed', slow, (t) => {
  const run = (...args: string[]): { status: number | null; lines: string[] } => {
    const { status, stdout } = spawnSync(process.execPath, [...argsOf('test/sim/run.ts'), ...args], { encoding: 'utf8' })
    return { status, lines: stdout.trimEnd().split('\n') }
  }
  const well = run('--hosts', '4', '--topology', 'ring', '--seed', '7', '--seconds', '2', '--faults')
  t.deepEqual([well.status, well.lines.at(-1)], [0, 'missed 0'])
  t.equal(well.lines[0], 'network     4 hosts, 4 links, ring, seed 7')
  const bad = run('--topology', 'line', '--seconds', '1', '--rate', '1000', '--limit', 'cellsMax=9')
  t.equal(bad.status, 1)
  t.match(bad.lines.at(-1) ?? '', /^missed [1-9]/)
  t.equal((JSON.parse(run('--hosts', '2', '--seconds', '1', '--json').lines.join('\n')) as Report).missed, 0)
  t.end()
})
