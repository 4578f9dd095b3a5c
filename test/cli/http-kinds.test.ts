/**
 * Budgets, windows and distinct counts over HTTP.
 */
import { request } from 'node:http'
import test from 'tape'
import { ask, post, read, served, type Answer } from '../support/requests.js'

async function told(answer: Promise<Answer>): Promise<unknown> {
  const { status, body } = await answer
  const { value, spent, code } = JSON.parse(body) as { value?: unknown; spent?: boolean; code?: string }
  return status === 200 ? (spent === undefined ? value : [spent, value]) : [status, code]
}

test('budgets, windows and distinct counts are read and written', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  t.deepEqual(await told(post(port, '/budgets/ann', { grant: 10 })), { available: 10, left: 10 })
  t.deepEqual(await told(post(port, '/budgets/ann', { spend: 4 })), [true, { available: 6, left: 6 }])
  t.deepEqual(await told(post(port, '/budgets/ann', { spend: 7, waitMs: 10 })), [false, { available: 6, left: 6 }])
  t.deepEqual(await told(ask(port, '/budgets/ann')), { available: 6, left: 6 })
  for (const body of [
    {},
    { grant: 1, spend: 1 },
    { grant: -1 },
    { spend: 0 },
    { spend: 1, expire: 1 },
    { grant: 1, waitMs: 1 },
    { spent: 1 },
    { reclaim: 1 },
    { reclaim: true, spend: 1 }
  ]) {
    t.equal(((await told(post(port, '/budgets/ann', body))) as number[])[0], 400, JSON.stringify(body))
  }
  t.deepEqual(await told(post(port, '/windows/calls', { add: 3 })), 3)
  t.deepEqual(await told(post(port, '/windows/calls?spanMs=3600000', { add: 5 })), 5)
  t.deepEqual([await told(ask(port, '/windows/calls')), await told(ask(port, '/windows/calls?spanMs=3600000'))], [3, 5])
  t.deepEqual(await told(post(port, '/windows/calls?spanMs=100000', { add: 7 })), 7)
  t.deepEqual(await told(post(port, '/windows/calls?spanMs=100200', { add: 8 })), 8)
  t.deepEqual(await told(ask(port, '/windows/calls?spanMs=7')), [400, 'ERR_OPTION'])
  t.deepEqual(await told(post(port, '/distinct/callers', { add: ['ann', 'bob', 'ann'] })), 2)
  t.deepEqual(await told(post(port, '/distinct/callers', { add: [1] })), [400, 'refused'])
  const { rows } = await read<{ rows: unknown[] }>(port, '/names')
  t.deepEqual(rows, [
    { kind: 'budget', name: 'ann', value: '6', granted: 10 },
    { kind: 'distinct', name: 'callers', value: '2' },
    {
      kind: 'window',
      name: 'calls',
      value: '3',
      spans: [
        { spanMs: 60_000, value: 3 },
        { spanMs: 100_000, value: 7 },
        { spanMs: 100_200, value: 8 },
        { spanMs: 3_600_000, value: 5 }
      ]
    }
  ])
  const { rows: found } = await read<{ rows: unknown[] }>(port, '/names?kind=window')
  t.equal(found.length, 1)
})

test('keeps a window within max when many requests arrive concurrently', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const add = async (body: object): Promise<unknown> => {
    const { value, added, code } = JSON.parse((await post(port, '/windows/ann', body)).body) as {
      value?: number
      added?: boolean
      code?: string
    }
    return code ?? [value, added]
  }
  const answers = await Promise.all(Array.from({ length: 30 }, () => add({ add: 1, max: 10 }))) as [number, boolean][]
  t.equal(answers.filter(([, added]) => added).length, 10)
  t.deepEqual(await add({ add: 3, max: 12 }), [10, false], 'all of it or nothing')
  t.deepEqual(await add({ add: 2, max: 12 }), [12, true])
  t.deepEqual(await add({ max: 13 }), [13, true], 'one if nothing is said')
  t.deepEqual(await add({ add: 1 }), [14, undefined])
  for (const body of [{ max: -1 }, { max: '5' }, { max: 1.5 }, { add: '1', max: 0 }, { add: 0, max: 99 }])
    t.match(String(await add(body)), /refused|ERR_OPTION/, JSON.stringify(body))
  t.equal(await told(ask(port, '/windows/ann')), 14)
})

/** Begins a POST, and hangs up once the host has it: a host reads what came first before it answers what came later. */
async function abandon(port: number, path: string, body: string, length = body.length): Promise<void> {
  const sent = request({
    port,
    host: '127.0.0.1',
    path,
    method: 'POST',
    headers: { 'content-type': 'application/json', 'content-length': length }
  }).on('error', () => {})
  await new Promise<void>((resolve) => sent.write(body, () => resolve()))
  await ask(port, '/alive')
  await new Promise((resolve) => sent.once('close', resolve).destroy())
  await ask(port, '/alive')
}

test('a client that hangs up while it waits for a budget spends nothing', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  for (let i = 0; i < 3; i += 1) await abandon(port, '/budgets/ann', JSON.stringify({ spend: 10, waitMs: 20_000 }))
  const kept = told(post(port, '/budgets/ann', { spend: 1, waitMs: 20_000 }))
  await ask(port, '/alive')
  await post(port, '/budgets/ann', { grant: 31 })
  t.deepEqual(await kept, [true, { available: 30, left: 30 }], 'only the client that still waits has spent')
  t.deepEqual(await told(ask(port, '/budgets/ann')), { available: 30, left: 30 })
})

test('changes nothing and logs no error when a client disconnects during its request', async (t) => {
  const { host, port } = await served(t, 'alpha', '--http-write')
  await abandon(port, '/counters/calls', '{"increment":1}', 100)
  t.equal(await told(ask(port, '/counters/calls')), 0)
  host.signal('SIGTERM')
  await host.end
  t.doesNotMatch(host.out + host.err, /failed/)
})
