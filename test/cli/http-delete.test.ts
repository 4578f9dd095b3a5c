/**
 * Tests deletion and the expiring kinds, over HTTP and by commands.
 */
import { join } from 'node:path'
import test from 'tape'
import { createNode } from '../../addons/entries/node.js'
import { hosted, run, says } from '../support/built.js'
import { scratchFolder } from '../support/scratch.js'
import { ask, events, post, read, served, until, type Asked } from '../support/requests.js'

/** Sends DELETE. Returns the answer without `coherent`, or the status of a refusal. */
async function deleted(port: number, path: string, more: Asked = {}): Promise<unknown> {
  const { status, body } = await ask(port, path, { method: 'DELETE', ...more })
  const { coherent: _, ...answer } = JSON.parse(body) as { coherent: boolean }
  return status === 200 ? answer : status
}

async function valueAt(port: number, path: string): Promise<unknown> {
  return (await read<{ value: unknown }>(port, path)).value
}

test('deletes only the kind of its path, and tells readers of /events once', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const writes = [
    ['/counters/a', { increment: 5 }, 0],
    ['/counters/a?numbers=bigint', { increment: '5' }, '0'],
    ['/registers/a', { value: 5 }, null],
    ['/sets/a', { add: ['5'] }, []]
  ] as const
  for (const [path, body] of writes) await post(port, path, body)
  const stream = events(t, port, '/events')
  await stream.response
  for (const [path, , empty] of writes) {
    t.deepEqual(await deleted(port, path), { name: 'a', deleted: true }, path)
    t.deepEqual(await valueAt(port, path), empty)
    t.deepEqual(await deleted(port, path), { name: 'a', deleted: false })
  }
  const told = (): unknown[] => [...stream.text().matchAll(/^event: delete\ndata: \{"kind":"(.*?)"/gm)].map(([, kind]) => kind)
  await until(() => told().includes('set'))
  t.deepEqual([...new Set(told())], ['counter', 'counter:bigint', 'register', 'set'])
  t.doesNotMatch(stream.text(), /"kind":"-/, 'markers are not shown as changes')
})

test('tells readers of /events of a reset as a change, and not as a deletion', async (t) => {
  const { port, host } = await served(t, 'alpha', '--http-write', '--listen', 'tcp://127.0.0.1:0')
  const other = createNode({ host: 'beta', connect: (await host.says(/ listens at (tcp:\S+)/))[1] ?? '' })
  t.teardown(() => other.close())
  await post(port, '/counters/a', { increment: 5 })
  const stream = events(t, port, '/events')
  await stream.response
  await until(() => other.store.counter('a').value === 5)
  other.store.counter('a').reset()
  other.store.counter('last').increment()
  await until(() => stream.text().includes('"last"'))
  await other.close()
  const told = [...stream.text().matchAll(/^event: (change|delete)\ndata: .*"name":"a".*"value":"?(\d+)/gm)]
  t.deepEqual([told.every(([, event]) => event === 'change'), told.at(-1)?.[2]], [true, '0'])
})

test('deletes nothing when the request may mean less, or lacks a right', async (t) => {
  const [{ port }, reader, locked] = await Promise.all([
    served(t, 'alpha', '--http-write'),
    served(t, 'beta'),
    served(t, 'gamma', '--http-write', '--http-token', 'sesame')
  ])
  await post(port, '/sets/online', { add: ['ann', 'bob'] })
  await says(t, ['counter', 'incr', '_server/calls', '--host', 'alpha'])
  for (const path of [
    '/sets/online?has=bob',
    '/sets/online?element=bob',
    '/sets/online?name=bob',
    '/names',
    '/names?prefix=',
    '/names?prefix=on&search=x',
    '/names?prefix=on&prefix=x',
    '/names?prefix=on&name=online',
    '/names?prefix=on&kind=',
    '/names?prefix=on&kind=budget',
    '/names?prefix=on&once=once/1',
    '/registers/x?once=x'
  ]) t.equal(await deleted(port, path), 400, path)
  const body = '{"delete":["bob"]}'
  const headers = { 'content-type': 'application/json', 'content-length': `${body.length}` }
  t.equal(await deleted(port, '/sets/online', { headers, body }), 400)
  for (const path of ['/sets/online', '/names?prefix=on']) {
    t.equal(await deleted(reader.port, path), 403, 'without --http-write')
    t.equal(await deleted(locked.port, path), 401, 'without the token')
    t.equal(await deleted(port, path, { headers: { origin: 'http://localhost:1' } }), 403, 'from another origin')
  }
  for (const path of [
    '/counters/_server%2Fcalls',
    '/names?prefix=_server/',
    '/names?name=_server/calls',
    '/sets/online?once=_server/1'
  ]) {
    t.equal(await deleted(port, path), 403, path)
  }
  t.deepEqual(await deleted(port, '/names?prefix=_'), { deleted: 0 })
  t.equal(await says(t, ['counter', 'get', '_server/calls', '--host', 'alpha']), '1')
  t.deepEqual(await valueAt(port, '/sets/online'), ['ann', 'bob'])
})

test('keeps later writes when a deletion with once is repeated', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  for (const path of ['/counters/v%2F1?once=a', '/names?prefix=v/&once=b', '/names?name=v/1&once=c']) {
    await post(port, '/counters/v%2F1', { increment: 5 })
    await deleted(port, path)
    await post(port, '/counters/v%2F1', { increment: 2 })
    t.equal((await deleted(port, path) as { repeated?: boolean }).repeated, true, path)
    t.equal(await valueAt(port, '/counters/v%2F1'), 2)
  }
  t.equal(await deleted(port, '/counters/other?once=a'), 409)
})

test('deletes a prefix once when the retry arrives during the deletion', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  await post(port, '/batch', { counts: Array.from({ length: 5_000 }, (_, i) => [`v/${i}`, 1]) })
  const answers = await Promise.all([1, 2, 3].map(() => deleted(port, '/names?prefix=v/&once=job')))
  t.deepEqual(answers.map((one) => JSON.stringify(one)).sort(), [
    '{"deleted":0,"repeated":true}',
    '{"deleted":0,"repeated":true}',
    '{"deleted":5000}'
  ])
})

test('the command deletes a name or a prefix, which stays deleted after a kill', async (t) => {
  const flags = ['--journal', join(scratchFolder(), 'journal'), '--http-write']
  const { host, port } = await served(t, 'alpha', ...flags)
  await post(port, '/batch', { counts: [['v/1', 1], ['v/2', 1], ['v', 1], ['w', 1]] })
  for (const name of ['v', 'v%2F3']) await post(port, `/registers/${name}`, { value: 1 })
  t.equal((await run(['delete'], { more: { PULL_GOSSIP_PREFIX: 'v/' } })).code, 2, 'a variable is no prefix')
  for (const args of [['v', '--prefix', 'v/'], ['--prefix', '']]) t.equal((await run(['delete', ...args])).code, 2)
  t.match((await run(['delete', 'v/*'])).err, /not a pattern/)
  t.equal(await says(t, ['delete', '--prefix', 'v/', '--kind', 'counter']), '2')
  t.equal(await says(t, ['delete', 'v']), '2')
  host.signal('SIGKILL')
  await host.end
  const again = await served(t, 'alpha', ...flags)
  const paths = ['/counters/v%2F1', '/counters/v', '/registers/v', '/counters/w', '/registers/v%2F3']
  t.deepEqual(await Promise.all(paths.map((path) => valueAt(again.port, path))), [0, 0, null, 1, 1])
})

test('writes, lists and clears expiring counters and registers over HTTP', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const before = Date.now()
  for (let i = 0; i < 2; i += 1) await post(port, '/expiring-counters/a', { increment: 5, ttlMs: 600_000, once: 'job' })
  await post(port, '/expiring-counters/a?ttlMs=1', { decrement: 1 })
  await post(port, '/expiring-registers/a', { value: { on: true }, ttlMs: 600_000 })
  const { rows } = await read<{ rows: { kind: string; value: string; expire: number }[] }>(port, '/names?prefix=a')
  t.deepEqual(rows.map(({ kind, value }) => [kind, value]), [['expiring-counter', '4'], ['expiring-register', '{"on":true}']])
  t.ok(rows.every(({ expire }) => expire >= before + 600_000 && expire <= Date.now() + 600_000))
  for (
    const body of [{ increment: 1 }, { increment: 1, ttlMs: 0 }, { increment: '1', ttlMs: 1 }, { clear: false }, { ttlMs: 1 }]
  ) {
    t.equal((await post(port, '/expiring-counters/a', body)).status, 400, JSON.stringify(body))
  }
  await post(port, '/expiring-counters/a', { clear: true })
  t.equal(await valueAt(port, '/expiring-counters/a'), 0)
  await post(port, '/expiring-registers/a', { value: 1, ttlMs: 1 })
  await until(async () => await valueAt(port, '/expiring-registers/a') === null)
  t.deepEqual(await read(port, '/expiring-registers/a'), { name: 'a', value: null, coherent: true, written: false })
})

test('the commands of the expiring kinds write, read and clear', async (t) => {
  await hosted(t, 'alpha')
  t.equal(await says(t, ['expiring-counter', 'incr', 'a', '5', '--expire-in', '10m']), '5')
  t.equal(await says(t, ['expiring-counter', 'get', 'a']), '5')
  t.equal((await run(['expiring-counter', 'incr', 'a'])).code, 2, 'a time to live is required')
  await says(t, ['expiring-register', 'set', 'a', 'any text', '--text', '--expire-in', '10m'])
  t.equal(await says(t, ['expiring-register', 'get', 'a']), 'any text')
  await says(t, ['expiring-register', 'clear', 'a'])
  t.equal((await run(['expiring-register', 'get', 'a'])).code, 1)
})
