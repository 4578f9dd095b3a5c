/**
 * Holds that a file which is rewritten keeps its owner and mode, and that no copy of it is ever more readable.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { mock } from 'node:test'
import test from 'tape'
import { createStore, type Store } from '../../../index.js'
import { openJournal, renew } from '../../../addons/entries/journal.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { backUpJournal } from '../../../cli/commands/journal-backup.js'
import { exportJournal } from '../../../cli/commands/journal-export.js'
import { lack } from '../../support/lack.js'
import { notOnWindows } from '../../support/platform.js'
import { warningsOf } from '../../support/process-warnings.js'
import { folder, root } from './journal-files.js'

// The sources get images only with the hash that the build gives them.
Object.assign(globalThis, { PULL_GOSSIP_SOURCES: 'these sources' })

const hasModes = notOnWindows('has no modes')
const asRoot = { skip: lack(process.geteuid?.() === 0 ? null : 'only root may give a file away') }
const [service, operators] = [65_534, 65_533]

function modeOf(...path: string[]): string {
  return (fs.statSync(join(...path)).mode & 0o777).toString(8)
}

function accessOf(...path: string[]): string {
  const { uid, gid } = fs.statSync(join(...path))
  return `${uid}:${gid} ${modeOf(...path)}`
}

async function withStore(path: string, use: (store: Store) => unknown = () => {}): Promise<void> {
  const store = createStore({ host: 'alpha', journal: await openJournal(path) })
  store.counter('starts').increment()
  await store.settled({ disk: true })
  await use(store)
  await store.close()
}

/** Returns a folder whose journal has this mode, and perhaps this owner and group. */
async function journalWith(mode: number, uid = -1, gid = -1): Promise<string> {
  const path = folder()
  await withStore(path)
  fs.chownSync(join(path, 'journal'), uid, gid)
  fs.chmodSync(join(path, 'journal'), mode)
  return path
}

/** Compacts the journal, and writes enough for an image at the close. */
function rewrite(path: string): Promise<void> {
  return withStore(path, async (store) => {
    await store.compact()
    for (let i = 0; i < 500; i += 1) store.counter(`n${i}`).increment()
  })
}

function replace(
  t: test.Test,
  name: 'accessSync' | 'openSync' | 'fchownSync' | 'fchmodSync',
  by: (...args: never[]) => unknown
): void {
  const method = mock.method(fs, name, by)
  syncBuiltinESMExports()
  t.teardown(() => {
    method.mock.restore()
    syncBuiltinESMExports()
  })
}

test("a compacted journal and its image have the journal's mode, and are private when they are created", hasModes, async (t) => {
  const [paths, { openSync }] = [[await journalWith(0o600), await journalWith(0o664)], fs]
  const created = new Set<string>()
  replace(t, 'openSync', (path: string, flags: string, mode?: number) => {
    const fd = openSync(path, flags, mode)
    const [name] = /journal\.(new|image\.part)$/.exec(path) ?? []
    if (name !== undefined) created.add(`${name} ${modeOf(path)}`)
    return fd
  })
  for (const path of paths) await rewrite(path)
  t.deepEqual(paths.flatMap((path) => [modeOf(path, 'journal'), modeOf(path, 'journal.image')]), ['600', '600', '664', '664'])
  t.deepEqual([...created], ['journal.new 600', 'journal.image.part 600'])
})

test('a journal that is deleted while its host runs comes back with its last mode, also in its image', hasModes, async (t) => {
  const path = await journalWith(0o644)
  await withStore(path, async (store) => {
    fs.chmodSync(join(path, 'journal'), 0o600)
    fs.rmSync(join(path, 'journal'))
    await store.compact()
    for (let i = 0; i < 500; i += 1) store.counter(`n${i}`).increment()
  })
  t.deepEqual([modeOf(path, 'journal'), modeOf(path, 'journal.image')], ['600', '600'])
})

test("an image gets the journal's new mode when a host starts from it", hasModes, async (t) => {
  const path = await journalWith(0o644)
  await rewrite(path)
  fs.chmodSync(join(path, 'journal'), 0o600)
  await withStore(path, () => t.equal(modeOf(path, 'journal.image'), '600'))
})

test('a new export is open to those who may read the journal, as far as the umask allows', hasModes, async (t) => {
  const umask = process.umask(0o022)
  t.teardown(() => void process.umask(umask))
  for (const [mode, expected] of [[0o600, '600'], [0o640, '640'], [0o664, '644']] as const) {
    const output = join(folder(), 'export')
    await exportJournal(await journalWith(mode), { output })
    t.equal(modeOf(output), expected)
  }
})

test("a room's file keeps its mode when it is compacted", hasModes, async (t) => {
  const path = folder()
  const rooms = await createRooms({ host: 'alpha', journal: path })
  const lunch = await rooms.open('lunch')
  lunch.counter('votes').increment()
  await lunch.settled({ disk: true })
  const file = join(path, 'rooms', 'room-lunch.journal')
  fs.chmodSync(file, 0o640)
  const { ino } = fs.statSync(file)
  await lunch.compact()
  t.deepEqual([fs.statSync(file).ino !== ino, modeOf(file)], [true, '640'])
  rooms.on('error', () => {})
  fs.rmSync(file)
  await lunch.compact()
  t.equal(modeOf(file), '640', 'also after it was deleted')
  await rooms.close()
})

test('a renewed journal and its folder have the modes of the old ones', hasModes, async (t) => {
  const [from, to] = [await journalWith(0o640), join(folder(), 'renewed')]
  fs.chmodSync(from, 0o750)
  await renew({ from, to })
  t.deepEqual([modeOf(to), modeOf(to, 'journal')], ['750', '640'])
})

test('a journal is rewritten, and stays private, when the file system refuses owners and modes', hasModes, async (t) => {
  const path = await journalWith(0o640, process.geteuid?.() === 0 ? service : -1)
  for (const name of ['fchownSync', 'fchmodSync'] as const) {
    replace(t, name, () => {
      throw Object.assign(new Error('ENOTSUP: not here'), { code: 'ENOTSUP' })
    })
  }
  await rewrite(path)
  t.deepEqual([modeOf(path, 'journal'), modeOf(path, 'journal.image')], ['600', '600'])
})

test("root leaves a compacted journal and its image with the journal's owner and group", asRoot, async (t) => {
  const path = await journalWith(0o640, service, operators)
  await rewrite(path)
  t.deepEqual([accessOf(path, 'journal'), accessOf(path, 'journal.image')], Array(2).fill(`${service}:${operators} 640`))
})

test("a user who is not in the journal's group gives no other group its rights", asRoot, async (t) => {
  const path = await journalWith(0o660, service, operators)
  fs.chmodSync(root, 0o755)
  fs.chownSync(path, service, service)
  process.seteuid?.(service)
  await rewrite(path).finally(() => process.seteuid?.(0))
  t.equal(accessOf(path, 'journal'), `${service}:${process.getegid?.()} 600`)
})

test("root gives what it creates in a user's folder to that user, unless everybody may write there", asRoot, async (t) => {
  for (const [mode, owner] of [[0o700, service], [0o777, 0]] as const) {
    const home = folder()
    fs.chownSync(home, service, service)
    fs.chmodSync(home, mode)
    await withStore(join(home, 'a', 'b'), () => {
      const paths = ['a', 'a/b', 'a/b/journal', 'a/b/lock']
      t.deepEqual(paths.map((path) => fs.statSync(join(home, path)).uid), paths.map(() => owner))
    })
  }
})

test(
  "root keeps what it creates when it could not open it as another user's, as without the capability DAC_OVERRIDE",
  asRoot,
  async (t) => {
    const home = folder()
    fs.chownSync(home, service, service)
    replace(t, 'accessSync', () => {
      throw Object.assign(new Error('EACCES: permission denied'), { code: 'EACCES' })
    })
    await withStore(join(home, 'a'))
    t.deepEqual(['a', 'a/journal'].map((path) => fs.statSync(join(home, path)).uid), [0, 0])
  }
)

test("root gives a whole backup in a user's folder to that user", asRoot, async (t) => {
  const [path, home] = [folder(), folder()]
  const rooms = await createRooms({ host: 'alpha', journal: path })
  const lunch = await rooms.open('lunch')
  lunch.counter('votes').increment()
  await rooms.close()
  fs.cpSync(await journalWith(0o600), join(path, 'groups'), { recursive: true })
  fs.chownSync(home, service, service)
  await backUpJournal(path, { to: join(home, 'copy') })
  const names = ['', 'journal', 'groups', 'groups/journal', 'rooms', 'rooms/room-lunch.journal']
  t.deepEqual(names.map((name) => fs.statSync(join(home, 'copy', name)).uid), names.map(() => service))
})

test(
  'refuses a journal that is a dangling link, and opens a sound link without a warning',
  notOnWindows('restricts links'),
  async (t) => {
    const [warnings, volume, path] = [warningsOf(t), await journalWith(0o600), folder()]
    fs.symlinkSync(join(volume, 'journal'), join(path, 'journal'))
    await withStore(path)
    t.deepEqual(warnings, [])
    fs.rmSync(join(path, 'journal'))
    fs.symlinkSync(join(volume, 'unmounted'), join(path, 'journal'))
    t.match(await withStore(path).then(String, String), /ERR_DISK.*symbolic link.*delete the link/)
    fs.rmSync(join(path, 'journal'))
    await withStore(path)
  }
)
