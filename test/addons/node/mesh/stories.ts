/**
 * Defines one short history for each rule of the mesh. Each returns what it saw, and says what it
 * must see. stories.test.ts plays them, also with planted bugs.
 */
import { Shelf } from '../../../../addons/sim/journal.js'
import { uriOf, type Fleet, type HostOptions } from './fleet.js'

export type Story = { sees: unknown; play: (fleet: Fleet) => Promise<unknown> }

/** Starts hosts in a line without further links. Each connects to the one before it. */
export async function line(fleet: Fleet, names: string, options: Record<string, HostOptions> = {}): Promise<void> {
  for (const [i, name] of names.split('').entries()) {
    fleet.start(name, { mesh: 'passive', ...i === 0 ? {} : { connect: uriOf(i) }, ...options[name] })
  }
  await fleet.run(1_000)
}

export function doubtsOf(fleet: Fleet, name: string): string[] {
  return fleet.node(name).store.doubts().map(({ host, why }) => `${host} ${why}`).sort()
}

export function membersOf(fleet: Fleet, name: string): string[] {
  return fleet.node(name).members().map(({ host, state }) => `${host} ${state}`)
}

/** Writes about 100 kB. */
function writeMuch(fleet: Fleet, name: string): void {
  for (let i = 0; i < 1_000; i += 1) fleet.node(name).store.register(`text${i}`).write('x'.repeat(100))
}

/** Lets all hosts write every 20 ms. */
async function runBusy(fleet: Fleet, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 20) {
    for (const { node } of fleet.running) node.store.counter('calls').increment()
    await fleet.run(20)
  }
}

/** Lets a host join a busy network at `a`. Returns the hosts that do not know it two seconds later. */
async function unawareUnderLoad(fleet: Fleet): Promise<string[]> {
  await runBusy(fleet, 1_000)
  fleet.start('x', { mesh: 'passive', connect: uriOf(1) })
  await runBusy(fleet, 2_000)
  return fleet.running.map(({ name }) => name).filter((name) => !fleet.named(name).includes('x'))
}

export const stories = {
  'says within half a second that a host behind another one has crashed': {
    sees: [[], ['c missing']],
    async play(fleet) {
      await line(fleet, 'abc')
      const before = doubtsOf(fleet, 'a')
      fleet.crash('c')
      await fleet.run(500)
      return [before, doubtsOf(fleet, 'a')]
    }
  },

  'holds the last writes of a distant member when it calls that member closed': {
    sees: 1_000,
    async play(fleet) {
      fleet.bytesPerMs = 20
      await line(fleet, 'ab', { b: { limits: { batchBytes: 4_096 } } })
      fleet.bytesPerMs = 100_000
      fleet.start('c', { mesh: 'passive', connect: uriOf(2) })
      await fleet.run(1_000)
      writeMuch(fleet, 'c')
      await fleet.close('c')
      await fleet.until(() => fleet.named('a', 'closed').length > 0, 20_000, 10)
      return fleet.named('a', 'closed').length * fleet.node('a').store.statistics().cells
    }
  },

  'calls a member missing that closes before its writes have left': {
    sees: ['c missing'],
    async play(fleet) {
      await line(fleet, 'ab')
      fleet.bytesPerMs = 100
      // Without a journal, the close would wait for the only copy of the writes.
      const journal = new Shelf(fleet.chance).open(fleet.clock)
      fleet.start('c', { mesh: 'passive', connect: uriOf(2), journal, limits: { batchBytes: 4_096, closeMs: 3_000 } })
      await fleet.run(1_000)
      for (let i = 0; i < 3_000; i += 1) fleet.node('c').store.register(`text${i}`).write('x'.repeat(100))
      await fleet.close('c')
      await fleet.run(2_000)
      return doubtsOf(fleet, 'a')
    }
  },

  'calls a distant member missing while it refuses a change of that member': {
    sees: ['b missing', 'c missing'],
    async play(fleet) {
      await line(fleet, 'abc', { a: { limits: { bodyBytesMax: 100 } } })
      fleet.node('c').store.register('text').write('x'.repeat(200))
      await fleet.run(16_000)
      return doubtsOf(fleet, 'a')
    }
  },

  'exchanges no list with a peer that lacks a right': {
    sees: [['a there'], [], ['b there', 'c there'], ['a unlisted']],
    async play(fleet) {
      await line(fleet, 'abc', { a: { authorize: () => ({ server: true, relay: false }) } })
      return [membersOf(fleet, 'a'), doubtsOf(fleet, 'a'), membersOf(fleet, 'b'), doubtsOf(fleet, 'b')]
    }
  },

  'stops believing a peer that loses a right': {
    sees: [['b missing', 'c missing'], ['a unlisted']],
    async play(fleet) {
      let relay = true
      await line(fleet, 'abc', { a: { authorize: () => ({ server: true, relay }) } })
      relay = false
      fleet.node('a').core.reauthorize()
      await fleet.run(100)
      const told = doubtsOf(fleet, 'b')
      await fleet.run(16_000)
      return [doubtsOf(fleet, 'a'), told]
    }
  },

  'finds a member again that restarts without any address': {
    sees: true,
    async play(fleet) {
      fleet.startAll(3)
      await fleet.run(1_000)
      fleet.crash('h3')
      await fleet.run(30_000)
      fleet.start('h3')
      return await fleet.until(fleet.isWhole, 30_000) < Infinity
    }
  },

  'takes a removed member back that was only cut off': {
    sees: [['a there', 'b there'], [], ['a there', 'b there', 'c there']],
    async play(fleet) {
      await line(fleet, 'abc')
      fleet.cut((a) => a === 'c')
      await fleet.run(70_000)
      fleet.node('a').remove('c')
      await fleet.run(100)
      const removed = [membersOf(fleet, 'b'), doubtsOf(fleet, 'b')]
      fleet.cut()
      await fleet.run(45_000)
      return [...removed, membersOf(fleet, 'a')]
    }
  },

  'stops expecting a removed member whose link seemed to work at the time': {
    sees: [],
    async play(fleet) {
      fleet.startAll(3)
      await fleet.run(1_000)
      fleet.crash('h1', 'power')
      // So h3 knows sooner than h2 that h1 is missing.
      fleet.node('h3').disconnect('h1')
      await fleet.run(1_000)
      fleet.node('h3').remove('h1')
      await fleet.run(12_000)
      return doubtsOf(fleet, 'h2')
    }
  },

  'stops expecting the address of a removed member that never answered, until it answers': {
    sees: [[`${uriOf(1)} disconnected`, 'h1 missing'], [], true],
    async play(fleet) {
      fleet.cut((a, b) => a === 'h1' && b === 'h3')
      fleet.startAll(2)
      fleet.start('h3', { connect: [uriOf(1), uriOf(2)] })
      await fleet.run(1_000)
      fleet.crash('h1', 'power')
      await fleet.run(16_000)
      const before = doubtsOf(fleet, 'h3').reverse()
      fleet.node('h2').remove('h1')
      await fleet.run(100)
      const after = doubtsOf(fleet, 'h3')
      fleet.cut()
      fleet.start('h1')
      await fleet.run(15_000)
      return [before, after, fleet.node('h3').peers().some(({ host, kept }) => host === 'h1' && kept)]
    }
  },

  'keeps expecting the address of a removed member when a missing member has it too': {
    sees: [`${uriOf(1)} disconnected`],
    async play(fleet) {
      fleet.startAll(2)
      await fleet.run(1_000)
      await fleet.close('h1', true)
      fleet.start('successor', { machine: 1, connect: uriOf(2) })
      await fleet.run(1_000)
      fleet.crash('successor')
      fleet.start('h3', { connect: [uriOf(1), uriOf(2)], expect: [] })
      await fleet.run(1_000)
      return doubtsOf(fleet, 'h3')
    }
  },

  'doubts no address that never answered while its member is there through others': {
    sees: [[], ['h1 missing', `${uriOf(1)} disconnected`]],
    async play(fleet) {
      fleet.cut((a, b) => a === 'h1' && b === 'h3')
      fleet.startAll(2)
      fleet.start('h3', { connect: [uriOf(1), uriOf(2)] })
      await fleet.run(1_000)
      const before = doubtsOf(fleet, 'h3')
      fleet.crash('h1')
      await fleet.run(1_000)
      return [before, doubtsOf(fleet, 'h3')]
    }
  },

  'doubts a loopback address that never answered, although a member tells it': {
    sees: ['tcp://127.0.0.1:4000 disconnected'],
    async play(fleet) {
      fleet.start('h1', { advertise: 'tcp://127.0.0.1:4000' })
      fleet.start('h2', { connect: ['tcp://127.0.0.1:4000', uriOf(1)] })
      await fleet.run(1_000)
      return doubtsOf(fleet, 'h2')
    }
  },

  'stops dialling a member that has restarted without a member list': {
    sees: 1,
    async play(fleet) {
      fleet.startAll(3)
      await fleet.run(1_000)
      await fleet.close('h3')
      fleet.start('h3', { connect: uriOf(1), mesh: false, expect: [] })
      const { length } = fleet.dials
      await fleet.run(120_000)
      return fleet.dials.slice(length).filter(({ host, uri }) => host === 'h2' && uri === uriOf(3)).length
    }
  },

  'finds a missing member soon among many names that have closed': {
    sees: true,
    async play(fleet) {
      fleet.startAll(2)
      for (let i = 0; i < 60; i += 1) {
        fleet.start(`pod${i}`, { connect: uriOf(1), limits: { outboundMax: 1 } })
        await fleet.run(200)
        await fleet.close(`pod${i}`)
      }
      const waits: number[] = []
      fleet.start('h3', { connect: uriOf(1) })
      await fleet.run(1_000)
      for (let i = 0; i < 4; i += 1) {
        fleet.crash('h3')
        await fleet.run(1_000)
        fleet.start('h3')
        waits.push(await fleet.until(fleet.isWhole, 30_000, 500))
      }
      return Math.max(...waits) < Infinity
    }
  },

  'leaves room under peersMax for a kept host beside the links of the mesh': {
    sees: [],
    async play(fleet) {
      fleet.startAll(2, { expect: [] })
      await fleet.run(1_000)
      // No member can dial h3, so h3 dials h2.
      fleet.start('h3', { connect: uriOf(1), advertise: 'tcp://nowhere:1', expect: [], limits: { peersMax: 3 } })
      await fleet.run(1_000)
      fleet.crash('h1')
      for (const name of ['x', 'y']) fleet.start(name, { connect: uriOf(3), mesh: false, expect: [] })
      await fleet.run(1_000)
      fleet.start('h1', { mesh: 'passive' })
      await fleet.run(30_000)
      return doubtsOf(fleet, 'h3')
    }
  },

  'counts on above an earlier run whose clock was ahead': {
    sees: ['a there', 'b there', 'c there'],
    async play(fleet) {
      await line(fleet, 'abc', { c: { aheadMs: 3_600_000 } })
      await fleet.close('c')
      fleet.start('c', { mesh: 'passive', connect: uriOf(2) })
      await fleet.run(200)
      return membersOf(fleet, 'a')
    }
  },

  'tells a new host that members are missing whose last counts are old': {
    sees: ['c missing', 'd missing'],
    async play(fleet) {
      await line(fleet, 'abcd')
      // No host that had a link with d is left to report it.
      for (const name of ['c', 'd']) fleet.crash(name, 'power')
      await fleet.run(20_000)
      fleet.start('e', { mesh: 'passive', connect: uriOf(1) })
      await fleet.run(200)
      return doubtsOf(fleet, 'e')
    }
  },

  'does not take counts for fresh that TCP delivers after an outage': {
    sees: ['c missing', 'd missing'],
    async play(fleet) {
      await line(fleet, 'abcd')
      fleet.cut((a) => a === 'a')
      await fleet.run(6_000)
      for (const name of ['c', 'd']) fleet.crash(name, 'power')
      await fleet.run(40_000)
      fleet.cut()
      await fleet.run(1_000)
      return doubtsOf(fleet, 'a')
    }
  },

  'forgets no member while it has no link, and revives none afterwards': {
    sees: [['a missing', 'b missing', 'c there', 'd missing'], ['a there', 'b there', 'c there']],
    async play(fleet) {
      const limits = { memberMs: 60_000, backoffMsMax: 1_000 }
      await line(fleet, 'abcd', { a: { limits }, b: { limits }, c: { limits } })
      fleet.crash('d')
      fleet.cut((a) => a === 'c')
      await fleet.run(90_000)
      const alone = membersOf(fleet, 'c')
      const heard: string[] = []
      fleet.node('a').on('member', ({ host }) => heard.push(host))
      fleet.cut()
      await fleet.until(() => heard.includes('c'), 30_000, 10)
      return [alone, membersOf(fleet, 'a')]
    }
  },

  'calls a distant member there all the time when one of its links breaks': {
    sees: [],
    async play(fleet) {
      fleet.startAll(4)
      await fleet.run(2_000)
      const heard: string[] = []
      fleet.node('h4').on('member', ({ host, state }) => heard.push(`${host} ${state}`))
      fleet.reset('h2', 'h3')
      await fleet.run(10_000)
      return heard
    }
  },

  'doubts no kept host that is there through others': {
    sees: [false, []],
    async play(fleet) {
      fleet.startAll(3)
      await fleet.run(1_000)
      fleet.cut((a, b) => a === 'h1' && b === 'h2')
      await fleet.run(70_000)
      return [fleet.node('h2').peers().find(({ host }) => host === 'h1')?.connected, doubtsOf(fleet, 'h2')]
    }
  },

  'passes counts on in a line of hosts that write faster than their journals': {
    sees: [],
    async play(fleet) {
      const journaled = (): HostOptions => ({ journal: new Shelf(fleet.chance, { writeMs: 60, syncMs: 60 }).open(fleet.clock) })
      await line(fleet, 'abc', { a: journaled(), b: journaled(), c: journaled() })
      return unawareUnderLoad(fleet)
    }
  },

  "passes counts on in a ring of hosts that hold back each other's changes": {
    sees: [],
    async play(fleet) {
      await line(fleet, 'abcdef', { a: { connect: uriOf(6) } })
      return unawareUnderLoad(fleet)
    }
  },

  'passes counts on over a link that is slower than its writer': {
    sees: ['a', 'b', 'x'],
    async play(fleet) {
      fleet.bytesPerMs = 100
      await line(fleet, 'ab', { b: { limits: { batchBytes: 4_096 } } })
      for (let step = 0; step < 40; step += 1) {
        for (let i = 0; i < 400; i += 1) fleet.node('b').store.register(`text${i}`).write(String(step).repeat(200))
        if (step === 5) fleet.start('x', { mesh: 'passive', connect: uriOf(2) })
        await fleet.run(300)
      }
      return fleet.named('a')
    }
  },

  'stops expecting a host that is gone from a service, although a dial for it reached this node': {
    sees: [],
    async play(fleet) {
      const name = 'tcp://name:4000'
      fleet.names.set(name, [uriOf(2)])
      for (const i of [1, 2, 3]) fleet.start(`h${i}`, { mesh: false, expect: [], ...i === 1 ? { connect: name } : {} })
      await fleet.run(5_000)
      // The name leads to h1 alone for a while, and then also to the successor of h2.
      fleet.names.set(name, [uriOf(1)])
      await fleet.close('h2')
      await fleet.run(5_000)
      fleet.names.set(name, [uriOf(1), uriOf(3)])
      await fleet.run(100_000)
      return doubtsOf(fleet, 'h1')
    }
  },

  'dials by TLS alone when the user gave a TLS address': {
    sees: ['tls'],
    async play(fleet) {
      for (const i of [1, 2, 3])
        fleet.start(`h${i}`, { listen: [uriOf(i), uriOf(i, 'tls')], ...i === 1 ? {} : { connect: uriOf(1, 'tls') } })
      await fleet.run(1_000)
      return fleet.node('h3').peers().length === 2 && [...new Set(fleet.dials.map(({ uri }) => uri.split(':')[0]))]
    }
  }
} satisfies Record<string, Story>
