/**
 * Holds that an image ends no process that would run without it.
 */
import { spawnSync } from 'node:child_process'
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { mock } from 'node:test'
import v8 from 'node:v8'
import test from 'tape'
import { createStore, type Store } from '../../../../index.js'
import type { ImageKeeperOptions } from '../../../../addons/journal/image/keeper.js'
import { measureMemory, type Memory } from '../../../../addons/journal/image/memory-check.js'
import { slow } from '../../../support/slow.js'
import { imageName, Machine, partName } from './machine.js'

const mb = 2 ** 20
const plenty = { bytes: 50 * mb, bytesMax: 1_000 * mb }

async function start(machine: Machine, options: Partial<ImageKeeperOptions> = {}, counters = 50): Promise<Store> {
  const store = createStore({ host: 'alpha', ...machine.open(options) })
  for (let i = 0; i < counters; i += 1) store.counter(`n${i}`).increment()
  await machine.run()
  return store
}

function filesOf({ disk }: Machine): string[] {
  return [imageName, partName, `${imageName}.crashed`, `${imageName}.off`].filter((name) => disk.read(name) !== null)
}

for (const [what, bytesMax] of [['heap', 80 * mb], ['container', 90 * mb]] as const) {
  test(`no image is begun, and one warning says why, until it fits under the limit of the ${what}`, async (t) => {
    const machine = new Machine()
    const use = { bytes: bytesMax, bytesMax: 100 * mb }
    const warnings: string[] = []
    const memory = (): Memory => ({ heap: plenty, container: plenty, [what]: use })
    const store = await start(machine, { memory, onOff: (reason) => warnings.push(reason) })
    await machine.writeImage()
    await machine.writeImage()
    t.deepEqual(warnings.map((text) => text.includes(`the ${what}'s memory limit`)), [true])
    t.match(machine.said.at(-1) ?? '', new RegExp(`^wrote no image.*the ${what}'s memory limit is near: \\d+ of 100 MB`))
    t.deepEqual(filesOf(machine), [])
    use.bytes -= mb
    await machine.writeImage()
    t.deepEqual([filesOf(machine), store.counter('n0').value], [[imageName], 1])
  })
}

test('no image is begun, and one warning says why, until the disk has room for it', async (t) => {
  const machine = new Machine()
  const warnings: string[] = []
  await start(machine, { onOff: (reason) => warnings.push(reason) })
  Object.assign(machine.disk, { free: () => 100_000 })
  await machine.writeImage()
  await machine.writeImage()
  t.deepEqual([filesOf(machine), warnings.map((text) => /disk is nearly full.* 1 MB/.test(text))], [[], [true]])
  Object.assign(machine.disk, { free: () => mb })
  await machine.writeImage()
  t.deepEqual([filesOf(machine), warnings.length], [[imageName], 1])
})

test('an image is given up when the memory gets short while it is written', async (t) => {
  const machine = new Machine()
  const heap = { ...plenty }
  await start(machine, { memory: () => ({ heap, container: plenty }) }, 3_000)
  machine.duringImage(() => (heap.bytes = heap.bytesMax))
  await machine.writeImage()
  t.match(machine.said.at(-1) ?? '', /^wrote no image.*memory limit is near/)
  t.deepEqual(filesOf(machine), [])
})

/** Runs a process that asks for an image, and is killed during it if `isKilled`. Returns whether it has begun one. */
async function runOnce(machine: Machine, isKilled: boolean, options: Partial<ImageKeeperOptions> = {}): Promise<boolean> {
  const { disk } = machine
  const store = await start(machine, options)
  // A start after a crash may rewrite the journal first.
  await machine.finish(store.compact())
  const open = disk.open.bind(disk)
  let isBegun = false
  machine.duringImage(() => {
    isBegun = true
    if (isKilled) disk.crash()
  })
  await machine.writeImage()
  disk.open = open
  machine.kill()
  return isBegun
}

test('the process after a kill during an image writes none, and later ones do', async (t) => {
  const machine = new Machine()
  for (const round of ['first', 'second']) {
    await runOnce(machine, true)
    t.equal(await runOnce(machine, false), false, `${round} kill`)
    t.match(machine.said.at(-1) ?? '', /^wrote no image.*the last process ended/)
    await runOnce(machine, false)
    t.deepEqual(filesOf(machine), [imageName])
  }
})

test('a host that crashes in every image does so twice, and then warns at each start until a file is deleted', async (t) => {
  const machine = new Machine()
  const [crashes, warnings]: [boolean[], string[]] = [[], []]
  for (let i = 0; i < 6; i += 1) crashes.push(await runOnce(machine, true, { onOff: (reason) => warnings.push(reason) }))
  t.deepEqual([crashes, warnings.length], [[true, false, true, false, false, false], 3])
  t.match(String(warnings[0]), /memory.*signal.*close\(\).*delete the file journal\.image\.off/)
  machine.disk.remove('journal.image.off')
  await runOnce(machine, false)
  t.deepEqual(filesOf(machine), [imageName])
})

test('debug names the cause when the runtime has only a stub of the serializer, as Bun has', async (t) => {
  const machine = new Machine()
  await start(machine)
  const stub = mock.method(v8.Serializer.prototype, 'writeHeader', () => {
    throw new Error('not implemented')
  })
  await machine.writeImage()
  stub.mock.restore()
  t.match(machine.said.at(-1) ?? '', /^wrote no image.*this runtime lacks v8\.Serializer/)
})

test("the container's limit is the one that Node reports, if any", (t) => {
  const limitWith = (reported: number | undefined): number => {
    const constrained = mock.method(process, 'constrainedMemory', () => reported)
    const { bytesMax } = measureMemory().container
    constrained.mock.restore()
    return bytesMax
  }
  t.deepEqual([256 * mb, 0, undefined].map(limitWith), [256 * mb, Infinity, Infinity])
  t.end()
})

test("the heap's limit leaves out the young generation, whether a flag or NODE_OPTIONS sets it", slow, (t) => {
  const script = `import { measureMemory } from './addons/journal/image/memory-check.ts'
  console.log(measureMemory().heap.bytesMax / 2 ** 20)`
  const limitWith = (NODE_OPTIONS: string, ...flags: string[]): number =>
    Number(
      spawnSync(process.execPath, [...flags, '--import', 'tsx', '--input-type=module', '-e', script], {
        env: { ...process.env, NODE_OPTIONS, NO_COLOR: '1' },
        encoding: 'utf8'
      }).stdout
    )
  t.deepEqual([limitWith('--max-old-space-size=90'), limitWith('--max-old-space-size=90', '--max_old_space_size=80')], [90, 80])
  t.end()
})

type Reported = { constrainedMb: number; machineMb?: number; heapMb?: number; flags?: string; files?: Record<string, string> }

/** Returns the limits in MB that a process finds when the system and Node report these. */
function limitsWith({ constrainedMb, machineMb = 65_536, heapMb = 259, flags = '', files = {} }: Reported) {
  const { env } = process
  const statistics = { ...v8.getHeapStatistics(), heap_size_limit: heapMb * mb }
  const mocks = [
    mock.method(process, 'constrainedMemory', () => constrainedMb * mb),
    mock.method(os, 'totalmem', () => machineMb * mb),
    mock.method(v8, 'getHeapStatistics', () => statistics),
    mock.method(fs, 'readFileSync', (path: string) => files[path] ?? fs.openSync('', 'r'))
  ]
  const execArgv = process.execArgv.splice(0)
  process.env = { NODE_OPTIONS: flags }
  syncBuiltinESMExports()
  try {
    const { heap, container } = measureMemory()
    return { heap: heap.bytesMax / mb, container: container.bytesMax / mb }
  } finally {
    process.env = env
    process.execArgv.push(...execArgv)
    for (const one of mocks) one.mock.restore()
    syncBuiltinESMExports()
  }
}

test("the container's limit is the hard one when Node reports the soft limit of cgroup v1", (t) => {
  for (const visible of ['/docker/a', '']) {
    const files = {
      '/proc/self/cgroup': '5:cpu:/\n4:memory:/docker/a\n0::/\n',
      [`/sys/fs/cgroup/memory${visible}/memory.soft_limit_in_bytes`]: `${128 * mb}\n`,
      [`/sys/fs/cgroup/memory${visible}/memory.limit_in_bytes`]: `${2_048 * mb}\n`
    }
    t.deepEqual(limitsWith({ constrainedMb: 128, files }), { heap: 256, container: 2_048 })
  }
  t.end()
})

test("the heap's limit is V8's own in a small container or machine", (t) => {
  // `heapMb` is what Node 20, 22 or 26 reports there.
  const cases: [Reported, number][] = [
    [{ constrainedMb: 256, heapMb: 259 }, 256],
    [{ constrainedMb: 512, heapMb: 268 }, 256],
    [{ constrainedMb: 1_024, heapMb: 524 }, 512],
    [{ constrainedMb: 0, machineMb: 1_024, heapMb: 536 }, 512],
    [{ constrainedMb: 8_192, heapMb: 2_096 }, 2_048],
    [{ constrainedMb: 0, heapMb: 4_144 }, 4_096],
    [{ constrainedMb: 512, heapMb: 640, flags: '--max-semi-space-size=128' }, 256],
    [{ constrainedMb: 512, heapMb: 396, flags: '--max-old-space-size-percentage=75' }, 384]
  ]
  for (const [reported, expected] of cases) t.equal(limitsWith(reported).heap, expected, JSON.stringify(reported))
  t.end()
})
