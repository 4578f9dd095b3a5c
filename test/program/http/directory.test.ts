/**
 * Tests that the index of names stays sorted while names are added and removed.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../../index.js'
import { rowOf } from '../../../program/http/routes/status.js'
import { createNode } from '../../../lib/node/create.js'
import { Directory } from '../../../program/http/state/name-index.js'
import { SortedNames } from '../../../program/http/state/sorted-names.js'
import { Names } from '../../../lib/protocol/log/names.js'
import { Chance } from '../../../lib/sim/chance.js'
import { Clock } from '../../support/clock.js'

test('names stay in order while some come and others go', (t) => {
  const chance = new Chance(Number(process.env['SEED'] ?? 1))
  const table = new Names([1, 2])
  const [names, plain] = [new SortedNames(table), new Set<string>()]
  const title = (): { kind: string; text: string } => ({
    kind: ['counter', 'set'][chance.whole(0, 1)] ?? '',
    text: `n${chance.whole(0, 2_999)}`
  })
  for (let i = 0; i < 20_000; i += 1) {
    const one = title()
    const held = table.find(one.kind, one.text)
    // More come than go at first, and fewer in the end.
    if (chance.whole(0, 19_999) > i) {
      names.add(held ?? table.add(one.kind, one.text))
      plain.add(`${one.text} ${one.kind}`)
    } else if (held !== undefined) {
      names.delete(held)
      table.remove(held)
      table.release()
      plain.delete(`${one.text} ${one.kind}`)
    }
    if (i % 1_000 > 0) continue
    const all = [...plain].sort()
    if (names.size !== all.length) t.fail(`${names.size} names of ${all.length}`)
    t.deepEqual(names.slice(0, all.length).map(({ text, kind }) => `${text} ${kind}`), all)
    const { text, kind } = title()
    const [offset, behind] = [names.offsetAfter(text, kind), names.offsetAfter(text, null)]
    t.deepEqual(
      names.slice(offset, 3).map((next) => `${next.text} ${next.kind}`),
      all.filter((key) => key > `${text} ${kind}`).slice(0, 3)
    )
    t.equal(behind, all.filter((key) => key <= `${text} \uffff`).length)
    const prefix = text.slice(0, 3)
    const [from, to] = names.rangeOf(prefix)
    t.deepEqual(
      [names.slice(from, to - from).length, from],
      [all.filter((key) => key.startsWith(prefix)).length, all.filter((key) => key < prefix).length]
    )
  }
  t.end()
})

test('updates a search with names that are added or expire while it is built', async (t) => {
  const node = createNode({ host: 'α' })
  t.teardown(() => node.close())
  for (let i = 0; i < 2_000; i += 1) node.store.counter(`old/${i}`).increment()
  const directory = new Directory(node)
  t.ok(directory.size < 2_000, 'others have their turn before all are sorted')
  node.store.on('change', ({ kind, name }) => directory.add(kind, name))
  const [all, found] = [directory.find({ text: '', kind: null }), directory.find({ text: 'NEW', kind: 'counter' })]
  for (let i = 0; i < 100; i += 1) {
    node.store.counter(`new/${i}`).increment()
    await new Promise((resolve) => setImmediate(resolve))
  }
  const [names, some] = await Promise.all([all, found])
  t.deepEqual([names.size, some.size, directory.sizes()], [2_100, 100, [['counter', 2_100]]])
  node.store.set('new/set').add('x')
  node.store.counter('brand new').increment()
  t.deepEqual([names.size, some.size, some.slice(0, 2).map(({ text }) => text)], [2_102, 101, ['brand new', 'new/0']])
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
