/**
 * Tests rooms in a real folder that is put back from a backup, whole or in part.
 */
import test, { type Test } from 'tape'
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { folder } from '../../journal/journal-files.js'
import { rejected } from '../../journal/places.js'
import { until } from '../../../support/deadline.js'
import { fileOf, Host } from './hosts.js'
import { notOnWindows } from '../../../support/platform.js'

type Scene = { path: string; backup: string; ann: Host; pub: Host }

/** The backup has 1 in the rooms `a` and `b`. Ann and the pub have 11 in both, which are closed. */
async function scene(t: Test): Promise<Scene> {
  const [path, backup, pub] = [join(folder(), 'data'), folder(), await Host.start('pub', folder())]
  t.teardown(() => pub.close())
  const ann = await Host.start('ann', path)
  for (const amount of [1, 10]) {
    for (const name of ['a', 'b']) await ann.add(name, amount)
    await ann.syncWith(pub)
    for (const host of [ann, pub]) for (const name of ['a', 'b']) await host.putAway(name)
    if (amount === 1) cpSync(path, backup, { recursive: true, filter: (file) => file !== join(path, 'lock') })
  }
  return { path, backup, ann, pub }
}

/** Keeps the inode, as `cp` and a rolled back snapshot do. */
function overwrite(from: string, to: string): void {
  writeFileSync(to, readFileSync(from))
}

function replaceFolder({ path, backup }: Scene): void {
  renameSync(path, `${path}.old`)
  cpSync(backup, path, { recursive: true })
}

function rollBack({ path, backup }: Scene): void {
  const rooms = readdirSync(join(backup, 'rooms')).map((file) => join('rooms', file))
  for (const file of ['journal', ...rooms]) overwrite(join(backup, file), join(path, file))
}

const oneRoom: Record<string, (scene: Scene) => void> = {
  'is overwritten': ({ path, backup }) => overwrite(fileOf(backup, 'a'), fileOf(path, 'a')),
  'is moved away for a copy': ({ path, backup }) => {
    renameSync(fileOf(path, 'a'), `${fileOf(path, 'a')}.old`)
    cpSync(fileOf(backup, 'a'), fileOf(path, 'a'))
  }
}

/** Writes before any peer has shown what is lost. Then both hosts must have each write once. */
async function countsExactly(t: Test, ann: Host, pub: Host): Promise<void> {
  await ann.add('a', 100)
  await ann.syncWith(pub)
  await ann.close()
  t.deepEqual(await pub.values(), { a: 111, b: 11 })
}

const wholeFolder = [
  ['a copy of the folder', replaceFolder, false],
  ['a copy of the folder', replaceFolder, true],
  ['a copy over the same files', rollBack, false],
  ['a snapshot', rollBack, true]
] as const

for (const [what, putBack, restored] of wholeFolder) {
  test(`counts exactly when ${what} comes back ${restored ? 'with' : 'without'} restored`, async (t) => {
    const given = await scene(t)
    await given.ann.close()
    putBack(given)
    // The option is given once, and no room is loaded in that run.
    await (await Host.start('ann', given.path, { restored })).close()
    await countsExactly(t, await Host.start('ann', given.path), given.pub)
    const last = await Host.start('ann', given.path)
    t.deepEqual([await last.values(), last.errors], [{ a: 111, b: 11 }, []])
    await last.close()
  })
}

test('makes a room a new author once, at its next load, after a start with restored', async (t) => {
  const path = folder()
  const authors: number[] = []
  for (const run of ['load', 'load', 'restored', 'load', 'load']) {
    const ann = await Host.start('ann', path, { restored: run === 'restored' })
    if (run === 'load') {
      await ann.add('a', 1)
      authors.push((await ann.rooms.open('a')).explain('n').flatMap(({ cells }) => cells).length)
    }
    await ann.close()
  }
  t.deepEqual(authors, [1, 1, 2, 2])
})

test('gets the lost writes back when a snapshot comes back without restored', async (t) => {
  const given = await scene(t)
  await given.ann.close()
  rollBack(given)
  for (const name of readdirSync(given.path)) if (name.includes('synced')) rmSync(join(given.path, name))
  const ann = await Host.start('ann', given.path)
  await ann.syncWith(given.pub)
  t.deepEqual(await ann.values(), { a: 11, b: 11 })
  await countsExactly(t, ann, given.pub)
})

for (const [how, putBack] of Object.entries(oneRoom)) {
  for (const restored of [false, true]) {
    test(`counts exactly when one room ${how} between two runs, ${restored ? 'with' : 'without'} restored`, async (t) => {
      const given = await scene(t)
      await given.ann.close()
      putBack(given)
      const ann = await Host.start('ann', given.path, { restored })
      await countsExactly(t, ann, given.pub)
      t.deepEqual(ann.errors, restored ? [] : ['ERR_JOURNAL null'])
    })
  }

  test(`counts exactly, and says so, when a closed room ${how} while the host runs`, async (t) => {
    const given = await scene(t)
    putBack(given)
    await countsExactly(t, given.ann, given.pub)
    t.deepEqual(given.ann.errors, ['ERR_JOURNAL a'])
  })

  for (const isWritten of [false, true]) {
    test(`writes a room again from memory when it ${how} while it is open${isWritten ? ' and written' : ''}`, async (t) => {
      const given = await scene(t)
      const store = await given.ann.rooms.open('a')
      await given.ann.add('a', 100)
      putBack(given)
      if (isWritten) {
        store.counter('n').increment(1_000)
        await until('the write', () => store.settled({ disk: true }).then(() => true, () => null))
        t.match(given.ann.messages.join(), /room-a\.journal/)
      }
      await given.ann.close()
      const ann = await Host.start('ann', given.path)
      t.deepEqual([await ann.read('a'), ann.errors], [isWritten ? 1_111 : 111, []])
      await ann.close()
    })
  }
}

test('takes a dropped room for a backup when its file comes back while the host runs', async (t) => {
  const { path, backup, ann, pub } = await scene(t)
  await ann.rooms.drop('a')
  cpSync(fileOf(backup, 'a'), fileOf(path, 'a'))
  await countsExactly(t, ann, pub)
  t.deepEqual(ann.errors, ['ERR_JOURNAL a'])
})

test(
  'acknowledges nothing more, and leaves the backup alone, when the whole folder is replaced while the host runs',
  notOnWindows('moves no folder with open files'),
  async (t) => {
    const given = await scene(t)
    const { path, backup, ann, pub } = given
    const store = await ann.rooms.open('a')
    replaceFolder(given)
    store.counter('n').increment(1_000)
    t.equal(await rejected(store.settled({ disk: true })), 'ERR_LOCKED')
    t.equal(await rejected(ann.rooms.open('b')), 'ERR_LOCKED')
    t.equal(await rejected(ann.rooms.drop('b')), 'ERR_LOCKED')
    t.equal(await rejected(ann.close()), 'ERR_LOCKED')
    for (const name of ['a', 'b']) t.deepEqual(readFileSync(fileOf(path, name)), readFileSync(fileOf(backup, name)))
    await countsExactly(t, await Host.start('ann', path), pub)
  }
)

test('keeps an open room when the folder of all rooms is removed while the host runs', async (t) => {
  const { path, ann, pub } = await scene(t)
  await ann.add('a', 0)
  rmSync(join(path, 'rooms'), { recursive: true })
  await ann.close()
  const again = await Host.start('ann', path)
  t.deepEqual(await again.values(), { a: 11, b: 0 })
  await countsExactly(t, again, pub)
})
