/**
 * Holds that the journal stays the only truth: an image that does not fit costs only time, and no
 * failure of an image reaches the store.
 */
import test from 'tape'
import { createStore, type Numbers, type Store, type StoreOptions } from '../../../../index.js'
import type { ImageKeeperOptions } from '../../../../addons/journal/image/keeper.js'
import { heapAfterGc } from '../../../support/gc.js'
import { slow } from '../../../support/slow.js'
import { thrown } from '../../../support/thrown.js'
import { workOf } from '../../../support/work.js'
import { imageName, Machine } from './machine.js'

function start(machine: Machine, options: Partial<StoreOptions> = {}, keeper: Partial<ImageKeeperOptions> = {}): Store {
  return createStore({ host: 'alpha', ...machine.open(keeper), ...options })
}

function fill(store: Store, count: number, prefix = 'value'): void {
  for (let i = 0; i < count; i += 1) store.register(`${prefix}/${i}`).write(`${prefix} ${i}`)
}

function valuesOf(store: Store): string[] {
  return store.names().map((named) => JSON.stringify([named, store.plainOf(named)])).sort()
}

function bytesOf(machine: Machine, name: string): Uint8Array {
  return machine.disk.read(name) ?? new Uint8Array(0)
}

function flipBit(machine: Machine, name: string, share: number): void {
  const bytes = bytesOf(machine, name)
  const at = Math.floor(share * (bytes.length - 1))
  bytes[at] = (bytes[at] as number) ^ 1
  machine.disk.plant(name, bytes)
}

function forbidReading({ disk }: Machine): void {
  const reader = disk.reader.bind(disk)
  disk.reader = (name) => {
    if (name !== imageName) return reader(name)
    throw Object.assign(new Error('EACCES: permission denied'), { code: 'EACCES', syscall: 'open' })
  }
}

/** A killed host with an image of 50 registers, and one counter in the tail. */
async function killedHost(options: Partial<StoreOptions> = {}, write: (store: Store) => void = () => {}) {
  const machine = new Machine()
  const store = start(machine, options)
  fill(store, 50)
  write(store)
  await machine.writeImage()
  store.counter('tail').increment()
  await machine.run()
  machine.kill()
  return { machine, values: valuesOf(store), author: store.core.replica.own.id }
}

test('a killed host starts from its image, replays the tail, and continues its life', async (t) => {
  const { machine, values, author } = await killedHost()
  const store = start(machine)
  t.match(machine.lastStart, /^starts from an image \[\{"cells":50,/)
  t.deepEqual([valuesOf(store), store.core.replica.own.id], [values, author])
})

test('a host that has started from an image writes the next one, also after a compaction', async (t) => {
  const { machine } = await killedHost()
  for (const isCompacted of [false, true]) {
    const store = start(machine)
    fill(store, 5, `more ${isCompacted}`)
    if (isCompacted) await machine.finish(store.compact())
    await machine.writeImage()
    machine.kill()
    t.deepEqual(valuesOf(start(machine)), valuesOf(store))
    t.match(machine.lastStart, new RegExp(`"cells":${store.statistics().cells},`))
    machine.kill()
  }
})

test('a set keeps its order over a start from an image, and a plain start after that', async (t) => {
  const { machine } = await killedHost({}, (store) => {
    for (let i = 0; i < 500; i += 1) store.counter('hot').increment()
    for (const element of 'cab') store.set('letters').add(element)
  })
  start(machine).set('letters').add('z')
  await machine.run()
  machine.kill()
  t.deepEqual([true, false].map((isOn) => start(machine, {}, { isOn }).set('letters').values().join('')), ['cabz', 'cabz'])
})

type Misfit = { spoil?(machine: Machine): unknown; options?: Partial<StoreOptions>; keeper?: Partial<ImageKeeperOptions> }

const misfits: [what: string, why: RegExp, Misfit][] = [
  ['is missing', /there is no image/, { spoil: ({ disk }) => disk.remove(imageName) }],
  ['may not be read', /it cannot be read: EACCES/, { spoil: forbidReading }],
  ['is empty', /incomplete/, { spoil: ({ disk }) => disk.plant(imageName, new Uint8Array(0)) }],
  ['is all zeros', /damaged/, { spoil: ({ disk }) => disk.plant(imageName, new Uint8Array(4_096)) }],
  ['lacks its end', /incomplete/, { spoil: (it) => it.disk.plant(imageName, bytesOf(it, imageName).slice(0, -23)) }],
  ['has a flipped bit in its position', /compacted or replaced/, { spoil: (it) => flipBit(it, imageName, 0) }],
  ['has a flipped bit in the middle', /damaged/, { spoil: (it) => flipBit(it, imageName, 0.5) }],
  ['has a flipped bit at its end', /damaged/, { spoil: (it) => flipBit(it, imageName, 1) }],
  ['is from another folder', /another journal|replaced/, {
    spoil: async ({ disk }) => disk.plant(imageName, bytesOf((await killedHost()).machine, imageName))
  }],
  ['is from other code', /another version/, { keeper: { build: 'next build' } }],
  ['meets code that was not built', /not the package's build/, { keeper: { build: null } }],
  ['was written with other limits', /other limits/, { options: { limits: { depthMax: 20 } } }],
  ['is turned off', /option image is false/, { keeper: { isOn: false } }]
]

for (const [what, why, { spoil, options, keeper }] of misfits) {
  test(`a start is plain, and debug says why, when the image ${what}`, async (t) => {
    const { machine, values, author } = await killedHost()
    await spoil?.(machine)
    const store = start(machine, options, keeper)
    t.match(machine.lastStart, new RegExp(`^starts without an image .*(${why.source})`))
    t.deepEqual([valuesOf(store), store.core.replica.own.id], [values, author])
    store.counter('later').increment()
    await machine.run()
    t.equal(machine.disk.read(imageName), null, 'the first write removes the image')
  })
}

test('a start notices damage in the part of the journal that the image covers, and keeps later writes', async (t) => {
  const { machine } = await killedHost()
  flipBit(machine, 'journal', 0.3)
  const options = machine.open()
  const store = createStore({ host: 'alpha', ...options, restored: true })
  t.deepEqual([options.journal.damaged, machine.isImaged], [true, false])
  store.counter('paid').increment(70)
  await machine.writeImage()
  machine.kill()
  t.equal(start(machine, {}, { build: 'next build' }).counter('paid').value, 70)
})

test('an image does not hide damage that the journal got before the image was written', async (t) => {
  const { machine } = await killedHost()
  fill(start(machine), 5, 'more')
  await machine.run()
  flipBit(machine, 'journal', 0.3)
  await machine.writeImage()
  machine.kill()
  const options = machine.open()
  createStore({ host: 'alpha', ...options, restored: true })
  t.deepEqual([options.journal.damaged, machine.isImaged], [true, false])
})

test('a copied folder starts from its image, and writes as a new author', async (t) => {
  const { machine, values, author } = await killedHost()
  machine.disk.plant('journal', bytesOf(machine, 'journal'), true)
  const store = start(machine)
  t.deepEqual([machine.isImaged, valuesOf(store)], [true, values])
  t.notEqual(store.core.replica.own.id, author)
})

test('a journal that is put back from a backup gets nothing from a later image', async (t) => {
  const { machine, values } = await killedHost()
  const backup = bytesOf(machine, 'journal')
  fill(start(machine), 5, 'more')
  await machine.writeImage()
  machine.kill()
  machine.disk.plant('journal', backup)
  t.deepEqual([valuesOf(start(machine)), machine.isImaged], [values, false])
})

test('a store that refuses the journal leaves the image to the right one', async (t) => {
  const { machine, values } = await killedHost()
  const options = machine.open()
  t.equal(thrown(() => createStore({ host: 'beta', ...options })), 'ERR_JOURNAL')
  t.deepEqual([valuesOf(createStore({ host: 'alpha', ...options })), machine.isImaged], [values, true])
})

test('a start is refused when the option numbers no longer allows a stored count', async (t) => {
  const loose: Numbers<number> = {
    name: 'money',
    zero: 0,
    add: (a, b) => a + b,
    subtract: (a, b) => a - b,
    compare: (a, b) => a - b,
    encode: (n) => n,
    decode: (json) => json as number
  }
  const strict: Numbers<number> = { ...loose, decode: (json) => (Number.isInteger(json) ? json as number : undefined) }
  const { machine } = await killedHost({ numbers: [loose] }, (store) => store.counter('cash', loose).increment(2.5))
  t.equal(thrown(() => start(machine, { numbers: [strict] })), 'ERR_JOURNAL')
  t.deepEqual([start(machine, { numbers: [loose] }).counter('cash', loose).value, machine.isImaged], [2.5, true])
})

test('a kill or a loss of power at any write leaves a folder that starts as it would without the image', async (t) => {
  const starts = { imaged: 0, plain: 0 }
  for (let [writes, isStopped] = [1, true]; isStopped; writes += 1) {
    const machine = new Machine(writes)
    const { disk } = machine
    const write = disk.write.bind(disk)
    isStopped = false
    disk.write = (...args) => {
      const written = write(...args)
      if (disk.calls.write === writes) {
        isStopped = true
        void Promise.resolve().then(() => (writes % 2 === 0 ? disk.crash() : disk.blackout()))
      }
      return written
    }
    const store = start(machine)
    for (const round of ['first', 'second', 'compacted']) {
      fill(store, 5, round)
      store.delete({ kind: 'register', name: 'first/1' })
      if (round === 'compacted' && !isStopped) store.compact().catch(() => {})
      if (!isStopped) await machine.writeImage()
    }
    machine.kill()
    if (writes % 2 === 1) machine.boot = 'next boot'
    const [plain, values] = [valuesOf(start(machine, {}, { isOn: false })), valuesOf(start(machine))]
    starts[machine.isImaged ? 'imaged' : 'plain'] += 1
    if (String(values) !== String(plain)) t.fail(`the starts differ after ${writes} writes`)
  }
  t.ok(starts.imaged > 5 && starts.plain > 5, JSON.stringify(starts))
})

test('no write fails when any write of an image does', async (t) => {
  for (let failing = 1; failing <= 11; failing += 1) {
    const { machine } = await killedHost()
    const { disk } = machine
    const events: unknown[] = []
    const store = start(machine).on('unwritable', (error) => events.push(error))
    store.counter('before').increment()
    await machine.run()
    // The next write is the batch, and then come the key and the image.
    const [write, failingAt] = [disk.write.bind(disk), disk.calls.write + 1 + failing]
    disk.write = (...args) => {
      disk.faults.writeOdds = disk.calls.write + 1 === failingAt ? 1 : 0
      return write(...args)
    }
    await machine.writeImage()
    t.ok(disk.calls.write >= failingAt)
    store.counter('after').increment()
    await machine.finish(store.close())
    machine.kill()
    t.deepEqual([events, disk.read(`${imageName}.part`), valuesOf(start(machine)).length], [[], null, 53], `write ${failing}`)
  }
})

test('an image gives up its space before the disk is full, and is not written again', async (t) => {
  const { machine } = await killedHost({}, (store) => store.register('large').write('x'.repeat(15_000)))
  const { disk } = machine
  disk.faults.room = disk.size + 10_000
  Object.assign(disk, { free: () => disk.faults.room - disk.size })
  const store = start(machine)
  store.register('as large').write('y'.repeat(15_000))
  await machine.finish(store.settled({ disk: true }))
  await machine.writeImage()
  t.equal(disk.read(imageName), null)
  t.match(machine.said.at(-1) ?? '', /wrote no image.*nearly full/)
})

test('the retry of a write gets the space of the image when the disk has filled unnoticed', async (t) => {
  const { machine } = await killedHost()
  machine.disk.faults.room = machine.disk.size
  const store = start(machine).on('unwritable', () => {})
  store.counter('later').increment()
  await machine.run(60_000, 6)
  t.equal(store.core.replica.isWritable, true)
})

test('a compaction ends an image that is being written, and leaves no key for it', async (t) => {
  const { machine } = await killedHost({}, (store) => fill(store, 3_000, 'many'))
  const { disk } = machine
  const store = start(machine)
  machine.duringImage(() => {
    store.delete({ kind: 'register', name: 'value/1' })
    store.compact().catch(() => {})
  })
  await machine.writeImage()
  t.deepEqual([disk.read(imageName), disk.read(`${imageName}.part`)], [null, null])
  t.notOk(Buffer.from(bytesOf(machine, 'journal')).includes('imageKey'))
})

test('a deleted value leaves the disk after a start from an image, wherever a close has cut the scrub', async (t) => {
  let imagedStarts = 0
  for (let ticks = 0; ticks < 200; ticks += 10) {
    const { machine } = await killedHost({}, (store) => store.register('secret').write('hush-hush'))
    const store = start(machine)
    store.delete({ kind: 'register', name: 'secret' })
    store.compact().catch(() => {})
    for (let i = 0; i < ticks; i += 1) await Promise.resolve()
    machine.schedule.isDueAtClose = () => true
    await machine.finish(store.close())
    machine.kill()
    start(machine)
    imagedStarts += Number(machine.isImaged)
    await machine.run(3_600_000, 20)
    if (Buffer.from(bytesOf(machine, 'journal')).includes('hush-hush')) t.fail(`the value stays after ${ticks} ticks`)
  }
  t.ok(imagedStarts > 0, `${imagedStarts} starts from an image`)
})

test('an image has the values of its moment when they are read and overwritten while it is written', async (t) => {
  const valueOf = (i: number): string => String(i).padEnd(2_000, 'x')
  const { machine } = await killedHost({}, (store) => {
    for (let i = 0; i < 100; i += 1) store.register(`large/${i}`).write(valueOf(i))
  })
  const store = start(machine)
  let [journal, values] = [bytesOf(machine, 'journal'), ['']]
  machine.duringImage(() => {
    journal = bytesOf(machine, 'journal')
    values = valuesOf(store)
    for (let i = 0; i < 100; i += 2) store.register(`large/${i}`).write('later')
  })
  await machine.writeImage()
  machine.kill()
  machine.disk.plant('journal', journal)
  t.deepEqual([valuesOf(start(machine)), machine.isImaged], [values, true])
  t.ok(values.some((value) => value.includes(valueOf(99))))
})

test('a start from an image finds each of several thousand names, and those that are added later', async (t) => {
  const { machine } = await killedHost({}, (store) => fill(store, 3_100, 'many'))
  const store = start(machine)
  fill(store, 3_000, 'more')
  const has = (prefix: string, length: number): boolean =>
    Array.from({ length }).every((_, i) => store.register(`${prefix}/${i}`).value === `${prefix} ${i}`)
  t.deepEqual([machine.isImaged, has('many', 3_100), has('more', 3_000)], [true, true, true])
})

test('does not list the changed names of a start when most names are newer than the image', slow, async (t) => {
  const [shorter = 0, longer = 0] = await Promise.all([1_500, 4_500].map(async (count) => {
    const { machine } = await killedHost()
    const store = start(machine)
    fill(store, count, 'tail')
    await machine.run()
    machine.kill()
    const options = machine.open()
    const restarted = createStore({ host: 'alpha', ...options })
    t.deepEqual([machine.isImaged, valuesOf(restarted)], [true, valuesOf(store)])
    return workOf(() => options.journal.image?.doubtfulNames())
  }))
  t.ok(shorter > 0 && longer < 1.5 * shorter, `${shorter} and ${longer} steps`)
})

test('overwritten values free their memory after a start from an image, and an emoji doubles no other value', slow, async (t) => {
  const [count, chars] = [2_000, 4_000]
  const { machine } = await killedHost({}, (store) => {
    for (let i = 0; i < count; i += 1) store.register(`large/${i}`).write('x'.repeat(chars) + (i % 100 === 0 ? '😀' : ''))
  })
  // The simulated disk is made of buffers, which are left out.
  const heap = (): number => heapAfterGc() - process.memoryUsage().arrayBuffers
  const before = heap()
  const store = start(machine)
  const loaded = heap() - before
  store.core.replica.trustJournal()
  for (let i = 0; i < count; i += 1) if (i % 100 > 0) store.register(`large/${i}`).write(1)
  await machine.run()
  const left = heap() - before
  t.ok(machine.isImaged && loaded < 1.4 * count * chars, `${loaded} bytes are loaded`)
  t.ok(left < 0.3 * count * chars, `${left} bytes stay`)
})
