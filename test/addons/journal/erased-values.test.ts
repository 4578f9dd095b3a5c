/**
 * Tests that deleted and overwritten values are in no export, and leave real files at `compact`.
 */
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { createStore, limits, type Store } from '../../../index.js'
import { expiringRegister } from '../../../addons/entries/kinds.js'
import { openJournal, type Journal } from '../../../addons/entries/journal.js'
import { openLevel } from '../../../addons/entries/level.js'
import { until } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { scratchFolder } from '../../support/scratch.js'

const root = scratchFolder()

type Opened = { journal: Journal; close?: () => Promise<void> }

async function inLevel(folder: string, isSublevel: boolean): Promise<Opened> {
  const db = new ClassicLevel(folder, { compression: false })
  return { journal: await openLevel(isSublevel ? db.sublevel('a').sublevel('b') : db), close: () => db.close() }
}

const places: Record<string, (folder: string) => Promise<Opened>> = {
  'a file': async (folder) => ({ journal: await openJournal(folder) }),
  'classic-level': (folder) => inLevel(folder, false),
  'a sublevel of classic-level': (folder) => inLevel(folder, true)
}

async function exportOf(store: Store): Promise<string> {
  let text = ''
  const write = (piece: string, done: () => void): void => {
    text += piece
    done()
  }
  await store.exportTo({ write, end: (done) => done() })
  return text
}

const valuesIn = (text: string): string[] => [...new Set(text.match(/value-\w+-\d/g))].sort()

function valuesOnDisk(folder: string): string[] {
  try {
    return valuesIn(readdirSync(folder).map((name) => readFileSync(join(folder, name), 'latin1')).join())
  } catch (error) {
    // A compaction has removed a file meanwhile.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return valuesOnDisk(folder)
    throw error
  }
}

function writeAll(store: Store, run: number): void {
  for (const name of ['overwritten', 'cleared', 'deleted']) store.register(name).write(`value-${name}-${run}`)
  store.use(expiringRegister, 'expiring').write(`value-expiring-${run}`, { ttlMs: 3_600_000 })
}

for (const [where, open] of Object.entries(places)) {
  for (const runs of [1, 3]) {
    test(`keeps only current values in exports and in ${where} after ${runs} starts without a peer`, async (t) => {
      const folder = mkdtempSync(join(root, 'host-'))
      const current = [`value-expiring-${runs}`, `value-overwritten-${runs}`]
      for (let run = 1; run <= runs; run += 1) {
        const { journal, close } = await open(folder)
        const store = createStore({ host: 'a', journal, kinds: [expiringRegister] })
        writeAll(store, 0)
        await exportOf(store)
        writeAll(store, run)
        await store.settled({ disk: true })
        if (run === runs) {
          store.register('cleared').clear()
          store.delete({ kind: 'register', name: 'deleted' })
          t.deepEqual(valuesIn(await exportOf(store)), current, 'the export')
          await store.compact()
        }
        await store.close()
        await close?.()
      }
      t.deepEqual(valuesOnDisk(folder), current)
    })
  }
}

for (const [where, open] of Object.entries(places)) {
  test(`removes a deleted value from ${where} at a start when it has become due while the host was stopped`, slow, async (t) => {
    const folder = mkdtempSync(join(root, 'host-'))
    const runs = [
      (store: Store) => ['kept', 'deleted'].map((name) => store.register(name).write(`value-${name}-1`)),
      (store: Store) => store.delete({ kind: 'register', name: 'deleted' }),
      (store: Store) => store.counter('calls').increment(),
      () => until('the value is gone', () => !valuesOnDisk(folder).includes('value-deleted-1'))
    ]
    for (const work of runs) {
      const { journal, close } = await open(folder)
      const laterMs = work === runs.at(-1) ? limits.scrubMs : 0
      const store = createStore({ host: 'a', journal, now: () => Date.now() + laterMs })
      await work(store)
      await store.close()
      await close?.()
    }
    t.deepEqual(valuesOnDisk(folder), ['value-kept-1'])
  })
}

test('removes what interrupted rewrites have left in a database', async (t) => {
  const db = new MemoryLevel()
  await db.put('journal', JSON.stringify({ version: 1, generation: '00000005', clean: true }))
  await db.put('other', 'value-other-0')
  for (const generation of [4, 6]) await db.put(`journal!0000000${generation}!c`, `value-left-${generation}`)
  const store = createStore({ host: 'a', journal: await openLevel(db) })
  store.register('r').write('value-kept-0')
  await store.compact()
  await store.close()
  t.deepEqual(valuesIn((await db.values().all()).join()), ['value-kept-0', 'value-other-0'])
})
