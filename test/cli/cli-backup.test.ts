/**
 * Tests `journal backup` on the folders of running hosts.
 */
import { mkdirSync, readdirSync, readFileSync, statSync, watch, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { Host } from '../addons/rooms/storage/hosts.js'
import { hosted, run, says } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'

test('copies a running store without its lock, and replaces no folder', async (t) => {
  const [data, copy] = [scratchFolder(), join(scratchFolder(), 'backups', 'monday')]
  t.match((await run(['journal', 'backup', data, '--to', copy])).err, /there is no journal/)
  const host = await hosted(t, 'alpha', '--journal', data)
  await says(t, ['counter', 'incr', 'calls', '5', '--host', 'alpha'])
  await says(t, ['journal', 'backup', data, '--to', copy])
  t.deepEqual([readdirSync(join(copy, '..')), readdirSync(copy)], [['monday'], ['journal']])
  t.equal(statSync(copy).mode, statSync(data).mode, 'the copy is as private as the original')
  t.match((await run(['journal', 'backup', data, '--to', copy])).err, /exists already/)
  t.match((await run(['journal', 'backup', data, '--to', join(data, 'in')])).err, /is inside/)
  t.match((await run(['journal', 'backup', data, '--to', join(copy, 'journal', 'x')])).err, /cannot back up/)
  host.signal('SIGTERM')
  await host.end
  await hosted(t, 'alpha', '--journal', copy, '--restored')
  t.equal(await says(t, ['counter', 'get', 'calls', '--host', 'alpha']), '5')
})

test('copies each room exactly once when rooms are renamed and written meanwhile', async (t) => {
  const [data, place] = [scratchFolder(), scratchFolder()]
  const ann = await Host.start('ann', data)
  const amounts = Array.from({ length: 60 }, (_, i) => 10 + i)
  await Promise.all(amounts.map((amount) => ann.add(`old${amount}`, amount).then(() => ann.putAway(`old${amount}`))))
  writeFileSync(join(data, 'admissions.log'), 'of a pub', { mode: 0o600 })
  mkdirSync(join(data, 'groups'))
  writeFileSync(join(data, 'groups', 'journal'), 'secrets')
  const watcher = watch(place)
  t.teardown(() => watcher.close())
  const backup = says(t, ['journal', 'backup', data, '--to', join(place, 'copy')])
  await new Promise((resolve) => watcher.once('change', resolve))
  for (const amount of amounts.slice(30).reverse()) {
    await Promise.all([ann.rooms.rename(`old${amount}`, `new${amount}`), ann.add('busy', 1)])
  }
  await backup
  await ann.close()
  const admissions = join(place, 'copy', 'admissions.log')
  t.deepEqual([readFileSync(admissions, 'utf8'), statSync(admissions).mode & 0o777], ['of a pub', 0o600])
  const groups = join(place, 'copy', 'groups')
  t.deepEqual([readFileSync(join(groups, 'journal'), 'utf8'), statSync(groups).mode & 0o777], ['secrets', 0o700])
  const restored = await Host.start('ann', join(place, 'copy'), { restored: true })
  const found = Object.entries(await restored.values()).flatMap(([name, value]) => name === 'busy' ? [] : [value])
  t.deepEqual([found.sort((a, b) => a - b), restored.errors], [amounts, []])
  await restored.close()
})
