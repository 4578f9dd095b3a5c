/**
 * Holds the rule for owners and modes for each command, user, umask and sort of folder.
 */
import { spawnSync } from 'node:child_process'
import fs from 'node:fs'
import { dirname, join } from 'node:path'
import { mock } from 'node:test'
import test from 'tape'
import { createStore } from '../../../index.js'
import { openJournal, renew } from '../../../addons/entries/journal.js'
import { backUpJournal } from '../../../cli/commands/journal-backup.js'
import { exportJournal } from '../../../cli/commands/journal-export.js'
import { importJournal } from '../../../cli/commands/journal-import.js'
import { Terminal } from '../../../cli/common/terminal.js'
import { lack } from '../../support/lack.js'
import { slow } from '../../support/slow.js'
import { folder, root } from './journal-files.js'

// The sources get images only with the hash that the build gives them.
Object.assign(globalThis, { PULL_GOSSIP_SOURCES: 'these sources' })
// The commands print their results, and each import listens for signals.
for (const name of ['note', 'answer'] as const) mock.method(Terminal.prototype, name, () => {})
process.setMaxListeners(0)

const noRoot = lack(process.geteuid?.() === 0 ? null : 'only root may act as other users')
const noLists = noRoot || lack(spawnSync('setfacl', ['-dm', 'u:1:r', folder()]).status === 0 ? null : 'there is no setfacl')
const asRoot = { ...slow, skip: noRoot }

/** The first of a user's groups is the primary one. */
type User = { uid: number; groups: [number, ...number[]] }
const [staff, readers] = [61_000, 61_001]
const users = {
  root: { uid: 0, groups: [0] },
  service: { uid: 61_010, groups: [staff, readers] },
  reader: { uid: 61_011, groups: [61_011, readers] },
  colleague: { uid: 61_012, groups: [staff] },
  stranger: { uid: 61_013, groups: [61_013] }
} satisfies Record<string, User>
const { service } = users

async function as<Result>({ uid, groups }: User, umask: number, act: () => Result | Promise<Result>): Promise<Result> {
  const before = { umask: process.umask(umask), gid: process.getegid?.() ?? 0, groups: process.getgroups?.() ?? [] }
  process.setgroups?.(groups)
  process.setegid?.(groups[0])
  process.seteuid?.(uid)
  try {
    return await act()
  } finally {
    process.seteuid?.(0)
    process.setegid?.(before.gid)
    process.setgroups?.(before.groups)
    process.umask(before.umask)
  }
}

/** Asks the system who can open a file: `service` must also write, the others only read. */
async function whoOpens(path: string): Promise<string> {
  const names = []
  for (const name of ['service', 'reader', 'colleague', 'stranger'] as const) {
    const open = (): void => fs.closeSync(fs.openSync(path, name === 'service' ? 'r+' : 'r'))
    if (await as(users[name], 0o022, open).then(() => true, () => false)) names.push(name)
  }
  return names.join(' ')
}

const [onlyService, withReader, everybody] = ['service', 'service reader', 'service reader colleague stranger']

async function host(path: string, counters: number, isCompacting = false): Promise<void> {
  const store = createStore({ host: 'alpha', journal: await openJournal(path) })
  for (let i = 0; i < counters; i += 1) store.counter(`n${i}`).increment()
  await (isCompacting ? store.compact() : store.settled({ disk: true }))
  await store.close()
}

const original = folder()
await host(original, 1)
await exportJournal(original, { output: join(original, 'export') })

function folderOf(uid: number, gid: number, mode: number): string {
  const path = folder()
  fs.chmodSync(root, 0o755)
  fs.chownSync(path, uid, gid)
  fs.chmodSync(path, mode)
  return path
}

/** Returns a folder with a journal and its export, which both have this mode and the group `readers`. */
function sourceWith(mode: number, uid = service.uid): string {
  const path = folderOf(uid, readers, 0o555 | (mode & 0o200))
  for (const name of ['journal', 'export']) {
    fs.copyFileSync(join(original, name), join(path, name))
    fs.chownSync(join(path, name), uid, readers)
    fs.chmodSync(join(path, name), mode)
  }
  return path
}

/** Each command reads the folder `from`, may create `to`, and resolves with the file that it has written. */
const commands = {
  export: (from, to) => exportJournal(from, { output: to }).then(() => to),
  import: (from, to) => importJournal(to, join(from, 'export'), { host: 'alpha' }).then(() => join(to, 'journal')),
  backup: (from, to) => backUpJournal(from, { to }).then(() => join(to, 'journal')),
  renewal: (from, to) => renew({ from, to }).then(() => join(to, 'journal')),
  compaction: (from) => host(from, 1, true).then(() => join(from, 'journal')),
  image: (from) => host(from, 500).then(() => join(from, 'journal.image'))
} satisfies Record<string, (from: string, to: string) => Promise<string>>
type Command = keyof typeof commands

const umasks = [0o022, 0o027, 0o077]
/** By the mode of the source: the mode of the result under each umask. */
const copied = { 600: ['600', '600', '600'], 640: ['640', '640', '600'], 644: ['644', '640', '600'] }
const kept = { 600: ['600', '600', '600'], 640: ['640', '640', '640'], 644: ['644', '644', '644'] }
const table = { export: copied, import: copied, backup: copied, renewal: kept, compaction: kept, image: kept }

for (const [command, modes] of Object.entries(table) as [Command, typeof copied][]) {
  test(`${command} gives the service a file that is as private as its source, under root and the service`, asRoot, async (t) => {
    const protections = command === 'compaction' || command === 'image' ? [0] : [0, 0o222]
    for (const [sourceMode, expected] of Object.entries(modes)) {
      for (const [user, protection] of (['root', 'service'] as const).flatMap((one) =>
        protections.map((bits) => [one, bits] as const)
      )) {
        for (const [i, umask] of umasks.entries()) {
          const mode = Number.parseInt(sourceMode, 8) & ~protection
          const [from, home] = [sourceWith(mode), folderOf(service.uid, staff, 0o755)]
          const file = await as(users[user], umask, () => commands[command](from, join(home, 'new')))
          const { uid, mode: got } = fs.statSync(file)
          const what = `${user}, umask ${umask.toString(8)}, source ${mode.toString(8)}`
          t.deepEqual([uid, (got & 0o777).toString(8)], [service.uid, expected[i]], what)
          // An import's folder follows the umask alone, and must not hide a journal that is too open.
          if (command === 'import') fs.chmodSync(dirname(file), 0o755)
          // Everybody may read a source of 644, so its copy may have any group.
          if (sourceMode !== '644') t.equal(await whoOpens(file), expected[i] === '640' ? withReader : onlyService, what)
          else if (expected[i] === '644') t.equal(await whoOpens(file), everybody, what)
          await as(service, umask, () => fs.mkdirSync(join(dirname(file), 'the service can write here')))
          t.deepEqual(fs.readdirSync(home).filter((name) => name.startsWith('.')), [], 'no file is left over')
        }
      }
    }
  })
}

/** Ways in which the service's folder lets `reader` read all that is created in it. */
const sharings = {
  'its setgid bit': { skip: noRoot, share: () => folderOf(service.uid, 61_011, 0o2750) },
  'an access list': { skip: noLists, share: () => withList(folderOf(service.uid, staff, 0o700), `u:${users.reader.uid}:rX`) }
}

function withList(path: string, entries: string): string {
  for (const flag of ['-m', '-dm']) spawnSync('setfacl', [flag, entries, path])
  return path
}

for (const [how, { skip, share }] of Object.entries(sharings)) {
  test(`a copy is open to a backup user when its folder shares files by ${how}`, { ...slow, skip }, async (t) => {
    for (const command of ['export', 'import', 'backup', 'renewal'] as const) {
      for (const user of ['root', 'service'] as const) {
        // A backup gets no right that its source lacks.
        const from = sourceWith(command === 'backup' ? 0o640 : 0o600)
        fs.chownSync(join(from, 'journal'), service.uid, staff)
        const to = join(share(), 'new')
        t.equal(
          await whoOpens(await as(users[user], 0o027, () => commands[command](from, to))),
          withReader,
          `${command} by ${user}`
        )
      }
    }
  })
}

test('an access list holds when the service rewrites a journal that root has created', { ...slow, skip: noLists }, async (t) => {
  for (const umask of umasks) {
    const path = withList(folderOf(0, 0, 0o700), `u:${service.uid}:rwX,u:${users.reader.uid}:rX`)
    await as(users.root, umask, () => host(path, 1))
    for (const command of ['image', 'compaction', 'compaction'] as const) {
      t.equal(await whoOpens(await as(service, umask, () => commands[command](path))), withReader, command)
    }
    fs.chmodSync(join(path, 'journal'), 0o600)
    t.equal(await whoOpens(await as(service, umask, () => commands.compaction(path))), onlyService, 'so does a later chmod')
  }
})

test("root gives a renewed journal to the service when the old one is root's or a colleague's copy", asRoot, async (t) => {
  const home = (): string => folderOf(service.uid, staff, 0o755)
  for (const { uid } of [users.root, users.colleague]) {
    for (const to of [home(), join(home(), 'new'), join(home(), 'new', 'below')]) {
      t.equal(await whoOpens(await commands.renewal(sourceWith(0o600, uid), to)), onlyService)
      t.equal(fs.statSync(to).uid, service.uid)
    }
  }
})

test("root leaves a renewed journal with the service when both journals are in a colleague's folder", asRoot, async (t) => {
  const home = folderOf(users.colleague.uid, staff, 0o755)
  fs.renameSync(sourceWith(0o600), join(home, 'old'))
  t.equal(await whoOpens(await commands.renewal(join(home, 'old'), join(home, 'new'))), onlyService)
})

test("a backup user who may only read the service's folder makes copies that stay within its group", asRoot, async (t) => {
  const backup: User = { uid: users.reader.uid, groups: [staff, readers] }
  for (const command of ['export', 'backup'] as const) {
    const [from, home] = [sourceWith(0o640), folderOf(backup.uid, staff, 0o755)]
    const { uid, gid, mode } = fs.statSync(await as(backup, 0o022, () => commands[command](from, join(home, 'new'))))
    t.deepEqual([uid, gid, mode & 0o777], [backup.uid, readers, 0o640], command)
  }
})
