/**
 * `/metrics` of the built program: the text format of Prometheus, and figures that are counters to it.
 */
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { newHost } from '../../addons/journal/level/indexed-db.js'
import { scratchFolder } from '../support/scratch.js'
import { limits } from '../../lib/base/limits.js'
import { createNode, type GossipNode } from '../../addons/entries/node.js'
import { run } from '../support/built.js'
import { ask, post, read, served, until } from '../support/requests.js'
import { closeAtEnd } from '../support/nodes.js'

test('metrics are in the text format of Prometheus, with the figures of each peer', async (t) => {
  const { host, port } = await served(
    t,
    'α',
    '--http-write',
    '--listen',
    'tcp://127.0.0.1:0',
    '--expect',
    'β',
    '--limit',
    'cellsMax=1000'
  )
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  const other = createNode({ host: 'β', connect: [uri] })
  t.teardown(() => other.close())
  await host.says(/coherent: everyone/)
  await post(port, '/counters/calls', { increment: 1 })
  await until(() => other.store.counter('calls').value === 1)
  const { status, body, headers } = await ask(port, '/metrics')
  t.equal(status, 200)
  t.match(String(headers['content-type']), /^text\/plain; version=0\.0\.4/)
  const value = (name: string): number => Number(new RegExp(`^${name.replace(/[{}]/g, '\\$&')} (.*)$`, 'm').exec(body)?.[1])
  t.equal(value('pull_gossip_coherent{host="α"}'), 1)
  // Before the first scrape nothing was measured.
  t.notOk(value('nodejs_eventloop_lag_min_seconds{host="α"}') > 3_600, 'the event loop did not stand still for centuries')
  t.equal(value('pull_gossip_names{kind="counter",host="α"}'), 1)
  t.equal(value('pull_gossip_peer_connected{peer="β",host="α"}'), 1)
  t.equal(value('pull_gossip_peer_sent_changes_total{peer="β",host="α"}'), 1)
  t.ok(value('pull_gossip_sent_bytes_total{host="α"}') > 100)
  t.match(body, /^# TYPE pull_gossip_sent_bytes_total counter$/m)
  t.equal(value('pull_gossip_held_bytes{host="α"}'), (await read<{ bytes: number }>(port, '/stats')).bytes)
  t.deepEqual(['pull_gossip_max_cells', 'pull_gossip_held_max_bytes'].map((name) => value(`${name}{host="α"}`)), [
    1_000,
    limits.bytesMax
  ], 'what alarms compare with')
  const { version } = await read<{ version: string }>(port, '/stats')
  t.equal(version, (await run(['--version'])).out.trim())
  t.equal(value(`pull_gossip_info{version="${version}",host="α"}`), 1)
  const lines = body.trim().split('\n').filter((line) =>
    line !== '' && !/^(# (HELP|TYPE) [a-z\d_:]+ .+|[a-z\d_]+(\{.*\})? (NaN|[-+]Inf|[-+.e\d]+))$/.test(line)
  )
  t.deepEqual(lines, [], 'every line is a comment or a figure')
})

test('logs and counts a write from a clock that is ahead, and keeps it unless --stamps is near', async (t) => {
  for (const flags of [[], ['--stamps', 'near']]) {
    const { host, port } = await served(t, `α${flags.length}`, '--listen', 'tcp://127.0.0.1:0', ...flags)
    const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
    const alarms = async (): Promise<unknown> =>
      /^pull_gossip_clock_alarms_total\S+ (.*)$/m.exec((await ask(port, '/metrics')).body)?.[1]
    t.equal(await alarms(), '0')
    const fast = createNode({ host: 'β', connect: [uri], now: () => Date.now() + 3_600_000, stamps: 'any' })
    t.teardown(() => closeAtEnd(fast))
    fast.store.on('undelivered', () => {}).register('motd').write('hello')
    await host.says(/A write of "β" is dated 3\d{3} seconds ahead/)
    t.equal(await alarms(), '1')
    t.equal((await read<{ cells: number }>(port, '/stats')).cells, flags.length === 0 ? 1 : 0)
  }
})

/** The figures that are counters to Prometheus, by name and labels. */
async function counters(port: number): Promise<Map<string, number>> {
  const { body } = await ask(port, '/metrics')
  const types = new Set([...body.matchAll(/^# TYPE (\S+) counter$/gm)].map(([, name = '']) => name))
  const figures = [...body.matchAll(/^([a-z_]+)(\{.*\})? (\S+)$/gm)].filter(([, name = '']) => types.has(name))
  return new Map(figures.map(([, name = '', labels = '', value]) => [`${name}${labels}`, Number(value)]))
}

test('never lowers a counter when a peer disconnects or later accepts refused changes', async (t) => {
  const { host, port } = await served(t, 'α', '--http-write', '--listen', 'tcp://127.0.0.1:0')
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  await post(port, '/batch', { counts: ['a', 'b', 'c', 'd'].map((name) => [name, 1]) })
  const join = async (cellsMax: number): Promise<GossipNode> => {
    const node = createNode({ host: 'β', connect: [uri], limits: { cellsMax } })
    t.teardown(() => closeAtEnd(node))
    await until(() => node.store.statistics().cells === Math.min(4, cellsMax))
    return node
  }
  const refused = 'pull_gossip_peer_refused_changes_total{peer="β",code="room",by="peer",host="α"}'
  const small = await join(2)
  let before = await counters(port)
  while (!before.has(refused)) before = await counters(port)
  t.equal(before.get(refused), 2)
  let node = small
  for (let i = 0; i < 2; i += 1) {
    await node.close()
    // Figures of a peer that is neither connected nor expected are not told.
    await until(async () => (await read<{ value: unknown[] }>(port, '/peers')).value.length === 0)
    const between = await counters(port)
    node = await join(100)
    const after = await counters(port)
    t.deepEqual([...before].filter(([key, value]) => (between.get(key) ?? value) < value || (after.get(key) ?? 0) < value), [])
    before = after
  }
  t.equal(before.get(refused), 2)
  t.ok((before.get('pull_gossip_peer_sent_changes_total{peer="β",host="α"}') ?? 0) >= 10, 'over all streams')
})

test('escapes host names in labels, and reports expected hosts as disconnected', async (t) => {
  const [name, other] = ['a"\\{x="1"} 7', 'b"} 1 # HELP\u202e']
  const { port } = await served(t, name, '--expect', other)
  const { body } = await ask(port, '/metrics')
  const [escaped, otherEscaped] = [name, other].map((text) => text.replaceAll('\\', '\\\\').replaceAll('"', '\\"'))
  t.ok(body.includes(`\npull_gossip_coherent{host="${escaped}"} 0\n`))
  t.ok(body.includes(`\npull_gossip_peer_connected{peer="${otherEscaped}",host="${escaped}"} 0\n`))
  const { value } = await read<{ value: { host: string; connected: boolean; kept: boolean }[] }>(port, '/peers')
  t.deepEqual(value.map(({ host, connected, kept }) => [host, connected, kept]), [[other, false, false]])
  t.match((await run(['peers', '--url', `http://127.0.0.1:${port}`])).out, /^b"\} 1 # HELP\\u202e +away/m)
})

test('refused links are counted from 0 on, each of them, however often one host with another key dials', async (t) => {
  const file = join(scratchFolder(), 'network.key')
  writeFileSync(file, 'a key that nobody can guess')
  const { host, port } = await served(t, 'α', '--key-file', file, '--listen', 'tcp://127.0.0.1:0')
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  const refusedBy = async (bound: string): Promise<number | undefined> =>
    (await counters(port)).get(`pull_gossip_links_refused_total{bound="${bound}",host="α"}`)
  for (const bound of ['key', 'net', 'name', 'peersMax', 'inboundMax', 'pendingMax'])
    t.equal(await refusedBy(bound), 0, `${bound} is there before the first refusal`)
  for (const start of ['first', 'second']) {
    const before = await refusedBy('key') ?? 0
    const other = createNode({
      host: 'β',
      connect: [uri],
      key: 'another key, which is wrong',
      limits: { backoffMsMin: 1, backoffMsMax: 20 }
    })
    t.teardown(() => other.close())
    let failures = 0
    other.on('backoff', () => {
      failures += 1
    })
    await until(() => failures >= 3)
    await other.close()
    await until(async () => (await refusedBy('key') ?? 0) >= before + failures)
    t.ok((await refusedBy('key') ?? 0) >= before + failures, `every dial of the ${start} start is counted`)
  }
  t.equal(host.out.match(/^.*refused 127\.0\.0\.1.*$/gm)?.length, 1, 'the log says so once')
})

test('adds up peers with generated names under one label', async (t) => {
  const { host, port } = await served(t, 'α', '--http-write', '--listen', 'tcp://127.0.0.1:0')
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  await post(port, '/counters/calls', { increment: 1 })
  const nodes = [newHost(), newHost(), randomUUID(), 'page-1'].map((name) => createNode({ host: name, connect: [uri] }))
  for (const node of nodes) t.teardown(() => closeAtEnd(node))
  await until(() => nodes.every(({ store }) => store.counter('calls').value === 1))
  const sent = 'pull_gossip_peer_sent_changes_total{peer="(unnamed)",host="α"}'
  const { body } = await ask(port, '/metrics')
  t.deepEqual([...new Set(body.match(/(?<=peer=")[^"]*/g))].sort(), ['(unnamed)', 'page-1'])
  t.ok(body.includes('\npull_gossip_peer_connected{peer="(unnamed)",host="α"} 3\n'))
  t.equal((await counters(port)).get(sent), 3)
  await nodes[0]?.close()
  await until(async () => (await read<{ peers: number }>(port, '/stats')).peers === 3)
  t.equal((await counters(port)).get(sent), 3, 'the counter does not fall when one of them leaves')
})
