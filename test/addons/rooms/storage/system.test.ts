/**
 * Tests rooms in a real folder with real processes: kills, a second process, few file descriptors,
 * and a full disk.
 *
 *     KILLS=100 SEED=1 npm test -- rooms/storage/system
 */
import test from 'tape'
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import { journalsInFolder } from '../../../../addons/entries/rooms.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { folder } from '../../journal/journal-files.js'
import { rejected } from '../../journal/places.js'
import { lack } from '../../../support/lack.js'
import { lacks, until } from '../../../support/processes.js'
import { slow } from '../../../support/slow.js'
import { smallDisk } from '../../../support/small-disk.js'
import { Host } from './hosts.js'
import { seed } from '../../../support/seed.js'

const kills = Number(process.env['KILLS'] ?? 3)

function program(): string {
  const outfile = join(folder(), 'child.mjs')
  const entryPoints = [fileURLToPath(new URL('child.ts', import.meta.url))]
  buildSync({ entryPoints, outfile, bundle: true, format: 'esm', platform: 'node' })
  return outfile
}

test(`refuses a second process, and keeps each acknowledged write when the first is killed (SEED=${seed})`, slow, async (t) => {
  const [file, path, chance, pub] = [program(), folder(), new Chance(seed), await Host.start('pub', folder())]
  for (let kill = 0; kill < kills; kill += 1) {
    const child = spawn(process.execPath, [file, 'churn', path], { stdio: ['ignore', 'pipe', 'inherit'] })
    t.teardown(() => void child.kill('SIGKILL'))
    const lines: string[] = []
    const ended = Promise.all([
      once(child, 'exit'),
      once(createInterface(child.stdout).on('line', (line) => lines.push(line)), 'close')
    ])
    const enough = chance.whole(1, 40)
    await until('some writes', () => lines.length >= enough || null)
    t.equal(await rejected(Host.start('ann', journalsInFolder(path, { waitMs: 0 }))), 'ERR_LOCKED')
    child.kill('SIGKILL')
    await ended
    const ann = await Host.start('ann', path)
    await ann.syncWith(pub)
    const values = await ann.values()
    const moving = Object.keys(values).filter((name) => name.startsWith('moving'))
    const kept: Record<string, number> = {
      ...await pub.values(),
      moving: Math.max(0, ...moving.map((name) => values[name] ?? 0))
    }
    const wrong = lines.filter((line) => {
      const [word, name = '', value] = line.split(' ')
      return word !== 'sure' || (kept[name] ?? 0) < Number(value)
    })
    t.deepEqual([...wrong, ...ann.errors], [], `${lines.length} writes`)
    t.ok(moving.length <= 1, 'the renamed room has one name')
    await ann.close()
  }
  await pub.close()
})

test('holds more rooms than the process may open files', { ...slow, skip: lack(lacks(['sh', '-c', 'ulimit -n 64'])) }, (t) => {
  const command = ['-c', 'ulimit -n 64 && exec "$@"', 'sh', process.execPath, program(), 'hold', folder(), '200']
  const { status, stdout, stderr } = spawnSync('sh', command, { encoding: 'utf8' })
  t.deepEqual([status, stdout, stderr], [0, 'loaded 200\n', ''])
  t.end()
})

function fill(file: string): void {
  try {
    writeFileSync(file, Buffer.alloc(1 << 20))
  } catch {
    // The disk is full.
  }
}

test('reads all rooms on a full disk, refuses writes, and recovers by itself', slow, async (t) => {
  const disk = smallDisk(t, '512k')
  if (disk === null) return
  const [path, filler] = [join(disk, 'data'), join(disk, 'filler')]
  const [ann, pub] = [await Host.start('ann', path), await Host.start('pub', folder())]
  const names = Array.from({ length: 40 }, (_, n) => String(n).padStart(64, 'x'))
  for (const name of names) await ann.add(name, 1)
  await ann.syncWith(pub)
  for (const host of [ann, pub]) for (const name of names) await host.putAway(name)
  fill(filler)
  // These loads use up the index's last block.
  for (const name of [...names, ...names]) {
    if (await ann.read(name) !== 1) t.fail(`${name} cannot be read`)
    await ann.putAway(name)
  }
  const [first = '', second = ''] = names
  t.ok(ann.errors.includes(`ERR_DISK ${first}`) && /ENOSPC/.test(ann.messages.join()), 'it says so')
  t.equal(await rejected(ann.add(first, 10)), 'ERR_DISK', 'the write is not acknowledged')
  t.equal(await rejected(ann.add(first, 100)), 'ERR_DISK', 'the next is refused')
  t.equal(await rejected(ann.add('new', 5)), 'ERR_DISK')
  for (const name of [first, second]) t.equal(await rejected(ann.rooms.rename(name, 'other')), 'ERR_DISK')
  rmSync(filler)
  await until('a write', () => ann.add(first, 1_000).then(() => true, () => null))
  await ann.close()
  const again = await Host.start('ann', path)
  await again.syncWith(pub)
  t.deepEqual([await pub.read(first), await pub.read('new'), again.errors], [1_011, 5, []])
  t.equal(again.rooms.names().length, names.length + 1)
  await Promise.all([again.close(), pub.close()])
})

test('drops a room to free a full disk', slow, async (t) => {
  const disk = smallDisk(t, '512k')
  if (disk === null) return
  const ann = await Host.start('ann', join(disk, 'data'))
  const store = await ann.rooms.open('large')
  for (let n = 0; n < 100; n += 1) store.register(`text ${n}`).write('x'.repeat(1_000))
  await store.close()
  fill(join(disk, 'filler'))
  for (let n = 0; n < 100; n += 1) await ann.read(String(n).padStart(64, 'x'))
  await ann.rooms.drop('large')
  await ann.add('small', 1)
  t.equal(await rejected(ann.close()), null)
})

test('starts, reads and drops a room when the disk has filled up since the last run', async (t) => {
  const disk = smallDisk(t, '512k')
  if (disk === null) return
  const path = join(disk, 'data')
  let ann = await Host.start('ann', path)
  const store = await ann.rooms.open('large')
  for (let n = 0; n < 100; n += 1) store.register(`text ${n}`).write('x'.repeat(1_000))
  await ann.add('small', 1)
  for (const filler of ['first', 'second']) {
    await ann.close()
    fill(join(disk, filler))
    ann = await Host.start('ann', path)
    t.equal(await ann.read('small'), 1)
  }
  t.equal(await rejected(Host.start('ann', path)), 'ERR_LOCKED')
  await ann.rooms.drop('large')
  await ann.add('new', 2)
  t.deepEqual(await ann.values(), { new: 2, small: 1 })
  await ann.close()
})
