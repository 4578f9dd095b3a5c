/**
 * Tests records in the packed package, in a program that mixes `import` and `require`.
 */
import test from 'tape'
import { openToday } from '../support/released.js'

test('writes and deletes rows when the store is imported and records are required, or the reverse', async (t) => {
  const { out, err } = await openToday().run(`
    import { createRequire } from 'node:module'
    const loaders = [createRequire(import.meta.url), (entry) => import(entry)]
    for (const i of [0, 1]) {
      const { createStore } = await loaders[i]('pull-gossip')
      const { records } = await loaders[1 - i]('pull-gossip/records')
      const list = records(createStore({ host: 'ann' }), 'todo/')
      const ids = ['a', 'b', 'c'].map((title) => list.insert({ title }))
      for (const id of ids.slice(0, 2)) list.update(id, { title: 'edited' })
      list.move(ids[0], {})
      list.delete(ids[1])
      console.log(list.value.map(({ title }) => title).join())
    }`)
  t.deepEqual([out, err], ['c,edited\nc,edited\n', ''])
})
