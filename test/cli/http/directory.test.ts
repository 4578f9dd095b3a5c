/**
 * Tests that the index of names stays sorted while names are added and removed.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../../index.js'
import { rowOf } from '../../../cli/http/routes/status.js'
import { NameDirectory } from '../../../cli/http/state/name-directory.js'
import { Chance } from '../../../addons/sim/chance.js'
import { Clock } from '../../support/clock.js'

const everything = { text: '', kind: null, isServer: true }

test('names stay in order while some come and others go', async (t) => {
  const chance = new Chance(Number(process.env['SEED'] ?? 1))
  const store = createStore({ host: 'α' })
  const [directory, plain] = [new NameDirectory(store), new Set<string>()]
  const title = (): { kind: string; name: string } => ({
    kind: ['counter', 'set'][chance.whole(0, 1)] ?? '',
    name: `n${chance.whole(0, 999)}`
  })
  for (let i = 0; i < 6_000; i += 1) {
    const one = title()
    // More come than go at first, and fewer in the end.
    if (chance.whole(0, 5_999) > i) {
      if (one.kind === 'set') store.set(one.name).add('x')
      else store.counter(one.name).increment()
      plain.add(`${one.name} ${one.kind}`)
    } else if (plain.delete(`${one.name} ${one.kind}`)) store.delete(one)
    if (i % 300 > 0) continue
    const [after, descending, text] = [title(), chance.whole(0, 1) === 1, ['', '1'][chance.whole(0, 1)] ?? '']
    const prefix = after.name.slice(0, chance.whole(0, 2))
    const all = [...plain].sort().filter((key) => key.startsWith(prefix) && key.includes(text))
    if (descending) all.reverse()
    const rest = all.filter((key) => (descending ? key < `${after.name} ${after.kind}` : key > `${after.name} ${after.kind}`))
    const offset = all.length - rest.length
    for (const start of [{ after, offset: 0 }, { offset }]) {
      const listed = await directory.list({ ...everything, text }, { prefix, descending, limit: 300, ...start })
      t.deepEqual(
        [
          directory.size,
          listed.found,
          listed.offset,
          listed.names.map(({ name, kind }) => `${name} ${kind}`),
          listed.next !== null
        ],
        [plain.size, all.length, offset, rest.slice(0, 300), rest.length > 300]
      )
    }
  }
})

test('updates a search with names that are added while it is built', async (t) => {
  const store = createStore({ host: 'α' })
  for (let i = 0; i < 8_000; i += 1) store.counter(`old/${i}`).increment()
  const directory = new NameDirectory(store)
  t.ok(directory.size < 8_000, 'others have their turn before all are sorted')
  const search = (): ReturnType<NameDirectory['list']> => (
    directory.list({ ...everything, text: 'NEW', kind: 'counter' }, { prefix: '', offset: 0, limit: 2 })
  )
  const first = search()
  for (let i = 0; i < 100; i += 1) {
    store.counter(`new/${i}`).increment()
    await new Promise((resolve) => setImmediate(resolve))
  }
  await first
  t.deepEqual([(await search()).found, directory.sizes()], [100, [['counter', 8_100]]])
  store.set('new/set').add('x')
  store.counter('brand new').increment()
  const { found, names } = await search()
  t.deepEqual([directory.size, found, names.map(({ name }) => name)], [8_102, 101, ['brand new', 'new/0']])
})

test('lists the same rows at two hosts, whatever the order of arrival', (t) => {
  const clock = new Clock()
  const [alpha, beta] = ['alpha', 'beta'].map((host) => createStore({ host, time: clock, now: clock.date })) as [Store, Store]
  alpha.set('online').add('zoe')
  beta.set('online').add('ann')
  link(alpha, beta)
  clock.run(1_000)
  t.notDeepEqual(alpha.set('online').values(), beta.set('online').values())
  t.deepEqual([alpha, beta].map((store) => rowOf(store, 'set', 'online').value), ['ann, zoe', 'ann, zoe'])
  t.end()
})
