/**
 * Shares budgets, windows, distinct counts, expiring values and resets with the released version.
 */
import { Writable } from 'node:stream'
import test from 'tape'
import { createStore, link, type Numbers, type Store } from '../../index.js'
import { openJournal } from '../../addons/entries/journal.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../addons/entries/kinds.js'
import { Clock } from '../support/clock.js'
import { forEachRelease, type Project } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { load } from './stored/sample.js'

type Main = typeof import('../../index.js')
type Kinds = typeof import('../../addons/entries/kinds.js')

function playKnown(project: Project, version: string): void {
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
}

function playExpiring(project: Project, version: string): void {
  test(`today's hosts reuse expiring names when a host of ${version} is between them`, async (t) => {
    const old = await project.load<Main>('.')
    const clock = new Clock()
    const options = { time: clock, now: clock.date, kinds: [expiringCounter, expiringRegister] }
    const [alpha, beta] = [createStore({ host: 'alpha', ...options }), createStore({ host: 'beta', ...options })]
    const between = old.createStore({ host: 'between', time: clock, now: clock.date })
    link(alpha, between)
    link(between, beta)
    // The host in between keeps a name for 31 minutes, and blocks it for one more.
    for (const [i, minutes] of [0, 1.5, 20, 31.5, 33, 0].entries()) {
      const [writer, reader] = i % 2 === 0 ? [alpha, beta] : [beta, alpha]
      writer.use(expiringCounter, 'x').increment(2, { ttlMs: 1_000 })
      writer.use(expiringRegister, 'x').write(i, { ttlMs: 1_000 })
      writer.counter('total').increment(5)
      clock.run(500)
      t.deepEqual([reader.use(expiringCounter, 'x').value, reader.use(expiringRegister, 'x').value], [2, i])
      reader.counter('total').reset()
      clock.run(500 + minutes * 60_000)
    }
    t.deepEqual([alpha, beta, between].map((store) => [store.coherent, store.counter('total').value]), Array(3).fill([true, 0]))
  })
}

function playResets(project: Project, version: string): void {
  test(`a host of ${version} applies and forwards concurrent resets, and no host reports a difference`, async (t) => {
    const old = await project.load<Main>('.')
    const clock = new Clock()
    const options = { time: clock, now: clock.date }
    const authorize = () => ({ server: false, delete: false })
    const [alpha, beta] = [createStore({ host: 'alpha', ...options }), createStore({ host: 'beta', ...options, authorize })]
    const between = old.createStore({ host: 'between', ...options })
    const [stores, faults] = [[alpha, between, beta], [] as string[]]
    for (const store of stores) for (const event of ['refused', 'differs'] as const) store.on(event, () => faults.push(event))
    const cuts = [link(alpha, between), link(between, beta)]
    between.counter('unread').increment(5)
    clock.run(500)
    for (const store of [alpha, beta]) store.counter('unread').reset()
    clock.run(60 * 60_000)
    t.deepEqual(stores.map((store) => [store.counter('unread').value, store.counter('unread').exists]), Array(3).fill([0, true]))
    t.deepEqual(faults, [])
    for (const cut of cuts) cut()
  })
}

function playSeconds(project: Project, version: string): void {
  test(`today's hosts share windows of 1, 5 and 10 seconds when a host of ${version} is between them`, async (t) => {
    const old = await project.load<Main>('.')
    const { slidingWindow: oldWindow } = await project.load<Kinds>('./kinds')
    const clock = new Clock()
    const options = { time: clock, now: clock.date }
    const [alpha, beta] = ['alpha', 'beta'].map((host) => createStore({ host, ...options, kinds: [slidingWindow] })) as [
      Store,
      Store
    ]
    const between = old.createStore({ host: 'between', ...options, kinds: [oldWindow] })
    const errors: unknown[] = []
    for (const store of [alpha, beta, between])
      for (const event of ['error', 'refused'] as const)
        store.on(event, (what: unknown) => errors.push([store.host, event, what]))
    link(alpha, between)
    link(between, beta)
    // The cells of the first three spans have the same parts as those of the next three.
    const spans = [1_000, 5_000, 10_000, 1_200, 5_400, 10_200, 3_000, 6_000]
    const read = (store: Store, kind: typeof slidingWindow): number[] => (
      spans.map((spanMs) => store.use(kind, 'calls', { spanMs }).value)
    )
    for (let round = 0; round < 3; round += 1) {
      for (const spanMs of spans) alpha.use(slidingWindow, 'calls', { spanMs }).add(spanMs)
      clock.run(500)
      t.deepEqual([read(beta, slidingWindow), read(between, oldWindow)], [spans, spans])
      clock.run(11_000)
    }
    clock.run(60 * 60_000)
    t.deepEqual([errors, between.coherent, between.names()], [[], true, []])
  })
}

const halves: Numbers<number> = {
  name: 'halves',
  zero: 0,
  add: (a, b) => a + b,
  subtract: (a, b) => a - b,
  compare: (a, b) => a - b,
  encode: (n) => n,
  decode: (json) => (typeof json === 'number' ? json : undefined)
}

function playNumbers(project: Project, version: string): void {
  test(`stays coherent beside ${version} when several hosts reset a counter of their own number type`, async (t) => {
    const old = await project.load<Main>('.')
    const clock = new Clock()
    const options = { time: clock, now: clock.date, numbers: [halves] }
    const alpha = createStore({ host: 'alpha', ...options, expect: ['beta'] })
    const [beta, writer] = ['beta', 'writer'].map((host) => old.createStore({ host, ...options })) as [Store, Store]
    link(alpha, beta)
    link(beta, writer)
    for (const store of [alpha, beta]) {
      writer.counter('days', halves).increment(1.5)
      clock.run(1_000)
      store.counter('days', halves).reset()
      clock.run(1_000)
    }
    clock.run(120_000)
    t.deepEqual([alpha.doubts(), beta.doubts()], [[], []])
  })

  test(`proves no register that a host of ${version} lacks when both know a further kind`, async (t) => {
    const old = await project.load<Main>('.')
    const clock = new Clock()
    const options = { time: clock, now: clock.date, numbers: [halves] }
    const alpha = createStore({ host: 'alpha', ...options }).on('refused', () => {})
    alpha.register('title').write('x'.repeat(100))
    link(alpha, old.createStore({ host: 'beta', ...options, limits: { bodyBytesMax: 50 } }).on('refused', () => {}))
    clock.run(1_000)
    const proofs = alpha.prove('title')
    clock.run(1_000)
    t.deepEqual((await proofs).map(({ equal }) => equal), [false])
  })
}

forEachRelease('the newer kinds beside hosts', (project, version) => {
  for (const play of [playKnown, playExpiring, playResets, playSeconds, playNumbers]) play(project, version)
})
