/**
 * Holds that an orderly exit during an image does not count as a crash.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createStore } from '../../../../index.js'
import { scratchFolder } from '../../../support/scratch.js'
import { slow } from '../../../support/slow.js'
import { Machine, partName } from './machine.js'

test('the journals share one listener for the exit, and only while they write images', async (t) => {
  const before = process.listenerCount('exit')
  const machines = [new Machine(), new Machine()]
  const added: number[] = []
  for (const machine of machines) {
    createStore({ host: 'alpha', ...machine.open() }).counter('n').increment()
    machine.duringImage(() => added.push(process.listenerCount('exit') - before))
  }
  await Promise.all(machines.map((machine) => machine.writeImage()))
  t.deepEqual([added, process.listenerCount('exit') - before], [[1, 1], 0])
})

test('process.exit() leaves no unfinished image, and no warning, when twelve journals write one', slow, (t) => {
  const root = scratchFolder()
  const script = `import { existsSync } from 'node:fs'
    import { createStore } from './index.ts'
    import { openJournal } from './addons/entries/journal.ts'
    globalThis.PULL_GOSSIP_SOURCES = 'these sources'
    const folders = Array.from({ length: 12 }, (_, i) => process.argv[1] + '/' + i)
    const stores = []
    for (const folder of folders) {
      const store = createStore({ host: 'alpha', journal: await openJournal(folder) })
      for (let i = 0; i < 500; i += 1) store.counter('n' + i).increment()
      await store.settled({ disk: true })
      stores.push(store)
    }
    for (const store of stores) void store.close()
    setImmediate(function look() {
      if (folders.some((folder) => existsSync(folder + '/${partName}'))) process.exit(7)
      setImmediate(look).unref()
    })`
  const args = ['--import', 'tsx', '--input-type=module', '--eval', script, root]
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  const unfinished = readdirSync(root).filter((name) => readdirSync(join(root, name)).includes(partName))
  t.deepEqual([status, stderr, unfinished], [7, '', []])
  t.end()
})
