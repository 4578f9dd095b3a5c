/**
 * Tests that edits still erase text after a renewal, although the hosts that inserted the rows are gone.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../../../index.js'
import { renew } from '../../../../addons/entries/journal.js'
import { createNode } from '../../../../addons/entries/node.js'
import { records } from '../../../../addons/entries/records.js'
import { holdsText } from '../../records/lists.js'
import { eventually } from '../../../support/deadline.js'
import { slow } from '../../../support/slow.js'
import { exportOf, placeOf, withHost } from './folders.js'

const cardsOf = (store: Store) => records(store, 'card/')

/** Ann inserts a card and leaves, and Bob edits its title. The server is then renewed, and opens no list. */
async function renewed(t: test.Test) {
  const at = placeOf()
  const [ann, bob] = [createStore({ host: 'ann' }), createStore({ host: 'bob' })]
  const id = cardsOf(ann).insert({ title: 'first secret', note: 'second secret', price: 111.5 })
  await bob.importFrom([await exportOf(ann)])
  cardsOf(bob).update(id, { title: 'Rope' })
  await withHost(at('old'), {}, async (store) => store.importFrom([await exportOf(bob)]))
  await Promise.all([ann.close(), bob.close()])
  const { generation } = await renew({ from: at('old'), to: at('new') })
  const server = createNode({ host: 'alpha', journal: at('new'), generation })
  const page = createStore({ host: 'page', generation })
  t.teardown(() => page.close().then(() => server.close()))
  link(page, server.store)
  await page.ready()
  const isGone = (text: string) => () => !holdsText(server.store, text) && !holdsText(page, text)
  return { page, id, isGone }
}

test('erases the text and the number that a page replaces after a renewal', slow, async (t) => {
  const { page, id, isGone } = await renewed(t)
  cardsOf(page).update(id, { note: 'ask Ann' })
  await eventually(isGone('secret'))
  cardsOf(page).update(id, { price: 5 })
  await eventually(isGone('111.5'))
  t.deepEqual(cardsOf(page).value, [{ id, title: 'Rope', note: 'ask Ann', price: 5 }])
})
