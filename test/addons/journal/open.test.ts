/**
 * Tests what `openJournal` refuses, and what `check` reports.
 */
import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mock } from 'node:test'
import test from 'tape'
import { createStore } from '../../../index.js'
import { check, openJournal } from '../../../addons/entries/journal.js'
import type { DiskReader } from '../../../addons/journal/file/disk.js'
import { Records } from '../../../addons/journal/file/records.js'
import { close, Place, rejected } from './places.js'
import { slow } from '../../support/slow.js'
import { folder } from './journal-files.js'

test('refuses a folder while its owner runs, and takes over the lock when the owner is dead', slow, async (t) => {
  const path = folder()
  const journal = await openJournal(path)
  t.match(
    await openJournal(path).then(String, String),
    /ERR_LOCKED.* is open in this process.* hot reload .* pass the same journal to the next store, or close the journal first/,
    'within a process'
  )
  const other = `import { openJournal } from './addons/entries/journal.ts'
    openJournal(${
      JSON.stringify(path)
    }, { waitMs: 0 }).then(() => { console.log('open'); setInterval(() => {}, 1000) }, (error) => { console.log(error.code) })`
  const script = ['--import', 'tsx', '--input-type=module', '-e', other]
  t.equal(spawnSync(process.execPath, script, { encoding: 'utf8' }).stdout, 'ERR_LOCKED\n', 'of another process')
  await close(journal)
  t.deepEqual(readdirSync(path).filter((name) => name.startsWith('lock')), [])
  const child = spawn(process.execPath, script, { stdio: ['ignore', 'pipe', 'inherit'] })
  await new Promise((resolve) => child.stdout.once('data', resolve))
  t.equal(await rejected(openJournal(path, { waitMs: 0 })), 'ERR_LOCKED', 'of a living child')
  child.kill('SIGKILL')
  await new Promise((resolve) => child.once('exit', resolve))
  const again = await openJournal(path)
  t.pass('of a killed child')
  await close(again)
  for (const text of ['', 'nonsense', '0 - x\n', `${process.pid} 1 x\n`]) {
    writeFileSync(join(path, 'lock'), text)
    const taken = await rejected(openJournal(path).then(close))
    t.equal(
      taken,
      text.startsWith(String(process.pid)) && !existsSync('/proc/self/stat') ? 'ERR_LOCKED' : null,
      JSON.stringify(text)
    )
    rmSync(join(path, 'lock'), { force: true })
  }
})

test('check reports the state of a journal and changes nothing, also while the journal is in use', async (t) => {
  const path = folder()
  const { kinds, ...nothing } = await check(path)
  t.deepEqual(
    [nothing, kinds.size],
    [{
      state: 'none',
      bytes: 0,
      wholeBytes: 0,
      records: 0,
      entries: 0,
      host: null,
      life: null,
      generation: null,
      durable: null,
      closed: false,
      pid: null,
      aside: false
    }, 0]
  )
  t.deepEqual(readdirSync(path), [])
  const store = createStore({ host: 'alpha', journal: await openJournal(path) })
  for (let i = 0; i < 10; i += 1) store.counter(`n${i % 3}`).increment()
  store.register('r').write(1)
  await store.settled({ disk: true })
  store.counter('n1').increment()
  await store.settled({ disk: true })
  const used = await check(path)
  t.deepEqual(
    [used.state, used.host, used.pid, used.closed, used.bytes === used.wholeBytes],
    ['whole', 'alpha', process.pid, false, true]
  )
  t.deepEqual([[...used.kinds], used.records > used.entries], [[['counter', 3], ['register', 1]], true])
  await store.close()
  const closed = await check(path)
  t.deepEqual([closed.pid, closed.closed, closed.durable, closed.life], [null, true, 'batch', used.life])
  const bytes = readFileSync(join(path, 'journal'))
  writeFileSync(join(path, 'journal'), bytes.subarray(0, -3))
  t.deepEqual(await check(path).then(({ state, wholeBytes }) => [state, wholeBytes < bytes.length - 3]), ['torn', true])
  bytes.writeUInt8(bytes.readUInt8(200) ^ 1, 200)
  writeFileSync(join(path, 'journal'), bytes)
  t.deepEqual(await check(path).then(({ state, wholeBytes }) => [state, wholeBytes < 200]), ['damaged', true])
  t.deepEqual(new Uint8Array(readFileSync(join(path, 'journal'))), new Uint8Array(bytes), 'the file is unchanged')
  writeFileSync(join(path, 'journal'), new Records().add('h', JSON.stringify({ version: 9, file: 'x' })).take())
  t.deepEqual(
    [await rejected(check(path)), await rejected(check('')), await rejected(check(join(path, 'journal')))],
    ['ERR_JOURNAL', 'ERR_OPTION', 'ERR_DISK']
  )
})

test('rejects with a code and changes nothing when options, folder or format are wrong', async (t) => {
  const path = folder()
  t.equal(await rejected(openJournal('')), 'ERR_OPTION')
  t.equal(await rejected(openJournal(path, { durable: 'often' as 'sync' })), 'ERR_OPTION')
  t.equal(await rejected(openJournal(path, { sync: true } as object)), 'ERR_OPTION')
  writeFileSync(join(path, 'file'), '')
  t.equal(await rejected(openJournal(join(path, 'file', 'below'))), 'ERR_DISK')
  const newer = new Records().add('h', JSON.stringify({ version: 9, file: 'x' })).take()
  writeFileSync(join(path, 'journal'), newer)
  t.equal(await rejected(openJournal(path)), 'ERR_JOURNAL')
  t.deepEqual(new Uint8Array(readFileSync(join(path, 'journal'))), newer)
  t.deepEqual(readdirSync(path).sort(), ['file', 'journal'], 'no lock is left')
  t.end()
})

test('keeps no file open when the journal can be read but not written', async (t) => {
  const place = await new Place().filled([['a', '1']])
  const reader = { ...place.disk.reader('journal') as DiskReader, close: mock.fn() }
  place.disk.reader = () => reader
  place.disk.faults.readOnly = true
  t.throws(() => place.open(), /EROFS/)
  t.equal(reader.close.mock.callCount(), 1)
})

test('starts again when a register holds millions of strings and escapes', slow, async (t) => {
  const [path, limits] = [folder(), { bodyBytesMax: 40e6, frameBytesMax: 80e6 }]
  const value = { list: new Array<string>(3e6).fill('['), text: `${'"'.repeat(9e6)}]\\` }
  const first = createStore({ host: 'a', limits, journal: await openJournal(path, { image: false }) })
  first.register('large').write(value)
  await first.close()
  const second = createStore({ host: 'a', limits, journal: await openJournal(path, { image: false }) })
  t.ok(JSON.stringify(second.register('large').value) === JSON.stringify(value))
  await second.close()
})
