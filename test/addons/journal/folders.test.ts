/**
 * Tests how a journal's folder is found, waited for, and read without a lock.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { ReadOnlySnapshot } from '../../../addons/journal/file/read-only-snapshot.js'
import { openJournal } from '../../../addons/entries/journal.js'
import { thrown } from '../../support/thrown.js'
import { folder } from './journal-files.js'
import { all, close, held, rejected, write } from './places.js'

test('opens ~/ in the home folder, unless an earlier version has made a folder named ~', async (t) => {
  const [home, here, before] = [folder(), folder(), process.cwd()]
  const variable = process.platform === 'win32' ? 'USERPROFILE' : 'HOME'
  const realHome = process.env[variable]
  t.teardown(() => {
    process.chdir(before)
    if (realHome === undefined) Reflect.deleteProperty(process.env, variable)
    else process.env[variable] = realHome
  })
  process.env[variable] = home
  process.chdir(here)
  await close(await openJournal('~/new'))
  t.deepEqual([readdirSync(home), readdirSync(here)], [['new'], []])

  mkdirSync(join(here, '~', 'old'), { recursive: true })
  const warned = new Promise<Error>((resolve) => process.once('warning', resolve))
  for (const path of ['~/old', '~/new']) await close(await openJournal(path))
  t.deepEqual([readdirSync(home), readdirSync(join(here, '~'))], [['new'], ['old']])
  t.match((await warned).message, /old, not in the home folder/)
})

test('opens when another process frees the lock within waitMs, and refuses at once with waitMs 0', async (t) => {
  const path = folder()
  writeFileSync(join(path, 'lock'), `${process.ppid} - token\n`)
  t.equal(await rejected(openJournal(path, { waitMs: 0 })), 'ERR_LOCKED')
  t.equal(await rejected(openJournal(path, { waitMs: -1 })), 'ERR_OPTION')
  const opening = openJournal(path)
  rmSync(join(path, 'lock'))
  const journal = await opening
  t.ok(existsSync(join(path, 'lock')))
  await close(journal)
})

test('a snapshot reads only a closed journal, reports damage, and changes no file', async (t) => {
  const path = folder()
  const file = join(path, 'journal')
  const journal = await openJournal(path)
  all(journal)
  await write(journal, [['a', '1'], ['b', 'two']])
  await write(journal, [['a', null]])
  t.equal(thrown(() => new ReadOnlySnapshot(path)), 'ERR_LOCKED')
  await close(journal)

  const [bytes, names] = [readFileSync(file), readdirSync(path)]
  const whole = new ReadOnlySnapshot(path)
  t.deepEqual([held(whole), whole.damaged], [{ b: 'two' }, false])
  await write(whole, [['c', '3']])
  await close(whole)
  t.deepEqual([readFileSync(file), readdirSync(path)], [bytes, names])

  writeFileSync(file, bytes.toString('latin1').replace('two', 'TWO'), 'latin1')
  const changed = new ReadOnlySnapshot(path)
  all(changed)
  t.ok(changed.damaged)
  await close(changed)
})
