/**
 * Tests that a repeated write over HTTP is applied once if it has `once`.
 */
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { ask, events, post, read, served, until, type Answer } from '../support/requests.js'
import { scratchFolder } from '../support/scratch.js'

async function told(answer: Promise<Answer>): Promise<unknown> {
  const { status, body } = await answer
  const { code, value, spent, repeated = false } = JSON.parse(body) as {
    code?: string
    value: { left: number } | number
    spent?: boolean
    repeated?: boolean
  }
  if (status !== 200) return [status, code]
  return [typeof value === 'number' ? value : value.left, repeated, ...(spent === undefined ? [] : [spent])]
}

test('applies a write once when it is repeated with `once`', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const again = async (path: string, body: object): Promise<unknown[]> => [
    await told(post(port, path, body)),
    await told(post(port, path, body))
  ]
  t.deepEqual(await again('/budgets/ann', { grant: 500, once: 'payments/1' }), [[500, false], [500, true]])
  t.deepEqual(await again('/budgets/ann', { spend: 30, once: 'charges/1' }), [[470, false, true], [470, true, true]])
  t.deepEqual(await again('/budgets/ann', { spend: 30, once: 'charges/2', waitMs: 10 }), [[440, false, true], [440, true, true]])
  t.deepEqual(await again('/counters/calls', { increment: 2, once: 'calls/1' }), [[2, false], [2, true]])
  t.deepEqual(await again('/counters/calls', { decrement: 1, once: 'calls/2' }), [[1, false], [1, true]])
  t.deepEqual(
    (await read<{ value: unknown }>(port, '/registers/payments%2F1')).value,
    { budget: 'ann', grant: 500 },
    'its note can be read'
  )
})

test('leaves no note when a write fails, and refuses the same note for another write', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  t.deepEqual(await told(post(port, '/budgets/ann', { spend: 5, once: 'a' })), [0, false, false])
  for (const body of [{ grant: '5' }, { spend: '5' }, { spend: 0 }, { grant: 5, expire: 1 }]) {
    t.ok(((await told(post(port, '/budgets/ann', { ...body, once: 'a' }))) as number[])[0] as number >= 400, JSON.stringify(body))
  }
  t.deepEqual(await told(post(port, '/counters/calls', { increment: 1.5, once: 'a' })), [400, 'ERR_OPTION'])
  t.equal((await read<{ total: number }>(port, '/names')).total, 0)
  t.deepEqual(await told(post(port, '/budgets/ann', { grant: 5, once: 'a' })), [5, false])
  for (const [path, body] of [['ann', { grant: 6 }], ['ann', { spend: 5 }], ['bob', { grant: 5 }]] as const) {
    t.deepEqual(await told(post(port, `/budgets/${path}`, { ...body, once: 'a' })), [409, 'once'])
  }
  for (const more of [{ once: 1 }, { once: '' }, { onceMs: 5 }, { once: 'b', onceMs: 0 }, { once: 'b', onceMs: '5' }]) {
    t.equal(((await told(post(port, '/budgets/ann', { grant: 5, ...more }))) as number[])[0], 400, JSON.stringify(more))
  }
  t.equal((await told(post(port, '/budgets/ann', { reclaim: true, once: 'b' })) as number[])[0], 400)
  t.deepEqual(await told(ask(port, '/budgets/ann')), [5, false])
})

test('requests that wait for one charge spend it one time', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const waiting = Array.from({ length: 5 }, () => told(post(port, '/budgets/ann', { spend: 10, waitMs: 20_000, once: 'charge' })))
  await ask(port, '/alive')
  await post(port, '/budgets/ann', { grant: 100 })
  const answers = await Promise.all(waiting) as [number, boolean, boolean][]
  t.ok(answers.every(([left, , spent]) => left === 90 && spent))
  t.equal(answers.filter(([, repeated]) => !repeated).length, 1)
})

test('a charge waits for the rights that another host has', async (t) => {
  const data = scratchFolder()
  const listen = `unix://${join(data, 'link')}`
  const alpha = await served(t, 'alpha', '--http-write', '--listen', listen)
  await post(alpha.port, '/budgets/ann', { grant: 100 })
  const beta = await served(t, 'beta', '--http-write', '--connect', listen)
  t.deepEqual(await told(post(beta.port, '/budgets/ann', { spend: 10, waitMs: 20_000, once: 'charge' })), [90, false, true])
})

test('answers a grant with `peers` after that many acknowledgements, and allows resending until then', async (t) => {
  const listen = `unix://${join(scratchFolder(), 'link')}`
  const alpha = await served(t, 'alpha', '--http-write', '--listen', listen)
  const pay = async (body: object): Promise<unknown[]> => {
    const { status, body: text } = await post(alpha.port, '/budgets/ann', body)
    const { code, written, granted } = JSON.parse(text) as { code?: string; written?: boolean; granted?: number }
    return [status, code ?? granted, written]
  }
  t.deepEqual(await pay({ grant: 5, once: 'payment', peers: 1 }), [504, 'ERR_TIMEOUT', true], 'nobody else is there')
  const beta = await served(t, 'beta', '--connect', listen)
  await beta.host.says(/connected to alpha/)
  t.deepEqual(await pay({ grant: 5, once: 'payment', peers: 1 }), [200, 5, undefined])
  t.deepEqual(await told(ask(beta.port, '/budgets/ann')), [5, false], 'and the other host has it by then')
  t.deepEqual(await pay({ spend: 2, peers: 1 }), [200, 5, undefined])
  t.deepEqual(await told(ask(beta.port, '/budgets/ann')), [3, false])
  for (const peers of [0, '1', 1.5]) t.deepEqual((await pay({ grant: 5, peers }))[0], 400)
  const ended = pay({ grant: 1, peers: 2 })
  await ask(alpha.port, '/alive')
  alpha.host.signal('SIGTERM')
  t.deepEqual(await ended, [503, 'ERR_CLOSED', true])
})

test('gives the same answer to an emit with or without a journal when the host stops', async (t) => {
  const { host, port } = await served(t, 'alpha', '--http-write', '--journal', scratchFolder())
  const waiting = post(port, '/bus/greet', { settleMs: 20_000 })
  await ask(port, '/alive')
  host.signal('SIGTERM')
  const { message, written } = JSON.parse((await waiting).body) as { message: string; written: boolean }
  t.deepEqual(
    [message, written],
    ['the event was emitted, but this host ended before all hosts acknowledged it; do not repeat it.', true]
  )
})

test('remembers notes of writes after a crash', async (t) => {
  const data = scratchFolder()
  for (let i = 0; i < 5; i += 1) {
    const { host, port } = await served(t, 'alpha', '--http-write', '--journal', data)
    const sent = Array.from(
      { length: 20 },
      (_, j) => post(port, '/budgets/ann', { grant: 1, once: `payments/${i}/${j}` }).catch(() => null)
    )
    await sent[i]
    host.signal('SIGKILL')
    await Promise.all([host.end, ...sent])
    const next = await served(t, 'alpha', '--http-write', '--journal', data)
    for (let j = 0; j < 20; j += 1) await post(next.port, '/budgets/ann', { grant: 1, once: `payments/${i}/${j}` })
    t.deepEqual(await told(ask(next.port, '/budgets/ann')), [20 * (i + 1), false])
    next.host.signal('SIGTERM')
    await next.host.end
  }
})

test('warns against resending an unacknowledged grant when it has no `once`', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  t.match((await post(port, '/budgets/ann', { grant: 5, peers: 1 })).body, /Do not send it again/)
  t.match((await post(port, '/budgets/ann', { grant: 5, peers: 1, once: 'a' })).body, /Send it again with the same once/)
})

/** The arguments of the events that a host of the built program heard since it started, its own among them. */
async function emitted(t: Test, port: number): Promise<unknown[]> {
  await post(port, '/bus/last', {})
  const { text } = events(t, port, '/bus?old=1')
  await until(() => text().includes('"name":"last"'))
  return [...text().matchAll(/"name":"order","args":(\[.*?\]),"host"/g)].map(([, args = '']) => JSON.parse(args) as unknown)
}

test('emits an event once when it is posted repeatedly with `once`', async (t) => {
  const { port } = await served(t, 'alpha', '--http-write')
  const emit = async (body: object): Promise<unknown[]> => {
    const { status, body: text } = await post(port, '/bus/order', body)
    const { code, repeated = false } = JSON.parse(text) as { code?: string; repeated?: boolean }
    return [status, code ?? repeated]
  }
  t.deepEqual(await emit({ args: [1, { to: 'ann' }], once: 'orders/1' }), [200, false])
  t.deepEqual(await emit({ args: [1, { to: 'ann' }], once: 'orders/1' }), [200, true])
  t.deepEqual(await emit({ args: [2], once: 'orders/1' }), [409, 'once'], 'another event needs another note')
  t.deepEqual(await emit({ args: ['x'.repeat(16_000)], once: 'orders/2' }), [200, false], 'the note of a large event is small')
  for (const wrong of [
    { once: 1 },
    { once: '' },
    { once: 'x'.repeat(300) },
    { onceMs: 5 },
    { once: 'a', onceMs: 0 },
    { once: 'a', args: ['x'.repeat(20_000)] }
  ]) {
    t.equal((await emit({ args: [3], ...wrong }))[0], 400, JSON.stringify(wrong).slice(0, 40))
  }
  t.deepEqual(await emit({ args: [4], once: 'a' }), [200, false], 'and what was refused has left no note')
  t.deepEqual((await emitted(t, port)).map((args) => (args as unknown[])[0]).map((arg) => String(arg).slice(0, 3)), [
    '1',
    'xxx',
    '4'
  ])
})

test('remembers notes of events after a crash', async (t) => {
  const data = scratchFolder()
  const listen = `unix://${join(data, 'link')}`
  const beta = await served(t, 'beta', '--http-write', '--listen', listen)
  const start = (): ReturnType<typeof served> =>
    served(t, 'alpha', '--http-write', '--journal', join(data, 'alpha'), '--connect', listen)
  const send = (port: number, i: number): Promise<unknown> => post(port, '/bus/order', { args: [i], once: `orders/${i}` })
  const first = await start()
  const sent = Array.from({ length: 50 }, (_, i) => send(first.port, i).catch(() => null))
  await sent[10]
  first.host.signal('SIGKILL')
  await Promise.all([first.host.end, ...sent])
  const next = await start()
  for (let i = 0; i < 50; i += 1) await send(next.port, i)
  await post(next.port, '/bus/order', { args: ['end'], settleMs: 20_000 })
  const heard = (await emitted(t, beta.port)).map((args) => (args as unknown[])[0])
  t.deepEqual([...heard].sort((a, b) => Number(a) - Number(b)), [...Array.from({ length: 50 }, (_, i) => i), 'end'])
})
