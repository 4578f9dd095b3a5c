/**
 * What `renew` refuses, and that it leaves the given journals and its target as they were.
 */
import { appendFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createStore, type StoreOptions } from '../../../../index.js'
import { check, openJournal, renew, type RenewOptions } from '../../../../addons/entries/journal.js'
import { createKeys, signed } from '../../../../addons/entries/signed.js'
import { smallDisk } from '../../../support/small-disk.js'
import { close, filesOf, placeOf, withHost } from './folders.js'
import { namesIn } from '../journal-files.js'

function counted(folder: string, options: Partial<StoreOptions> = {}): Promise<unknown> {
  return withHost(folder, options, (store) => store.counter('calls').increment(5))
}

/** Asserts the error, and that no folder was changed or created. */
async function refuses(t: Test, options: RenewOptions, message: RegExp): Promise<void> {
  const state = (): unknown => [options.from, options.to].flat().map((folder) => existsSync(folder) && filesOf(folder))
  const before = state()
  t.match(await renew(options).then(() => 'renewed', (error: Error) => error.message), message)
  t.deepEqual(state(), before, 'all folders are as before')
}

test('changes no given folder when it renews, even if a journal is torn and has leftovers', async (t) => {
  const at = placeOf()
  await counted(at('alpha'))
  await counted(at('beta'), { host: 'beta' })
  appendFileSync(join(at('beta'), 'journal'), 'torn')
  writeFileSync(join(at('beta'), 'journal.new'), 'half a compaction')
  const from = [at('alpha'), at('beta')]
  const before = from.map(filesOf)
  const { generation, ...renewed } = await renew({ from, to: at('deep/new'), host: 'gamma' })
  t.deepEqual(renewed, { host: 'gamma', cells: 1, cellsBefore: 2, copied: 0, otherHosts: [] })
  t.deepEqual([from.map(filesOf), namesIn(at('deep/new'))], [before, ['journal', 'journal.synced']])
  const found = await check(at('deep/new'))
  t.deepEqual([found.state, found.closed, found.host, found.generation], ['whole', true, 'gamma', generation])
})

test('refuses when a host is running, or starts during the renewal', async (t) => {
  const at = placeOf()
  await counted(at('alpha'))
  const options = { from: [at('alpha')], to: at('new') }
  const journal = await openJournal(at('alpha'))
  await refuses(t, options, /^ERR_LOCKED.*Stop all hosts/)
  await close(journal)
  const onProgress = ({ step }: { step: string }): void => {
    if (step === 'write') appendFileSync(join(at('alpha'), 'journal'), 'a write')
  }
  t.match(await renew({ ...options, onProgress }).then(String, String), /ERR_LOCKED.*during the renewal/)
  t.notOk(existsSync(at('new')))
})

test('refuses a journal when it is missing, damaged, cut or signed', async (t) => {
  const at = placeOf()
  for (const name of ['alpha', 'damaged']) await counted(at(name))
  const bytes = readFileSync(join(at('damaged'), 'journal'))
  bytes[bytes.indexOf('calls')] = 0
  writeFileSync(join(at('damaged'), 'journal'), bytes)
  await withHost(at('cut'), {}, (store) => store.register('text').write('x'.repeat(10_000)))
  truncateSync(join(at('cut'), 'journal'), 2_000)
  const identity = await signed({ keys: await createKeys(), follow: 'all' })
  const store = createStore({ signed: identity, net: 'shop', journal: await openJournal(at('signed')) })
  store.counter('calls').increment()
  await store.close()
  mkdirSync(at('empty'))
  for (const [name, message] of Object.entries({
    missing: 'does not exist',
    empty: 'no journal',
    damaged: 'is damaged',
    cut: 'is damaged',
    signed: 'is signed'
  })) {
    await refuses(t, { from: [at('alpha'), at(name)], to: at('new') }, new RegExp(`^ERR_JOURNAL.*${message}`))
  }
  t.match(await renew({ from: join(at('alpha'), 'journal'), to: at('new') }).then(String, String), /ERR_JOURNAL.*folder/)
})

test('refuses journals when their generations differ', async (t) => {
  const at = placeOf()
  await counted(at('old'))
  for (const to of ['one', 'two']) await renew({ from: at('old'), to: at(to) })
  for (const other of ['old', 'two'])
    await refuses(t, { from: [at('one'), at(other)], to: at('new') }, /^ERR_JOURNAL.*generation/)
})

test('refuses journals when their nets differ', async (t) => {
  const at = placeOf()
  for (const net of ['shop', 'staging', undefined]) await counted(at(String(net)), { net })
  for (const other of ['staging', 'undefined'])
    await refuses(t, { from: [at('shop'), at(other)], to: at('new') }, /^ERR_JOURNAL.*net "shop"/)
})

test('refuses a target when it is not empty, or lies in a given folder', async (t) => {
  const at = placeOf()
  await counted(at('old'))
  await renew({ from: at('old'), to: at('done') })
  mkdirSync(at('home'))
  writeFileSync(join(at('home'), 'notes.txt'), 'mine')
  // On Windows, only a junction needs no privilege.
  symlinkSync(at('old'), at('link'), 'junction')
  for (const to of ['done', 'home']) await refuses(t, { from: at('old'), to: at(to) }, /^ERR_JOURNAL.*not empty/)
  for (const to of ['old', 'old/new', 'link/deep/new']) await refuses(t, { from: at('old'), to: at(to) }, /^ERR_JOURNAL.*beside/)
  symlinkSync(at('old/new'), at('dangling'), 'junction')
  for (const to of ['dangling', 'home/notes.txt'])
    t.match(await renew({ from: at('old'), to: at(to) }).then(String, String), /ERR_JOURNAL.*is a file, or a link/)
  mkdirSync(at('volume/lost+found'), { recursive: true })
  t.equal((await renew({ from: at('old'), to: at('volume') })).cells, 1, 'a new volume counts as empty')
})

test('lets one renewal write when two have the same target', async (t) => {
  const at = placeOf()
  await counted(at('old'))
  const runs = await Promise.allSettled([1, 2].map(() => renew({ from: at('old'), to: at('new') })))
  t.deepEqual(runs.flatMap((run) => (run.status === 'fulfilled' ? run.value.generation : [])), [
    (await check(at('new'))).generation
  ])
})

test('leaves no journal when the disk is full', async (t) => {
  const [at, disk] = [placeOf(), smallDisk(t, '64k')]
  if (disk === null) return
  await withHost(at('old'), {}, (store) => {
    for (let i = 0; i < 20; i += 1) store.register(`n${i}`).write('v'.repeat(10_000))
  })
  await refuses(t, { from: at('old'), to: join(disk, 'new') }, /^ERR_DISK.*ENOSPC.*nothing was renewed/)
})

test('rejects with ERR_OPTION when an option is wrong', async (t) => {
  const at = placeOf()
  await counted(at('old'))
  const wrong = [
    { from: [] },
    { from: [''] },
    { from: undefined },
    { to: undefined },
    { host: 'a~b' },
    { generation: 'mine' },
    { limits: { cells: 1 } }
  ]
  for (const more of wrong) {
    const options = { from: at('old'), to: at('new'), ...more } as RenewOptions
    t.match(await renew(options).then(String, String), /ERR_OPTION/, JSON.stringify(more))
  }
  t.notOk(existsSync(at('new')))
})
