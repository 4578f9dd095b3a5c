/**
 * Defines planted bugs of the journal.
 */
import { replicaOf } from '../../../addons/sim/checks/check.js'
import { Network } from '../../../addons/entries/sim.js'
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'
import type { JournaledOptions } from '../journaled.js'

/** Returns what a peer sees of a host that counted twice, and whose disk was full at the second count. */
export function fullDisk(): { values: number[]; coherent: boolean } {
  const network = new Network({ links: { latencyMs: 5, redialMs: 20, streams: [{ expected: true }, { expected: true }] } })
  const [a, b] = [network.add('a', { journal: { writeMs: 1 } }), network.add('b')]
  a.store.counter('kept').increment()
  network.run(100)
  if (a.shelf !== null) a.shelf.full = true
  a.store.counter('unkept').increment()
  network.run(100)
  network.link('a', 'b')
  network.run(5_000)
  return { values: ['kept', 'unkept'].map((name) => b.store.counter(name).value), coherent: b.store.coherent }
}

/**
 * Returns the count that a peer sees after a host counted 201 in three starts.
 * The hosts meet once while the disk is full, and once at the end.
 */
export function countAfterUnkeptConfirmation(): number {
  const network = new Network({ links: { latencyMs: 5, redialMs: 20 } })
  const [a, b] = [network.add('a', { journal: { writeMs: 1 } }), network.add('b')]
  // The peer keeps no timelines, like an older version. They would cover for the lost confirmation.
  Object.assign(replicaOf(b.store), { timelines: null })
  const count = (name: string, n: number): void => {
    a.store.counter(name).increment(n)
    network.run(100)
  }
  count('calls', 100)
  network.restart('a')
  count('calls', 100)
  if (a.shelf !== null) a.shelf.full = true
  count('unkept', 1)
  const link = network.link('a', 'b')
  network.run(100)
  link.cut()
  network.crash('a')
  if (a.shelf !== null) a.shelf.full = false
  network.restart('a')
  count('calls', 1)
  network.restart('a')
  network.heal()
  network.run(1_000)
  return b.store.counter('calls').value
}

function* generatorOf<Item>(items: readonly Item[]): Generator<Item, void, undefined> {
  yield* items
}

export const journalMutations: (Mutation & { journal: JournaledOptions })[] = [
  {
    name: 'frames are sent before the journal has their changes',
    seed: 3,
    journal: {},
    patches: [replace('whether a frame waits for the journal', () => (frame) => frame)]
  },
  {
    name: 'changes wait for the journal, but the version vector does not',
    seed: 3,
    journal: {},
    patches: [replace('whether a frame waits for the journal', (real) =>
      function(frame) {
        if (!('a' in frame)) return real.call(this, frame)
        return frame
      })]
  },
  {
    name: 'a resumed life derives its next seq from its stored cells',
    journal: {},
    patches: [replace('how a life is resumed', (real) =>
      function(author) {
        author.held.have = author.highest - 1
        real.call(this, author)
      })]
  },
  {
    name: 'the cells of a failed batch count as written',
    seed: 3,
    journal: { full: true },
    patches: [replace('how a journal write error is handled', (real) =>
      function(error) {
        const replica = this['replica']
        // With NaN, no whole state counts as written until the next batch succeeds.
        this['written'] = { end: replica.log.end, moves: replica.log.moves, turns: NaN }
        real.call(this, error)
      })]
  },
  {
    name: 'the version vector is written before the changes that it covers',
    seed: 8,
    journal: {},
    patches: [replace('which entries a journal batch has', (real) =>
      function(...args) {
        return generatorOf([...real.apply(this, args)].reverse())
      })]
  },
  {
    name: 'the own vector entry of a truncated batch is not written again',
    seed: 1,
    journal: {},
    patches: [replace('which entries a journal batch has', (real) =>
      function(...args) {
        const entries = [...real.call(this, ...args)]
        const first = entries.findIndex(([key]) => key[0] === 'h')
        return generatorOf(first > 1 ? entries : entries.map((entry, i) => (i === first ? [entry[0], '[0,[]]'] : entry)))
      })]
  },
  {
    name: 'a batch stores only the last of the own cells ahead',
    seed: 640,
    journal: { small: true },
    patches: [replace('which cells a journal batch stores ahead', (real) =>
      function(...args) {
        return real.apply(this, args).slice(-1)
      })]
  },
  {
    name: 'the changes before a cell that is stored ahead count as written',
    seed: 4,
    journal: {},
    patches: [replace('which cells a journal batch takes in their order', (real) =>
      function(arrived, end) {
        const isAll = real.call(this, arrived, end, 1)
        if (!isAll) arrived.push(...this.collectAhead(arrived.at(-1)?.arrival ?? 0, 0))
        return isAll
      })]
  },
  {
    name: 'the number of own cells is not checked at a restart',
    journal: { lost: true },
    patches: [replace('what a simulated journal loads', (real) =>
      function(time) {
        const journal = real.call(this, time)
        const { load } = journal
        const withoutCount = (value: string): string => JSON.stringify((JSON.parse(value) as unknown[]).slice(0, 2))
        journal.load = (each) => load((key, value) => each(key, key[0] === 'h' && value !== null ? withoutCount(value) : value))
        return journal
      })]
  },
  {
    name: 'a restarted host forgets the expiries of its names',
    journal: { mortal: true },
    patches: [replace('how the expiry of a name is extended', (real) =>
      function(...args) {
        // The writer is attached only after the journal was loaded.
        if (this.onTurn !== null) real.apply(this, args)
      })]
  },
  {
    name: 'a host makes claims while its disk is full',
    journal: { full: true },
    story: () => fullDisk().coherent,
    patches: [replace('whether a claim can be made', () =>
      function() {
        const session = this['session']
        return session.serving && session.sends && this.backlog.drained
      })]
  },
  {
    name: 'a confirmation counts before the journal has it',
    story: () => countAfterUnkeptConfirmation() !== 201,
    journal: { full: true },
    patches: [replace('whether the journal has a change', () =>
      function({ arrival }) {
        return arrival <= this['written'].end
      })]
  },
  {
    name: 'event numbers start from 1 after a restart',
    journal: { events: true },
    patches: [replace('how a topic records an event', (real) =>
      function(event) {
        real.call(this, event)
        // The writer is attached only after the journal was loaded.
        if (this['replica'].writer === null && event.author.host === this['replica'].own.host) this.latest.delete(event.author)
      })]
  },
  {
    name: 'event numbers ignore dropped events after a restart',
    journal: { events: true, brief: true },
    patches: [replace('how a topic is restored from the journal', (real) =>
      function(...args) {
        const isCurrent = real.apply(this, args)
        this.ownDroppedTo = 0
        return isCurrent
      })]
  },
  {
    name: 'a waiting event is saved as delivered',
    seed: 3,
    journal: { events: true, tight: true },
    patches: [replace('when an event is delivered', (real) =>
      function(event, from) {
        const { author, part, seq } = event
        if (author !== this['replica'].own) this['keep'](author, this['progressOf'](author), Number(part), seq)
        real.call(this, event, from)
      })]
  },
  {
    name: 'the delivery position is not saved',
    journal: { events: true },
    patches: [replace('how the delivery position is saved', () => function() {})]
  }
]
