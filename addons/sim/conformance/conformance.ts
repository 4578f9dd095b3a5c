/**
 * Tests whether sources, throughs and duplexes follow the rules of pull-streams.
 *
 * It works for this library's streams and for custom transports. Each test gets a new stream. The
 * result describes the broken rules as text.
 *
 * The rules are those of pull-stream's `docs/spec.md`, and two more. A stream must tolerate a read
 * during another read. It must also tolerate a neighbour that answers twice.
 */
import { markHeard } from '../../../lib/base/failure-warnings.js'
import type { Duplex, Source, Through } from '../../../lib/base/pull.js'
import { isEnd } from './source-probe.js'
import type { SourceProbe, End } from './source-probe.js'
import { StackOverflowFeeder } from './stack-overflow-feeder.js'
import type { FeedOptions } from './stack-overflow-feeder.js'
import { Suite } from './suite.js'
import type { Make, Trying } from './suite.js'
import { MockSource } from './mock-source.js'

export type { FeedOptions, Make, Trying }

/** A new source for one test. */
export type SourceSubject = Trying & { source: Source<unknown> }
/** A new through for one test. */
export type ThroughSubject = Trying & { through: Through<never, unknown> }
/** A new duplex for one test. */
export type DuplexSubject = Trying & { duplex: Duplex<unknown, never> }

/** Options of `duplexFaults`. */
export type DuplexOptions = FeedOptions & {
  /**
   * Whether each direction ends independently, as with sockets.
   * Default false: ending one direction ends both.
   */
  halfOpen?: boolean | undefined
}

const reasons: readonly (readonly [string, End])[] = [['true', true], ['an error', /* @__PURE__ */ testError()]]

/** The error with which the tests end streams. It is no failure, so a store does not warn of it. */
function testError(): Error {
  const error = new Error('enough')
  markHeard(error)
  return error
}

/** The maximum number of `settle` calls while a sink reads all items. */
const turnsMax = 20_000

/**
 * Returns the rules that a source breaks. Also lists the tests that could not run because the
 * source ended.
 */
export async function sourceFaults(make: Make<SourceSubject>): Promise<string[]> {
  const suite = new Suite(make, (subject) => subject.source.bind(subject))
  for (const [name, reason] of reasons) {
    await suite.run(`an abort with ${name} before the first read`, async (probe) => {
      await probe.settle()
      const abort = await probe.ask('abort', reason)
      probe.must(abort.end === reason, 'is answered with its reason')
      probe.must(isEnd((await probe.ask('read')).end), 'lets a read after it be answered with an end')
      probe.must(isEnd((await probe.ask('abort', true)).end), 'lets another abort be answered')
    })
    await suite.run(`an abort with ${name} while a read is open`, async (probe) => {
      const read = await probe.quiet()
      const abort = await probe.ask('abort', reason)
      probe.must(isEnd(read.end), 'ends that read')
      probe.must(abort.end === reason, 'is answered with its reason')
      probe.must(probe.log.join() === 'read,abort', 'is answered after that read')
      probe.must(isEnd((await probe.ask('read')).end), 'lets a read after it be answered with an end')
    })
  }
  await suite.run('an abort after the first read', async (probe) => {
    await probe.ask('read')
    probe.must((await probe.ask('abort', true)).end === true, 'is answered with its reason')
    probe.must(isEnd((await probe.ask('read')).end), 'lets a read after it be answered with an end, whatever was still to come')
  })
  await suite.run('a read while one is open', async (probe) => {
    const first = await probe.quiet()
    const second = await probe.ask('second')
    probe.must(second.end instanceof Error, 'is answered with an error')
    probe.must(first.count === 0, 'leaves the first one open')
    await probe.ask('abort', true)
    probe.must(first.count === 1, 'does not keep the first from being answered')
  })
  return suite.faults
}

/** Returns the rules that a through breaks. */
export async function throughFaults(make: Make<ThroughSubject>, feed: FeedOptions = {}): Promise<string[]> {
  const upstreams = new WeakMap<ThroughSubject, MockSource>()
  const suite = new Suite(make, (subject) => {
    const upstream = new MockSource()
    upstreams.set(subject, upstream)
    return subject.through(upstream.source)
  })
  type Trial = (probe: SourceProbe, upstream: MockSource) => Promise<void>
  const run = (when: string, trial: Trial): Promise<void> => suite.run(when, async (probe, subject) => {
    const upstream = upstreams.get(subject) as MockSource
    await trial(probe, upstream)
    for (const fault of upstream.faults) probe.must(false, fault)
  })
  for (const [name, reason] of reasons) {
    await run(`an abort with ${name} before the first read`, async (probe, upstream) => {
      const abort = await probe.ask('abort', reason)
      probe.must(upstream.aborts.length === 1 && upstream.aborts[0] === reason, 'goes upstream with its reason, once')
      await upstream.answer(probe, reason)
      probe.must(abort.end === reason, 'is answered with its reason')
      probe.must(isEnd((await probe.ask('read')).end), 'lets a read after it be answered with an end')
    })
    await run(`an abort with ${name} while a read is open`, async (probe, upstream) => {
      const read = await probe.ask('read')
      const abort = await probe.ask('abort', reason)
      probe.must(upstream.aborts.length === 1 && upstream.aborts[0] === reason, 'goes upstream with its reason, once')
      while (upstream.open.length > 0) await upstream.answer(probe, reason)
      probe.must(isEnd(read.end) && isEnd(abort.end), 'ends both')
      probe.must(probe.log.join() === 'read,abort', 'is answered after that read')
    })
    await run(`an end of upstream with ${name}`, async (probe, upstream) => {
      const read = await probe.ask('read')
      await upstream.answer(probe, reason)
      probe.must(read.end === reason, 'is passed on as it is')
      probe.must(isEnd((await probe.ask('read')).end), 'ends the next read, too')
    })
  }
  await run('a read while one is open', async (probe, upstream) => {
    const first = await probe.ask('read')
    const second = await probe.ask('second')
    probe.must(second.end instanceof Error, 'is answered with an error')
    probe.must(first.count === 0, 'leaves the first one open')
    while (upstream.open.length > 0) await upstream.answer(probe, true)
    probe.must(first.count === 1, 'does not keep the first from being answered')
  })
  await run('an upstream that answers twice', async (probe, upstream) => {
    await probe.ask('read')
    await upstream.answer(probe, true, true)
  })
  if (feed.item !== undefined) {
    const fed = new Suite(make, (subject) => subject.through(feeder.source))
    const feeder = new StackOverflowFeeder(feed)
    await fed.run('many items at once', async (probe) => {
      await probe.drain(feeder)
      feeder.judge(probe)
    })
    suite.faults.push(...fed.faults)
  }
  return suite.faults
}

/** Returns the rules that a duplex breaks, in each direction and between the two. */
export async function duplexFaults(
  make: Make<DuplexSubject>,
  { halfOpen = false, ...feed }: DuplexOptions = {}
): Promise<string[]> {
  const suite = new Suite(make, ({ duplex }) => duplex.source.bind(duplex))
  const faults = await sourceFaults(async () => {
    const subject = await make()
    subject.duplex.sink(new MockSource().source)
    const source = subject.duplex.source.bind(subject.duplex)
    return { source, settle: () => subject.settle?.(), close: () => subject.close?.() }
  })
  await endings(suite, halfOpen)
  if (!halfOpen) await aborts(suite)
  await suite.run('a second source', async (probe, { duplex }) => {
    const [first, second] = [new MockSource(), new MockSource()]
    duplex.sink(first.source)
    try {
      duplex.sink(second.source)
    } catch {
      // A duplex may refuse a second source by throwing, or by aborting it.
    }
    await probe.settle()
    probe.must(second.reads === 0, 'is not read')
    probe.must(first.aborts.length === 0 && first.reads === 1, 'lets the first go on')
  })
  if (feed.item !== undefined)
    await suite.run('many items at once', async (probe, { duplex }) => {
      const feeder = new StackOverflowFeeder(feed)
      duplex.sink(feeder.source)
      for (let turns = 0; !feeder.done && turns < turnsMax; turns += 1) await probe.settle()
      feeder.judge(probe)
    })
  return [...faults, ...suite.faults]
}

async function endings(suite: Suite<DuplexSubject>, halfOpen: boolean): Promise<void> {
  for (const [name, reason] of reasons) {
    await suite.run(`an end of what its sink reads, with ${name}`, async (probe, { duplex }) => {
      const upstream = new MockSource()
      duplex.sink(upstream.source)
      const read = await probe.quiet()
      probe.must(upstream.reads === 1, 'was asked for, by one read')
      await upstream.answer(probe, reason)
      if (!halfOpen) {
        probe.must(isEnd(read.end), 'ends an open read of its source')
        probe.must(isEnd((await probe.ask('read')).end), 'ends the next read, too')
      }
      probe.must(upstream.asked === 1, 'lets it ask nothing more, nor abort')
    })
  }
}

/** The ways in which an upstream source may react to an abort. */
const abortReactions: readonly (readonly [string, (upstream: MockSource) => void])[] = [
  ['that answers both', ({ open }) => open.splice(0).forEach((cb) => cb(true))],
  ['that answers twice', ({ open }) => open.splice(0).forEach((cb) => [true, true, null].forEach((end) => cb(end)))],
  ['that swallows aborts', () => {}]
]

async function aborts(suite: Suite<DuplexSubject>): Promise<void> {
  for (const [manner, act] of abortReactions) {
    await suite.run(`an abort of its source, with an upstream ${manner}`, async (probe, { duplex }) => {
      const upstream = new MockSource()
      duplex.sink(upstream.source)
      await probe.ask('read')
      probe.must(isEnd((await probe.ask('abort', true)).end), 'is answered')
      probe.must(upstream.aborts.length === 1, 'aborts upstream, once')
      act(upstream)
      await probe.settle()
      probe.must(upstream.asked === 2, 'asks upstream nothing more, whatever that says')
    })
  }
  await suite.run('a source that comes after the abort', async (probe, { duplex }) => {
    await probe.ask('abort', true)
    const late = new MockSource()
    duplex.sink(late.source)
    await probe.settle()
    probe.must(late.reads === 0 && late.aborts.length === 1, 'is aborted, and not read')
  })
}
