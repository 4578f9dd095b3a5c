/**
 * Tests that deleted, cleared, expired and overwritten values leave the journal file, in virtual time.
 */
import { mock } from 'node:test'
import test from 'tape'
import { link, type Store } from '../../../index.js'
import { limits } from '../../../lib/base/limits.js'
import { expiringRegister } from '../../../addons/entries/kinds.js'
import { FileJournal } from '../../../addons/journal/file/file.js'
import { Chance } from '../../../addons/sim/chance.js'
import { FaultyDisk } from '../../sim/disk.js'
import { Clock } from '../../support/clock.js'
import { codeOf, storeAt } from '../../support/stores.js'

const secret = 'a secret'
const { scrubMs, graceMs, skewMsMax } = limits

class Machine {
  readonly clock = new Clock()
  readonly disk = new FaultyDisk(new Chance(1))
  store = this.start()

  get hasSecret(): boolean {
    return new TextDecoder().decode(this.disk.read('journal') ?? new Uint8Array()).includes(secret)
  }

  /** The disk works with promises, so time passes in steps. */
  async run(ms: number): Promise<void> {
    for (const stepMs of [0, 0, ...Array<number>(20).fill(ms / 20), 0, 0]) {
      this.clock.run(stepMs)
      await new Promise(setImmediate)
    }
  }

  async restart(downMs = 0): Promise<void> {
    void this.store.close()
    await this.run(100)
    this.clock.run(downMs)
    this.store = this.start()
    await this.run(0)
  }

  private start(): Store {
    const { clock, disk } = this
    const journal = new FileJournal(disk, { durable: 'sync', boot: null, limits, after: (ms, run) => clock.after(ms, run) })
    return storeAt(clock, 'a', { journal, kinds: [expiringRegister] })
  }
}

const write = (store: Store): unknown => store.register('r').write(secret)
const overwrite = (store: Store): unknown => store.register('r').write('next')
const remove = (store: Store): unknown => store.delete({ kind: 'register', name: 'r' })

const endings: Record<string, [write: (store: Store) => unknown, end: (store: Store) => unknown]> = {
  'a register is cleared': [write, (store) => store.register('r').clear()],
  'a register is deleted': [write, remove],
  'a register is deleted, and written again': [write, (store) => [remove(store), overwrite(store)]],
  'a set is cleared': [(store) => store.set('s').add(secret), (store) => store.set('s').clear()],
  'a set is deleted': [(store) => store.set('s').add(secret), (store) => store.delete({ kind: 'set', name: 's' })],
  'an expiring register is cleared': [
    (store) => store.use(expiringRegister, 'e').write(secret, { ttlMs: 10 * scrubMs }),
    (store) => store.use(expiringRegister, 'e').clear()
  ]
}

for (const [when, [begin, end]] of Object.entries(endings)) {
  test(`removes the value from the file within scrubMs when ${when}`, async (t) => {
    for (const restarts of ['never', 'before', 'after', 'before and after']) {
      const machine = new Machine()
      machine.store.counter('kept').increment()
      begin(machine.store)
      await machine.run(100)
      if (restarts.includes('before')) await machine.restart()
      end(machine.store)
      await machine.run(100)
      const had = machine.hasSecret
      if (restarts.includes('after')) await machine.restart()
      await machine.run(scrubMs)
      const has = machine.hasSecret
      await machine.restart()
      t.deepEqual([had, has, machine.store.counter('kept').value], [true, false, 1], `restarts: ${restarts}`)
    }
  })
}

for (const [what, end, hours] of [['deleted', remove, 1], ['overwritten', overwrite, 24]] as const) {
  test(`removes a value that was ${what} from the file neither early nor late, however often the host starts`, async (t) => {
    const machine = new Machine()
    write(machine.store)
    await machine.run(48 * scrubMs)
    end(machine.store)
    const held: boolean[] = []
    for (let start = 0; start < 4; start += 1) {
      await machine.restart(hours * scrubMs / 4 - 3_000)
      await machine.run(2_000)
      held.push(machine.hasSecret)
    }
    t.deepEqual(held, [true, true, true, false])
  })

  test(`removes a value that was ${what} from the file when it is overdue, and the host closes right after its start`, async (t) => {
    const machine = new Machine()
    write(machine.store)
    await machine.run(100)
    end(machine.store)
    const held: boolean[] = []
    for (const downMs of [hours * scrubMs / 2, hours * scrubMs / 2, 0]) {
      await machine.restart(downMs)
      held.push(machine.hasSecret)
    }
    t.deepEqual(held, [true, true, false])
  })
}

test("removes another host's value from the file within a day when it is overwritten", async (t) => {
  const machine = new Machine()
  const peer = storeAt(machine.clock, 'b')
  const cut = link(machine.store, peer)
  write(peer)
  await machine.run(1_000)
  cut()
  overwrite(machine.store)
  await machine.run(5_000)
  await machine.restart()
  await machine.run(20 * scrubMs)
  const had = machine.hasSecret
  await machine.run(4 * scrubMs)
  t.deepEqual([had, machine.hasSecret], [true, false])
})

test('removes the value from the file within scrubMs when a peer has deleted it, and written again', async (t) => {
  const machine = new Machine()
  const peer = storeAt(machine.clock, 'b')
  const cut = link(machine.store, peer)
  write(machine.store)
  await machine.run(1_000)
  remove(peer)
  overwrite(peer)
  await machine.run(1_000)
  cut()
  await machine.run(scrubMs)
  t.notOk(machine.hasSecret)
})

test('never rewrites the file because a like was taken back', async (t) => {
  const machine = new Machine()
  const peer = storeAt(machine.clock, 'b')
  const like = (store: Store, post: number) => store.register(`likes/${post}`)
  for (let post = 0; post < 6; post += 1) like(peer, post).write(true)
  await machine.run(100)
  machine.store.counter('kept').increment()
  await machine.run(100)
  const before = machine.disk.calls.rename
  for (const [post, store] of [() => peer, () => machine.store].entries()) {
    const cut = link(machine.store, peer)
    await machine.run(1_000)
    like(store(), post).clear()
    like(store(), post + 2).write(false)
    store().delete({ kind: 'register', name: `likes/${post + 4}` })
    await machine.run(3_000)
    cut()
    await machine.restart(24 * scrubMs)
    await machine.run(2 * scrubMs)
  }
  t.deepEqual([machine.disk.calls.rename, like(machine.store, 0).value], [before, undefined])
})

test('removes the value from the file when a peer deletes it', async (t) => {
  const machine = new Machine()
  const peer = storeAt(machine.clock, 'b')
  const cut = link(machine.store, peer)
  write(machine.store)
  await machine.run(1_000)
  t.ok(remove(peer))
  await machine.run(1_000)
  cut()
  await machine.run(scrubMs)
  t.notOk(machine.hasSecret)
})

test('removes the value from the file when it expires, also while the host is down', async (t) => {
  const overMs = 1_000 + 2 * graceMs + skewMsMax
  for (const isDown of [false, true]) {
    const machine = new Machine()
    machine.store.register('r').write(secret, { expire: machine.clock.date() + 1_000 })
    await machine.run(100)
    const had = machine.hasSecret
    if (isDown) await machine.restart(10 * overMs)
    await machine.run(overMs + scrubMs)
    t.deepEqual([had, machine.hasSecret], [true, false])
  }
})

test('tries again to remove the value from the file when the first try fails', async (t) => {
  const machine = new Machine()
  write(machine.store)
  await machine.run(100)
  remove(machine.store)
  await machine.run(100)
  // Only a compaction opens a file now, so the host's own writes go on.
  const opens = mock.method(machine.disk, 'open', () => {
    throw new Error('EMFILE: too many open files')
  })
  await machine.run(scrubMs)
  t.deepEqual([opens.mock.callCount(), machine.hasSecret], [1, true])
  opens.mock.restore()
  await machine.run(scrubMs)
  t.notOk(machine.hasSecret)
})

test('rewrites the file once for many values, and never when none has ended', async (t) => {
  const machine = new Machine()
  const { calls } = machine.disk
  for (let i = 0; i < 10; i += 1) machine.store.register(`r${i}`).write(i)
  await machine.run(100)
  const before = calls.rename
  machine.store.register('r0').write(0)
  await machine.restart()
  await machine.run(3 * scrubMs)
  t.equal(calls.rename, before)
  for (let i = 0; i < 10; i += 1) {
    machine.store.register(`r${i}`).clear()
    await machine.run(scrubMs / 20)
  }
  await machine.run(3 * scrubMs)
  await machine.restart()
  await machine.run(3 * scrubMs)
  t.equal(calls.rename, before + 1)
})

test('stays writable, and tries again, when the disk has no room for the new file', async (t) => {
  const machine = new Machine()
  machine.store.register('large').write('x'.repeat(10_000))
  write(machine.store)
  await machine.run(100)
  remove(machine.store)
  await machine.run(100)
  machine.disk.faults.room = machine.disk.size + 2_000
  await machine.run(scrubMs)
  t.deepEqual([machine.hasSecret, machine.store.counter('c').increment().value], [true, 1])
  const compacting = machine.store.compact().catch(codeOf)
  await machine.run(100)
  t.equal(await compacting, 'ERR_DISK')
  machine.disk.faults.room = Infinity
  await machine.run(scrubMs)
  t.notOk(machine.hasSecret)
})

test('removes the values at once, and keeps concurrent writes, when compact is called', async (t) => {
  const machine = new Machine()
  machine.store.register('expires').write(secret, { expire: machine.clock.date() + 1_000 })
  write(machine.store)
  await machine.restart(10 * scrubMs)
  const { store } = machine
  const first = store.compact()
  remove(store)
  const second = store.compact()
  store.counter('kept').increment()
  await machine.run(0)
  await Promise.all([first, second])
  t.notOk(machine.hasSecret)
  const third = store.compact().catch(codeOf)
  await machine.restart()
  t.deepEqual([await third, await store.compact().catch(codeOf)], ['ERR_CLOSED', 'ERR_CLOSED'])
  t.deepEqual(machine.store.names(), [{ kind: 'counter', name: 'kept' }])
})
