/**
 * Shares budgets, windows and distinct counts with released versions. Hosts of 0.1.0 do not know these kinds, but store and forward them. Later hosts
 * use them.
 */
import { Writable } from 'node:stream'
import test from 'tape'
import { createStore, link, type Store } from '../../index.js'
import { openJournal } from '../../lib/entries/journal.js'
import { budget, distinct, expiringCounter, expiringRegister, slidingWindow } from '../../lib/entries/kinds.js'
import { Clock } from '../support/clock.js'
import { lack } from '../support/lack.js'
import { isAtLeast, openRelease, versions, type Project, type Version } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

type Main = typeof import('../../index.js')
type Journals = typeof import('../../lib/entries/journal.js')
type Kinds = typeof import('../../lib/entries/kinds.js')

async function playUnknown(project: Project): Promise<void> {
  const old = await project.load<Main>('.')

  test("today's hosts share the newer kinds when a host of 0.1.0 is between them", (t) => {
    const clock = new Clock()
    const options = { time: clock, now: clock.date, kinds: [budget, distinct, slidingWindow] }
    const [alpha, beta] = [createStore({ host: 'alpha', ...options }), createStore({ host: 'beta', ...options })]
    const between = old.createStore({ host: 'between', time: clock, now: clock.date })
    const errors: unknown[] = []
    for (const store of [alpha, beta, between])
      for (const event of ['error', 'refused', 'impostor'] as const)
        store.on(event, (what: unknown) => errors.push([store.host, event, what]))
    link(alpha, between)
    link(between, beta)

    alpha.use(budget, 'quota').grant(100)
    alpha.use(slidingWindow, 'calls').add(5)
    for (let i = 0; i < 50; i += 1) alpha.use(distinct, 'callers').add(`caller ${i}`)
    for (const store of [alpha, beta, between]) store.counter('calls').increment()
    clock.run(1_000)
    t.equal(beta.use(budget, 'quota').spend(70), false)
    clock.run(2_000)
    t.equal(beta.use(budget, 'quota').spend(70), true, 'rights came over the host that does not know them')
    beta.use(slidingWindow, 'calls').add(2)
    for (let i = 40; i < 60; i += 1) beta.use(distinct, 'callers').add(`caller ${i}`)
    clock.run(30_000)
    for (const { host, use } of [alpha, beta].map((store) => ({ host: store.host, use: store.use.bind(store) }))) {
      t.deepEqual(
        [use(budget, 'quota').left, use(slidingWindow, 'calls').value, Math.round(use(distinct, 'callers').value / 3)],
        [30, 7, 20],
        host
      )
    }
    t.deepEqual([alpha, beta, between].map((store) => store.counter('calls').value), [3, 3, 3])
    t.deepEqual([alpha.coherent, beta.coherent, between.coherent], [true, true, true], 'all are in step')
    t.deepEqual(errors, [])
    t.deepEqual(
      between.names().map(({ kind }) => kind).sort(),
      ['budget', 'counter', 'distinct', 'window'],
      'it holds what it passes on'
    )

    clock.run(60 * 60_000)
    t.deepEqual(
      between.names().map(({ kind }) => kind).sort(),
      ['budget', 'counter', 'distinct'],
      'and forgets windows that are over'
    )
    t.end()
  })

  test("a host of 0.1.0 keeps the newer kinds in its journal, and today's host reads them there", async (t) => {
    const journals = await project.load<Journals>('./journal')
    const folder = scratchFolder()
    const options = { kinds: [budget, distinct, slidingWindow] }
    const alpha = createStore({ host: 'alpha', ...options })
    const before = old.createStore({ host: 'old', journal: await journals.openJournal(folder) })
    link(alpha, before)
    alpha.use(budget, 'quota').grant(10)
    alpha.use(slidingWindow, 'calls').add(3)
    alpha.use(distinct, 'callers').add('ann')
    await alpha.settled({ timeoutMs: 10_000 })
    await Promise.all([alpha.close(), before.close()])

    const again = old.createStore({ host: 'old', journal: await journals.openJournal(folder) })
    const beta = createStore({ host: 'beta', ...options })
    const values = (store: Store): unknown => [
      store.use(budget, 'quota').left,
      store.use(slidingWindow, 'calls').value,
      store.use(distinct, 'callers').value
    ]
    const synced = new Promise((resolve) => beta.once('sync', resolve))
    link(again, beta)
    await synced
    t.deepEqual(values(beta), [10, 3, 1])
    await Promise.all([again.close(), beta.close()])

    const today = createStore({ host: 'old', journal: await openJournal(folder), ...options })
    t.deepEqual(values(today), [10, 3, 1])
    await today.close()
  })
}

async function playKnown(project: Project, version: Version): Promise<void> {
  const old = {
    ...await project.load<Main>('.'),
    ...await project.load<Journals>('./journal'),
    ...await project.load<Kinds>('./kinds')
  }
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

  for (
    const [from, to, source, target] of [
      [old, today, version, "today's version"],
      [today, old, "today's version", version]
    ] as const
  ) {
    test(`${target} spends a budget that ${source} granted, and both count together`, (t) => {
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
      t.end()
    })

    test(`${target} reads the newer kinds in a journal and in an export of ${source}`, async (t) => {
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

function playExpiring(project: Project, version: Version): void {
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
    // A reset is a deletion of counts, which a host before 0.4.0 only forwards.
    const totals = [[true, 0], [true, 0], [true, isAtLeast(version, '0.4.0') ? 0 : 30]]
    t.deepEqual([alpha, beta, between].map((store) => [store.coherent, store.counter('total').value]), totals)
  })
}

function playResets(project: Project, version: Version): void {
  test(`a host of ${version} applies and forwards concurrent resets, and its audits agree`, async (t) => {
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

function playSeconds(project: Project, version: Version): void {
  test(`today's hosts share windows of 1, 5 and 10 seconds when a host of ${version} is between them`, async (t) => {
    const old = await project.load<Main>('.')
    const oldWindow = version === '0.1.0' ? null : (await project.load<Kinds>('./kinds')).slidingWindow
    const clock = new Clock()
    const options = { time: clock, now: clock.date }
    const [alpha, beta] = ['alpha', 'beta'].map((host) => createStore({ host, ...options, kinds: [slidingWindow] })) as [
      Store,
      Store
    ]
    const between = old.createStore({ host: 'between', ...options, ...(oldWindow === null ? {} : { kinds: [oldWindow] }) })
    const errors: unknown[] = []
    for (const store of [alpha, beta, between])
      for (const event of ['error', 'refused'] as const)
        store.on(event, (what: unknown) => errors.push([store.host, event, what]))
    link(alpha, between)
    link(between, beta)
    // The cells of `added` have the same parts as those of the first three of `released`.
    const [added, released] = [[1_000, 5_000, 10_000], [1_200, 5_400, 10_200, 3_000, 6_000]]
    const read = (store: Store, kind: typeof slidingWindow, spans: number[]): number[] => (
      spans.map((spanMs) => store.use(kind, 'calls', { spanMs }).value)
    )
    for (let round = 0; round < 3; round += 1) {
      for (const spanMs of [...added, ...released]) alpha.use(slidingWindow, 'calls', { spanMs }).add(spanMs)
      clock.run(500)
      t.deepEqual(read(beta, slidingWindow, [...added, ...released]), [...added, ...released])
      if (oldWindow !== null) t.deepEqual(read(between, oldWindow, released), released, 'the old host counts only its own spans')
      clock.run(11_000)
    }
    clock.run(60 * 60_000)
    t.deepEqual([errors, between.coherent, between.names()], [[], true, []])
    t.end()
  })
}

// Tape ends when it runs out of tests. So the first test waits until all others are defined.
let onDefined = (): void => {}
const defined = new Promise<void>((resolve) => {
  onDefined = resolve
})
test('loads the released versions', () => defined)

for (const version of versions) {
  const { project, why } = openRelease(version)
  if (project === null) test(`the newer kinds beside ${version}`, { skip: lack(why) }, () => {})
  else {
    await (version === '0.1.0' ? playUnknown(project) : playKnown(project, version))
    playExpiring(project, version)
    playSeconds(project, version)
    if (version === '0.17.0') playResets(project, version)
  }
}
onDefined()
