/**
 * Tests the advice under "Unit testing an app" in docs/guide/store.md.
 */
import test from 'tape'
import { createStore, link } from '../../index.js'
import { records } from '../../addons/entries/records.js'

test("has run a peer's listeners of handles and lists one turn after settled", async (t) => {
  const [a, b] = [createStore({ host: 'a' }), createStore({ host: 'b' })]
  t.teardown(() => Promise.all([a.close(), b.close()]).then(() => {}))
  link(a, b)
  const heard = new Set<string>()
  b.counter('n').on('change', () => heard.add('on'))
  b.counter('n').subscribe(() => heard.add('counter'))
  records(b, 'todo/').subscribe(() => heard.add('list'))
  a.counter('n').increment()
  records(a, 'todo/').insert({ title: 'Rope' })
  await a.settled()
  t.equal(b.counter('n').value, 1)
  await new Promise(setImmediate)
  t.deepEqual([...heard].sort(), ['counter', 'list', 'on'])
})
