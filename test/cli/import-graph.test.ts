/**
 * Tests `journal import` into the journal of a host with a follow graph.
 */
import { writeFileSync } from 'node:fs'
import test from 'tape'
import { createStore, type Store } from '../../index.js'
import { openJournal } from '../../addons/entries/journal.js'
import { createKeys, followGraph, signed, type SignedOptions } from '../../addons/entries/signed.js'
import { exportOf, placeOf } from '../addons/journal/renew/folders.js'
import { run } from '../support/built.js'

test('keeps the blocks of a follow graph at an import, and its strays at a start with a list', async (t) => {
  const [at, net] = [placeOf(), 'club']
  const [keys, stranger, blocked] = [await createKeys(), await createKeys(), await createKeys()]
  writeFileSync(at('secret'), JSON.stringify(keys), { mode: 0o600 })
  async function open(follow: SignedOptions['follow']): Promise<Store> {
    const journal = await openJournal(at('data'))
    t.teardown(() => new Promise<void>((done) => journal.close(() => done())))
    return createStore({ net, journal, signed: await signed({ keys, follow }) })
  }
  const graph = followGraph()
  const first = await open(graph)
  graph.block(blocked.id)
  await first.close()

  for (const author of [stranger, blocked]) {
    const other = createStore({ net, signed: await signed({ keys: author, follow: [] }) })
    other.register(`${author.id}/post`).write('hello')
    const input = await exportOf(other)
    await other.close()
    const { code, out, err } = await run(['journal', 'import', at('data'), '--identity-file', at('secret'), '--net', net], {
      input
    })
    t.deepEqual([code, err, out.includes('1 new')], [0, '', author === stranger], out)
  }
  await (await open([])).close()
  const { out } = await run(['journal', 'check', at('data')])
  t.match(out, /register/, "the stranger's post is kept")
})
