/**
 * Tests that copies into and out of PostgreSQL keep the calls of `follow` and `block`.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { copyFromPostgres, copyToPostgres, roomsInPostgres, type PostgresStorage } from '../../../addons/entries/postgres.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { followGraph, signed, type Signed, type SignedOptions } from '../../../addons/entries/signed.js'
import { graphMark } from '../../../lib/protocol/signed/seal-journal.js'
import { link, type Store } from '../../../index.js'
import { person } from '../signed/hosts.js'
import { chunksOf } from '../../support/exports.js'
import { scratchFolder } from '../../support/scratch.js'
import { slow } from '../../support/slow.js'
import { pglite } from './pglite.js'

const [ann, bob] = [person('ann'), person('bob')]

/** Starts a pub that lists Bob. Returns whose writes it then takes. */
async function takenBy(journal: string | PostgresStorage, call = (_: Signed): void => {}): Promise<boolean[]> {
  const me = await signed({ keys: person('pub').keys, device: 'one', follow: [bob.id] })
  const pub = await createRooms({ host: 'pub', journal, options: () => ({ signed: me }) })
  const store = await pub.open('r')
  call(me)
  const taken: boolean[] = []
  for (const { keys } of [ann, bob]) {
    const options = async () => ({ signed: await signed({ keys, follow: [] }) })
    const user = await createRooms({ host: 'user', journal: scratchFolder(), options })
    const own = (await user.open('r')).on('obstacle', () => {})
    const synced = new Promise((resolve) => own.once('sync', resolve))
    const cut = link(own, store)
    await synced
    taken.push(own.peers()[0]?.obstacle !== 'unfollowed')
    cut()
    await user.close()
  }
  await pub.close()
  return taken
}

test('keeps a follow and a block when a room is copied into PostgreSQL, and out again', slow, async (t) => {
  const [folder, back, storage] = [scratchFolder(), scratchFolder(), roomsInPostgres(pglite, { schema: 'copied_calls' })]
  await takenBy(folder, (me) => {
    me.follow(ann.id)
    me.block(bob.id)
  })
  await copyToPostgres(folder, storage)
  t.deepEqual(await takenBy(storage), [true, false])
  await copyFromPostgres(storage, back)
  t.deepEqual(await takenBy(back), [true, false])
})

test(
  'marks the copy of a room that has had a follow graph after a follow, so that tools apply its blocks',
  slow,
  async (t) => {
    const [folder, back, storage] = [scratchFolder(), scratchFolder(), roomsInPostgres(pglite, { schema: 'copied_graph' })]
    const start = async (journal: string, follow: SignedOptions['follow']): Promise<void> => {
      const me = await signed({ keys: person('pub').keys, device: 'one', follow })
      const pub = await createRooms({ host: 'pub', journal, options: () => ({ signed: me }) })
      try {
        await pub.open('r')
      } finally {
        await pub.close()
      }
    }
    await takenBy(folder, (me) => me.follow(ann.id))
    await start(folder, followGraph())
    await copyToPostgres(folder, storage)
    await copyFromPostgres(storage, back)
    const texts = readdirSync(back, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
    t.true(texts.some((text) => text.includes(graphMark)))
  }
)

test('does not repeat an exported block after a list has taken over the later follow, also in copies', slow, async (t) => {
  const [storage, copy] = [roomsInPostgres(pglite, { schema: 'replaced' }), roomsInPostgres(pglite, { schema: 'replaced_copy' })]
  const folder = scratchFolder()
  const inRoom = async (journal: string | PostgresStorage, use: (store: Store, me: Signed) => unknown): Promise<void> => {
    const me = await signed({ keys: person('pub').keys, device: 'one', follow: [bob.id] })
    const pub = await createRooms({ host: 'pub', journal, options: () => ({ signed: me }) })
    await use(await pub.open('r'), me)
    await pub.close()
  }
  let old: string[] = []
  await inRoom(storage, async (store, me) => {
    me.block(bob.id)
    old = await chunksOf(store)
    me.follow(bob.id)
  })
  await inRoom(storage, (store) => store.compact())
  await inRoom(storage, (store) => store.compact())
  await copyFromPostgres(storage, folder)
  await copyToPostgres(folder, copy)
  for (const journal of [storage, copy]) {
    await inRoom(journal, (store) => store.importFrom(old))
    t.deepEqual(await takenBy(journal), [false, true])
  }
})
