/**
 * Puts the objects of MobX and Solid into rows, and runs the manual's wrapper for Solid. These are
 * installed apart: `npm ci` in this folder and in ../solid-1.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import test from 'tape'
import { lack } from '../../support/lack.js'

const here = new URL('.', import.meta.url)
const solid1 = new URL('../solid-1/', here)
const isInstalled = [here, solid1].every((folder) => existsSync(new URL('node_modules', folder)))
const skip = lack(isInstalled ? null : 'MobX and Solid are not installed: npm ci in test/system/state and test/system/solid-1')

/** Runs a program with `list` and `store`, and with the builds that pages get. Returns its lines. */
function run(program: string, cwd = here): string[] {
  const code = `
    import * as gossip from '../../../index.ts'
    import { presence, records } from '../../../addons/entries/records.ts'
    const store = gossip.createStore({ host: 'ann' })
    const list = records(store, 'todo/')
    ${program}
    await store.close()`
  const args = ['--conditions=browser', '--import', 'tsx', '--input-type=module', '-e', code]
  return execFileSync(process.execPath, args, { cwd, encoding: 'utf8' }).trim().split(/\r?\n/)
}

const forms = {
  'an observable of MobX': "import { observable } from 'mobx'; const form = observable(data)",
  'a store of Solid': "import { createStore } from 'solid-js'; const [form] = createStore(data)",
  'a snapshot of a store of Solid': `import { createStore, snapshot } from 'solid-js'
    const [proxy] = createStore(data)
    JSON.stringify(proxy)
    const form = snapshot(proxy)`,
  'a store of Solid 1': "import { createStore } from 'solid-js/store'; const [form] = createStore(data)",
  'an unwrapped store of Solid 1': `import { createStore, unwrap } from 'solid-js/store'
    const [proxy] = createStore(data)
    JSON.stringify(proxy)
    const form = unwrap(proxy)`
}

for (const [name, source] of Object.entries(forms)) {
  test(`stores ${name} by insert, update, presence and a register`, { skip }, async (t) => {
    const data = JSON.stringify({ tags: ['gear'], steps: [{ at: { x: 1 } }] })
    const program = `const data = ${data}
      ${source}
      list.insert(form)
      list.update(list.insert({}), form)
      presence(store, 'here/').here(form)
      for (const { tags, steps } of [...list.value, store.register('form').write(form).value]) {
        console.log(JSON.stringify({ tags, steps }))
      }`
    t.deepEqual(run(program, name.endsWith('Solid 1') ? solid1 : here), [data, data, data])
  })
}

test("keeps a row's elements in Solid's For, when the manual's wrapper shows an edit", { skip }, async (t) => {
  const manual = readFileSync(new URL('../../../docs/addons/frameworks.md', here), 'utf8')
  const wrapper = /^```js\r?\n(import [^\n]*'solid-js'.*?)^```/ms.exec(manual)?.[1] ?? ''
  // For is mapArray, and creates a row's elements in its callback.
  const lines = run(`${wrapper}
    import { createRenderEffect, createRoot, flush, mapArray } from 'solid-js'
    const id = list.insert({ title: 'R', tags: ['a'] })
    const first = list.get(id)
    createRoot(() => {
      const rows = useRows(list)
      createRenderEffect(mapArray(() => rows, (row) => {
        console.log('created')
        createRenderEffect(() => row.title + ' ' + row.tags.join(), (text) => console.log(text))
      }), () => {})
    })
    list.update(id, { title: 'Ro', tags: ['b'] })
    flush()
    list.insert({ title: 'Tent', tags: ['c'] }, { before: id })
    flush()
    console.log(first.tags.join())`)
  t.deepEqual(lines, ['created', 'R a', 'Ro b', 'created', 'Tent c', 'a'])
})
