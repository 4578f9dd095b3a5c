/**
 * Shares budgets, windows and distinct counts with the released version.
 */
import { Writable } from 'node:stream'
import test from 'tape'
import { createStore, link, type Store } from '../../index.js'
import { openJournal } from '../../addons/entries/journal.js'
import { budget, distinct, slidingWindow } from '../../addons/entries/kinds.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { load } from './stored/sample.js'

forEachRelease('the newer kinds beside hosts', (project, version) => {
  const today = { createStore, openJournal, budget, distinct, slidingWindow }
  type Api = typeof today
  const kindsOf = (api: Api): [Api['budget'], Api['distinct'], Api['slidingWindow']] => [
    api.budget,
    api.distinct,
    api.slidingWindow
  ]
  const valuesOf = (api: Api, store: Store): number[] => [
    store.use(api.budget, 'quota').left,
    store.use(api.slidingWindow, 'calls').value,
    store.use(api.distinct, 'callers').value
  ]

  const apiOf = async (name: string): Promise<Api> => name === version ? load(project, '.', './journal', './kinds') : today

  for (const [source, target] of [[version, "today's version"], ["today's version", version]] as const) {
    test(`${target} spends a budget that ${source} granted, and both count together`, async (t) => {
      const [from, to] = [await apiOf(source), await apiOf(target)]
      const clock = new Clock()
      const alpha = from.createStore({ host: 'alpha', time: clock, now: clock.date, kinds: kindsOf(from) })
      const beta = to.createStore({ host: 'beta', time: clock, now: clock.date, kinds: kindsOf(to) })
      const errors: unknown[] = []
      link(alpha, beta)
      alpha.use(from.budget, 'quota').grant(100)
      for (const [api, store] of [[from, alpha], [to, beta]] as const) {
        for (const event of ['error', 'refused', 'impostor'] as const)
          store.on(event, (what: unknown) => errors.push([store.host, event, what]))
        store.use(api.slidingWindow, 'calls').add(2)
        for (const caller of ['ann', store.host]) store.use(api.distinct, 'callers').add(caller)
      }
      clock.run(1_000)
      t.equal(beta.use(to.budget, 'quota').spend(70), false)
      clock.run(2_000)
      t.equal(beta.use(to.budget, 'quota').spend(70), true, 'the rights arrived')
      clock.run(30_000)
      t.deepEqual([valuesOf(from, alpha), valuesOf(to, beta)], [[30, 4, 3], [30, 4, 3]])
      const newer = from === today ? alpha : beta
      newer.use(slidingWindow, 'calls').subtract(2)
      clock.run(1_000)
      t.deepEqual([valuesOf(from, alpha), valuesOf(to, beta)], [[30, 2, 3], [30, 2, 3]], 'also after a subtraction')
      t.deepEqual([alpha.coherent, beta.coherent, errors], [true, true, []])
    })

    test(`${target} reads the newer kinds in a journal and in an export of ${source}`, async (t) => {
      const [from, to] = [await apiOf(source), await apiOf(target)]
      const folder = scratchFolder()
      const before = from.createStore({ host: 'alpha', journal: await from.openJournal(folder), kinds: kindsOf(from) })
      before.use(from.budget, 'quota').grant(10)
      before.use(from.budget, 'quota').spend(4)
      before.use(from.slidingWindow, 'calls').add(3)
      before.use(from.distinct, 'callers').add('ann')
      let lines = ''
      await before.exportTo(new Writable({
        write: (chunk, _, done) => {
          lines += String(chunk)
          done()
        }
      }))
      await before.close()

      const after = to.createStore({ host: 'alpha', journal: await to.openJournal(folder), kinds: kindsOf(to) })
      const imported = to.createStore({ host: 'beta', kinds: kindsOf(to) })
      t.deepEqual((await imported.importFrom([lines])).refused, {})
      t.deepEqual([valuesOf(to, after), valuesOf(to, imported)], [[6, 3, 1], [6, 3, 1]])
      t.equal(after.use(to.budget, 'quota').spend(6), true, 'the host still has its rights')
      await Promise.all([after.close(), imported.close()])
    })
  }
})
