/**
 * Tests event streams: slow readers, gaps, resuming, and the limit on readers.
 */
import test, { type Test } from 'tape'
import { argsMax, newsMax, patternMax, requestBytesMax, settleMsMax, watchersMax } from '../../cli/common/limits.js'
import { createNode, type GossipNode } from '../../addons/entries/node.js'
import { program, run } from '../support/built.js'
import { Program } from '../support/program.js'
import { ask, events, post, read, relayed, served, until } from '../support/requests.js'
import { codeOf } from '../support/stores.js'

/** A host of the built program, and a node of this process that is connected to it and emits what others hear there. */
async function pair(t: Test): Promise<{ host: Program; port: number; other: GossipNode; uri: string }> {
  const { host, port } = await served(t, 'α', '--http-write', '--listen', 'tcp://127.0.0.1:0')
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  const other = createNode({ host: 'β', connect: [uri] })
  t.teardown(() => other.close())
  await other.ready()
  return { host, port, other, uri }
}

/** A reader that stalls uses the host's Unix socket, whose buffers hold about 200 kB. Those of TCP grow to many megabytes. */
async function socketOf(host: Program): Promise<string> {
  return (await host.says(/its socket is (.+)\n/))[1] ?? ''
}

test('answers that an emit is not settled when the buffer has dropped events before a peer had them', async (t) => {
  const flags = ['--http-write', '--listen', 'tcp://127.0.0.1:0', '--expect', 'β', '--limit', 'bufferMax=2']
  const { host, port } = await served(t, 'α', ...flags)
  for (const number of [1, 2, 3]) await post(port, '/bus/order', { args: [number] })
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  const other = createNode({ host: 'β', connect: [uri] })
  t.teardown(() => other.close())
  await other.ready()
  const emit = async (): Promise<unknown[]> => {
    const { status, body } = await post(port, '/bus/order', { settleMs: settleMsMax })
    return [status, (JSON.parse(body) as { settled?: unknown }).settled]
  }
  t.deepEqual([await emit(), await emit()], [[200, false], [200, true]])
})

test('reports only the expiries that pass its filters when a reader gives names and kind', async (t) => {
  const { port, other: { store } } = await pair(t)
  const { text } = events(t, port, '/events?names=calls*&kind=counter')
  await until(() => text().includes('event: host'))
  const expire = Date.now() + 500
  store.counter('other').increment(1, { expire })
  store.register('calls').write(1, { expire })
  store.counter('calls').increment(1, { expire: expire + 1 })
  const wanted = '{"kind":"counter","name":"calls"}'
  await until(() => text().includes(wanted))
  t.deepEqual(text().match(/(?<=event: expire\ndata: ).*/g), [wanted])
})

test('sends only the newest change of each name when a reader stalls', async (t) => {
  const { host, port } = await served(t, 'α', '--http-write')
  const rounds = 30
  // Texts whose characters take two bytes and three: both ends must count the same.
  for (const sign of ['x', 'é', '漢']) {
    const { response, text } = events(t, await socketOf(host), `/events?names=n*${encodeURIComponent(sign)}&kind=counter`)
    const answer = await response
    await until(() => text().includes('event: host'))
    answer.pause()
    const names = 500
    const counts = Array.from({ length: names }, (_, i) => [`n${i}-${sign.repeat(80)}`, 1])
    for (let round = 0; round < rounds; round += 1) await post(port, '/batch', { counts: [...counts, ['other', 1]] })
    answer.resume()
    const values = (): Map<string, string> =>
      new Map([...text().matchAll(/"name":"(n\d+)-.*?".*?"value":"(\d+)"/g)].map(([, name = '', value = '']) => [name, value]))
    const newest = (): number => [...values().values()].filter((value) => value === String(rounds)).length
    await until(() => newest() === names)
    t.equal(newest(), names, 'the newest of every name came')
    const told = text().match(/event: change/g)?.length ?? 0
    t.ok(told < (names * rounds) / 2, `${told} of ${names * rounds} changes were told`)
    t.notOk(text().includes('"other"'), 'and of the names that were asked for only')
    await post(port, `/counters/n-late${encodeURIComponent(sign)}`, { increment: 1 })
    await until(() => text().includes('n-late'))
    t.ok(text().includes('n-late'), 'and then what comes')
  }
})

type HeardEvent = { name: string; args: unknown[]; host: string }

/** The events in a stream of a bus. */
function heardIn(text: string): HeardEvent[] {
  return [...text.matchAll(/^event: heard\ndata: ([^\n]*)\n\n/gm)].map(([, json = '']) => JSON.parse(json) as HeardEvent)
}

test('streams posted events by pattern, and buffered events with `old`', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const [all, some] = [events(t, port, '/bus'), events(t, port, '/bus?names=c*l')]
  await until(() => [all, some].every(({ text }) => text().endsWith('event: host\ndata: {"host":"α"}\n\n')))
  const { status, body } = await post(port, '/bus/call', { args: ['é\n\u2028', { __proto__: 1, deep: [null] }] })
  t.deepEqual([status, JSON.parse(body)], [200, { name: 'call', connected: 0, drained: true, settled: null, coherent: true }])
  for (const name of ['a/b', '__proto__', 'error', '<img src=x onerror=alert(1)>', 'ä\u0000\n', 'cool'])
    t.equal((await post(port, `/bus/${encodeURIComponent(name)}`, {})).status, 200)
  await until(() => heardIn(all.text()).length === 7 && heardIn(some.text()).length === 2)
  t.deepEqual(heardIn(all.text()).map(({ name }) => name), [
    'call',
    'a/b',
    '__proto__',
    'error',
    '<img src=x onerror=alert(1)>',
    'ä\u0000\n',
    'cool'
  ])
  t.deepEqual(heardIn(some.text()).map(({ name, args, host }) => [name, args, host]), [
    ['call', ['é\n\u2028', { deep: [null] }], 'α'],
    ['cool', [], 'α']
  ])
  const old = events(t, port, '/bus?old=1&names=cool')
  await until(() => heardIn(old.text()).length === 1)
  t.equal(heardIn(old.text())[0]?.name, 'cool')
  t.equal((await read<{ total: number }>(port, '/names')).total, 0, 'and no name of the store came of it')
  const { body: figures } = await ask(port, '/metrics')
  const figure = (name: string): string | undefined =>
    new RegExp(`^pull_gossip_bus_${name}_events_total.* (\\d+)$`, 'm').exec(figures)?.[1]
  t.deepEqual(['emitted', 'heard', 'missed', 'dropped'].map(figure), ['7', '7', '0', '0'])
})

test('refuses invalid events, and emits none of them', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const deep = JSON.parse('['.repeat(100) + ']'.repeat(100)) as unknown
  const improper: [string, unknown, number][] = [
    ['/bus/x', [], 400],
    ['/bus/x', null, 400],
    ['/bus/x', { args: {} }, 400],
    ['/bus/x', { args: 'a' }, 400],
    ['/bus/x', { arg: [] }, 400],
    ['/bus/x', { args: ['x'.repeat(20_000)] }, 400],
    ['/bus/x', { args: [deep] }, 400],
    ['/bus/x', { args: Array.from({ length: argsMax + 1 }, () => 1) }, 400],
    [`/bus/${'x'.repeat(16_384)}`, { args: [] }, 431],
    ['/bus/', { args: [] }, 400],
    ['/bus/x', { settleMs: 0 }, 400],
    ['/bus/x', { settleMs: settleMsMax + 1 }, 400],
    ['/bus/x', { settleMs: '5' }, 400],
    ['/bus', { args: [] }, 405],
    ['/bus/x/y', { args: [] }, 404],
    ['/bus/x', { args: ['x'.repeat(requestBytesMax)] }, 413]
  ]
  for (const [path, body, status] of improper)
    t.equal((await post(port, path, body)).status, status, `${path.slice(0, 20)} ${JSON.stringify(body).slice(0, 40)}`)
  t.equal((await ask(port, '/bus/x')).status, 405, 'one event is not read')
  t.equal((await ask(port, `/bus?names=${'*'.repeat(patternMax + 1)}`)).status, 400)
  t.equal((await ask(port, '/bus/x', { method: 'DELETE' })).status, 405)
  t.equal((await ask(port, '/bus', { method: 'HEAD' })).status, 405)
  t.equal((await read<{ cells: number }>(port, '/stats')).cells, 0)
})

test('reports the lost events and sends the newest when a listener stalls', async (t) => {
  const { host, port, other } = await pair(t)
  const [slow, quick] = [events(t, await socketOf(host), '/bus?names=e'), events(t, port, '/bus')]
  const answer = await slow.response
  await until(() => [slow, quick].every(({ text }) => text() !== ''))
  answer.pause()
  // These have a fifth more characters than the host holds.
  const count = 18_000
  for (let i = 1; i <= count; i += 1) {
    if (!other.bus.emit('e', i, 'é'.repeat(500))) await other.bus.drained()
    if (i % 4 === 0) other.bus.emit('other')
  }
  await until(() => quick.text().includes(`[${count},`))
  t.equal(heardIn(quick.text()).length, count * 1.25, 'who keeps up hears all')
  t.notOk(quick.text().includes('skipped'))
  answer.resume()
  await until(() => slow.text().includes(`[${count},`))
  const numbers = heardIn(slow.text()).map(({ args }) => Number(args[0]))
  const skips = [...slow.text().matchAll(/event: skipped\ndata: \{"events":(\d+)\}/g)].map(([, events]) => Number(events))
  t.equal(skips.length, 1)
  t.equal(numbers.length + (skips[0] ?? 0), count, `${skips[0]} were lost, and told`)
  t.ok(numbers.every((n, i) => i === 0 || n > (numbers[i - 1] ?? 0)), 'in order')
  t.notOk(slow.text().includes('"other"'), 'and what it did not ask for is neither told nor counted')
})

test('delivers a whole burst of another host, and reports dropped events as a gap', async (t) => {
  const { port, other, uri } = await pair(t)
  const listener = events(t, port, '/bus?names=n*')
  await until(() => listener.text() !== '')
  const burst = 20_000
  for (let i = 1; i <= burst; i += 1) other.bus.emit('né', i)
  await until(() => listener.text().includes(`[${burst}]`) && listener.text().endsWith('\n\n'))
  const numbers = heardIn(listener.text()).map(({ args }) => Number(args[0]))
  t.equal(numbers.length, burst)
  t.ok(numbers.every((n, i) => n === i + 1), 'in order')
  t.notOk(listener.text().includes('skipped'))

  // While they are apart, more than is kept.
  const gone = new Promise((resolve) => other.store.once('disconnect', resolve))
  other.disconnect('α')
  await gone
  for (let i = 1; i <= 1_500; i += 1) other.bus.emit('n', -i)
  other.connect(uri)
  await until(() => listener.text().includes('[-1500]'))
  const [, gap = '{}'] = /event: gap\ndata: (.*)/.exec(listener.text()) ?? []
  const { from, to, host: whose } = JSON.parse(gap) as { from: number; to: number; host: string }
  t.deepEqual([whose, from, to], ['β', burst + 1, burst + 500])
  await other.bus.settled().then(() => t.fail('dropped events were confirmed'), (error) => t.equal(codeOf(error), 'ERR_UNSENT'))
  t.match((await ask(port, '/metrics')).body, /^pull_gossip_bus_missed_events_total\{.*\} 500$/m)
})

test('resumes /bus by the last event id, and reports what is lost', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const idOf = (text: string): string => [...text.matchAll(/^id: (.*)$/gm)].at(-1)?.[1] ?? ''
  const numbers = (text: string): unknown[] => heardIn(text).map(({ args }) => args[0])
  const first = events(t, port, '/bus?names=n')
  await until(() => first.text() !== '')
  const before = idOf(first.text())
  for (const [name, i] of [['n', 1], ['other', 2], ['n', 3]] as const) await post(port, `/bus/${name}`, { args: [i] })
  await until(() => heardIn(first.text()).length === 2)
  ;(await first.response).destroy()
  await post(port, '/bus/n', { args: [4] })

  const [next, whole, asked] = [
    events(t, port, '/bus?names=n', { 'last-event-id': idOf(first.text()) }),
    events(t, port, '/bus', { 'last-event-id': before }),
    events(t, port, `/bus?lastEventId=${before}`)
  ]
  await post(port, '/bus/n', { args: [5] })
  await until(() => [next, whole, asked].every(({ text }) => numbers(text()).includes(5)))
  t.deepEqual([next, whole, asked].map(({ text }) => numbers(text())), [[4, 5], [1, 2, 3, 4, 5], [1, 2, 3, 4, 5]])
  t.notOk([next, whole, asked].some(({ text }) => text().includes('skipped')))

  const restarted = events(t, port, '/bus', { 'last-event-id': 'another-7' })
  await until(() => heardIn(restarted.text()).length === 5)
  t.match(restarted.text(), /event: skipped\ndata: \{"events":null\}/, 'of an earlier run nobody knows how much is gone')

  // More than is held goes by.
  for (let i = 0; i < 600; i += 1) await post(port, '/bus/big', { args: ['x'.repeat(16_000)] })
  const late = events(t, port, '/bus', { 'last-event-id': before })
  await until(() => late.text().includes('skipped') && heardIn(late.text()).length > 500)
  const gone = Number(/event: skipped\ndata: \{"events":(\d+)\}/.exec(late.text())?.[1])
  await until(() => gone + heardIn(late.text()).length === 605)
  t.equal(gone + heardIn(late.text()).length, 605, `${gone} are gone, and told`)
})

test('resumes /events by the last event id, and reports what is lost', async (t) => {
  const { port } = await served(t, 'α', '--http-write', '--limit', 'graceMs=900', '--limit', 'skewMsMax=60')
  const idOf = (text: string): string => [...text.matchAll(/^id: (.*)$/gm)].at(-1)?.[1] ?? ''
  const told = (text: string): string[] =>
    [...text.matchAll(/^event: change\ndata: .*"name":"(.*?)".*"value":"(.*?)"/gm)].map(([, name = '', value = '']) =>
      `${name} ${value}`
    )
  const add = (name: string): Promise<unknown> => post(port, `/counters/${name}`, { increment: 1 })
  await add('c0')
  const first = events(t, port, '/events?names=c*')
  await until(() => first.text() !== '')
  const before = idOf(first.text())
  for (const name of ['c1', 'c2', 'other']) await add(name)
  await until(() => told(first.text()).length === 2)
  ;(await first.response).destroy()
  for (const name of ['c2', 'c2', 'c3', 'more']) await add(name)
  const [next, whole, asked] = [
    events(t, port, '/events?names=c*', { 'last-event-id': idOf(first.text()) }),
    events(t, port, '/events?old=1', { 'last-event-id': before }),
    events(t, port, `/events?names=c*&lastEventId=${before}`)
  ]
  await until(() => [next, whole, asked].every(({ text }) => told(text()).length >= 2))
  await add('c4')
  await until(() => [next, whole, asked].every(({ text }) => text().includes('"c4"')))
  t.deepEqual([next, whole, asked].map(({ text }) => told(text())), [
    ['c2 3', 'c3 1', 'c4 1'],
    ['c1 1', 'other 1', 'c2 3', 'c3 1', 'more 1', 'c4 1'],
    ['c1 1', 'c2 3', 'c3 1', 'c4 1']
  ])
  t.notOk([next, whole, asked].some(({ text }) => text().includes('skipped')))

  for (const id of ['another-7-0', 'nonsense', `${idOf(next.text())}9`]) {
    const restarted = events(t, port, '/events', { 'last-event-id': id })
    await until(() => restarted.text().includes('"c4"'))
    t.match(restarted.text(), /event: skipped\ndata: \{"news":null\}/, 'of an earlier run nobody knows how much is gone')
    t.deepEqual(told(restarted.text()), ['c0 1', 'c1 1', 'other 1', 'c2 3', 'c3 1', 'more 1', 'c4 1'], 'so all values follow')
  }

  const ends = newsMax + 6
  const live = events(t, port, '/events')
  await until(() => live.text() !== '')
  // Long enough for each write to arrive before its end, on a busy machine too.
  for (let i = 0; i < ends; i += 1) await post(port, `/counters/end${i}`, { increment: 1, expire: Date.now() + 4_000 })
  await until(async () => (await read<{ found: number }>(port, '/names?search=end')).found === 0)
  // A name is unlisted at its end, but its event follows with the next sweep.
  await until(() => new RegExp(`event: expire\ndata: .*"end${ends - 1}"`).test(live.text()))
  const late = events(t, port, '/events', { 'last-event-id': before })
  await until(() => (late.text().match(/event: expire/g)?.length ?? 0) >= newsMax)
  t.match(late.text(), /event: skipped\ndata: \{"news":6\}/, 'news that are not held any longer are counted')
})

test('listen resumes when its connection breaks, and names reads all pages', async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const { url, cut } = await relayed(t, port)
  const listener = new Program(t, program, 'listen', '--url', url, '--count', '3')
  await until(() => listener.err.includes('listening at α'))
  await post(port, '/bus/n', { args: [1] })
  await listener.says(/n 1/)
  cut()
  await post(port, '/bus/n', { args: [2] })
  await post(port, '/bus/n', { args: [3] })
  t.deepEqual([await listener.end, listener.out], [{ code: 0, signal: null }, 'n 1  (α)\nn 2  (α)\nn 3  (α)\n'])

  await post(port, '/batch', { counts: Array.from({ length: 1_001 }, (_, i) => [`c${i}`, 1]) })
  t.equal((await run(['names', '--url', url])).out.trim().split('\n').length, 1_001)
  t.equal((await run(['counter', 'incr', '--url', url, '--', '..'])).out, '1\n')
  t.equal((await run(['counter', 'get', '--url', url, '--', '..'])).out, '1\n')
})

test('refuses a stream when watchersMax streams are open', async (t) => {
  const { port } = await served(t, 'α')
  const all = Array.from({ length: watchersMax }, (_, i) => events(t, port, ['/events', '/view', '/bus'][i % 3] ?? '').response)
  t.ok((await Promise.all(all)).every(({ statusCode }) => statusCode === 200), `${watchersMax} watch`)
  t.equal((await ask(port, '/events')).status, 503)
  const first = await all[0]
  first?.destroy()
  let status = 503
  for (let i = 0; i < 100 && status !== 200; i += 1) status = (await events(t, port, '/view').response).statusCode ?? 0
  t.equal(status, 200, 'one that went made room')
})

test('sends headers that stop proxies from buffering events', async (t) => {
  const { port } = await served(t, 'α')
  for (const path of ['/events', '/view', '/bus']) {
    const { headers } = await events(t, port, path).response
    t.deepEqual(
      [headers['content-type'], headers['cache-control'], headers['x-accel-buffering']],
      ['text/event-stream; charset=utf-8', 'no-store, no-transform', 'no'],
      path
    )
  }
})
