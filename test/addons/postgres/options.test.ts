/**
 * Tests what `roomsInPostgres` checks before it connects. test/system/postgres has the real database.
 */
import { inspect } from 'node:util'
import pg from 'pg'
import test from 'tape'
import { roomsInPostgres } from '../../../addons/entries/postgres.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { rejection } from '../rooms/hand.js'
import { thrown } from '../../support/thrown.js'
import { warningsIn } from '../../support/warnings.js'

const url = 'postgres://app:hush@127.0.0.1/rooms'

test('takes URLs as people write them, and shows no password', (t) => {
  warningsIn(t)
  const labels = {
    [` ${url}\r\n`]: '127.0.0.1/rooms',
    'postgresql://app:hush%2F@hush@[::1]:6432/rooms?sslmode=verify-full': '[::1]:6432/rooms',
    'postgres://127.0.0.1/rooms?user=app@site&password=hush': '127.0.0.1/rooms',
    'postgres://app:hush@/rooms?host=/sockets': '/sockets/rooms'
  }
  for (const [given, label] of Object.entries(labels)) {
    const storage = roomsInPostgres(given)
    t.deepEqual([storage.label, /hush/.test(inspect(storage) + JSON.stringify(storage))], [label, false])
  }
  t.end()
})

test('refuses a wrong source without showing it', (t) => {
  const unescaped = ['/', '?', '#'].flatMap((sign) => [`hush${sign}`, `12${sign}hush`]).map((text) => url.replace('hush', text))
  const others = [
    undefined,
    '',
    `"${url}"`,
    'password=hush',
    url.replace('hush', 'hush%cd'),
    url.replace('postgres', 'mysql'),
    { connectionString: url },
    new pg.Client(url)
  ]
  for (const source of [...unescaped, ...others]) {
    t.throws(
      () => roomsInPostgres(source as string),
      (error: Error) => /ERR_OPTION/.test(error.message) && !/hush/.test(inspect(error))
    )
  }
  t.end()
})

test('refuses wrong options, and takes those at their bounds', (t) => {
  const schemas = ['', 'a"b', "a'b", 'a.b', '$install$', 'a\n', 'x'.repeat(64)].map((schema) => ({ schema }))
  for (const options of [...schemas, { pollMs: 0 }, { pollMs: 2_001 }, { pollMs: '50' }, { scheme: 'a' }]) {
    t.equal(thrown(() => roomsInPostgres(url, options as never)), 'ERR_OPTION', JSON.stringify(options))
  }
  t.doesNotThrow(() => roomsInPostgres(url, { schema: 'x'.repeat(63), pollMs: 2_000 }))
  t.end()
})

test('refuses an old PostgreSQL, and a URL in place of a folder', async (t) => {
  const query = async () => ({ rows: [{ release: 14, encoding: 'UTF8', installed: false }] })
  t.equal(await rejection(createRooms({ host: 'pub', journal: roomsInPostgres({ query }) })), 'ERR_OPTION')
  const message = await createRooms({ host: 'pub', journal: url }).then(() => '', String)
  t.ok(/ERR_OPTION.*roomsInPostgres/.test(message) && !/hush/.test(message), message)
})

test('refuses a pool that parses booleans or integers in its own way', async (t) => {
  for (const own of [{ installed: 't' }, { release: '15' }, { release: 15n }]) {
    const query = async () => ({ rows: [{ release: 15, encoding: 'UTF8', installed: true, ...own }] })
    t.match(await createRooms({ host: 'pub', journal: roomsInPostgres({ query }) }).then(() => '', String), /ERR_OPTION.*parse/)
  }
})
