/**
 * Tests how the program serves clients at `/gossip`, and warns of departed authors.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { connectionsMax, departedBytesMin, departedMs, departedReviewMs } from '../../cli/common/limits.js'
import { scratchFolder } from '../support/scratch.js'
import { DepartedAuthors } from '../../cli/http/state/departed-authors.js'
import { createClient, type Client } from '../../addons/entries/client.js'
import { memory, type GossipNode } from '../../addons/entries/node.js'
import { env, run } from '../support/built.js'
import { memberOf, nodeOf } from '../support/nodes.js'
import { Program } from '../support/program.js'
import { ask, asOperator, operatorToken, read, served, until } from '../support/requests.js'

function clientOf(t: Test, port: number, query = '', origin?: string): Client {
  class Socket extends WebSocket {
    constructor(url: string, protocol: string) {
      super(url, protocol, { origin })
    }
  }
  const client = createClient({ connect: `ws://127.0.0.1:${port}/gossip${query}`, WebSocket: Socket })
  t.teardown(() => client.close())
  return client
}

/** Resolves with `'in'`, or with the message of the first failed dial. Closes the client. */
async function outcomeOf(client: Client): Promise<string> {
  const outcome = await new Promise<string>((resolve) => {
    client.on('backoff', (_, { error }) => resolve(error?.message ?? '')).ready().then(() => resolve('in'), () => {})
  })
  await client.close()
  return outcome
}

async function metricOf(port: number, name: string, label = ''): Promise<number> {
  const { body } = await ask(port, '/metrics')
  return Number(new RegExp(`^pull_gossip_${name}\\{${label}.*\\} (.*)$`, 'm').exec(body)?.[1])
}

/** Gives a node counters that an author wrote. A thousand of them take about 0.4 MB. */
async function fill(node: GossipNode, author: string, names: number): Promise<void> {
  const changes = Array.from(
    { length: names },
    (_, i) => JSON.stringify({ author, seq: i + 1, kind: 'counter', name: `n${i}`, body: 1 })
  )
  await node.store.importFrom(['{"pullGossip":"changes","version":1}', ...changes].join('\n'))
}

/** Reviews as often as a host does in this time. */
function pass(departed: DepartedAuthors, ms: number): [authors: number, isAlarming: boolean] {
  for (let passed = 0; passed < ms; passed += departedReviewMs) departed.review()
  return [departed.authors, departed.isAlarming]
}

test('applies the rules for origins, tokens and writing to clients', async (t) => {
  const [{ port }, reader] = await Promise.all([
    served(t, 'web', '--http-write', '--http-token', 'sesame', '--http-origin', 'https://shop.example'),
    served(t, 'reader')
  ])
  t.match(await outcomeOf(clientOf(t, port)), /ERR_RIGHT.*a bearer token is needed/)
  t.match(await outcomeOf(clientOf(t, port, '?token=wrong')), /the bearer token is not that of this host/)
  t.match(await outcomeOf(clientOf(t, port, '?token=sesame', 'https://other.example')), /--http-origin lets them in/)
  t.equal(await outcomeOf(clientOf(t, port, '?token=sesame', 'https://shop.example')), 'in')
  t.equal(await outcomeOf(clientOf(t, port, '?token=sesame', `http://127.0.0.1:${port}`)), 'in')
  t.match(await outcomeOf(clientOf(t, reader.port)), /was not reached/, 'without --http-write there is no /gossip')
})

test('refuses clients when it has a key, unless --http-clients lets them in', async (t) => {
  const file = join(scratchFolder(), 'network.key')
  writeFileSync(file, 'a key that nobody can guess')
  const flags = ['--http-write', '--key-file', file]
  const [closed, open] = await Promise.all([
    served(t, 'closed', ...flags),
    served(t, 'open', ...flags, '--http-clients', ...asOperator)
  ])
  const query = `?token=${operatorToken}`
  t.match(await outcomeOf(clientOf(t, closed.port)), /ERR_KEY/)
  await closed.host.says(/refused 127\.0\.0\.1: .*--http-clients/)
  t.equal(await outcomeOf(clientOf(t, open.port, query)), 'in')
  t.match(await outcomeOf(clientOf(t, open.port, query, 'https://other.example')), /have no access/, 'origins still count')
  nodeOf(t, 'page', { connect: `ws://127.0.0.1:${open.port}/gossip${query}` })
  await until(async () => await metricOf(open.port, 'links_refused_total', 'bound="key"') > 0)
  t.equal(await metricOf(open.port, 'peers'), 0, 'a host still needs the key')
  const { code, err } = await run(['host', '--host', 'a', '--http', '0', '--http-clients'])
  t.deepEqual([code, /--http-clients means nothing without --http and --http-write/.test(err)], [2, true], err)
})

test('lets clients write sets, pass an expiry and delete only as far as --client-right says', async (t) => {
  const refusedWith = async (...flags: string[]): Promise<string[]> => {
    const client = clientOf(t, (await served(t, `web${flags.length}`, '--http-write', ...flags)).port)
    const refused: string[] = []
    client.on('refused', ({ name }, code) => refused.push(`${name} ${code}`))
    client.counter('plain').increment()
    client.set('set').add('ann')
    client.counter('expiring').increment(1, { expire: Date.now() + 3_600_000 })
    client.delete({ kind: 'counter', name: 'deleted' })
    await client.settled().catch(() => {})
    return refused.sort()
  }
  t.deepEqual(await refusedWith(), ['deleted ERR_RIGHT', 'expiring ERR_RIGHT', 'set ERR_RIGHT'])
  t.deepEqual(await refusedWith('--client-right', 'sets, Expire'), ['deleted ERR_RIGHT'])
  t.deepEqual(await refusedWith('--client-right', 'delete', '--client-right', 'sets'), ['expiring ERR_RIGHT'])
})

test('refuses a --client-right that is unknown, or that no client could use', async (t) => {
  const file = join(scratchFolder(), 'network.key')
  writeFileSync(file, 'a key that nobody can guess')
  const web = ['--http', '0', '--http-write']
  const mistakes: [string[], RegExp][] = [
    [[...web, '--client-right', 'set'], /not "set"; did you mean sets\?/],
    [['--client-right', 'sets'], /means nothing without --http-write/],
    [[...web, '--key-file', file, '--client-right', 'sets'], /unless --http-clients/]
  ]
  for (const [flags, message] of mistakes) {
    const { code, err } = await run(['host', '--host', 'a', ...flags])
    t.deepEqual([code, message.test(err)], [2, true], err)
  }
})

test('serves more clients than HTTP connections, up to clientsMax, and counts them in its metrics', async (t) => {
  const clientsMax = connectionsMax + 20
  const { host, port } = await served(t, 'web', '--http-write', '--limit', `clientsMax=${clientsMax}`)
  const refused = (): Promise<number> => metricOf(port, 'links_refused_total', 'bound="clientsMax"')
  t.deepEqual([await metricOf(port, 'clients'), await refused()], [0, 0])
  const clients = Array.from({ length: clientsMax }, () => clientOf(t, port))
  for (const client of clients) client.counter('votes').increment()
  await Promise.all(clients.map((client) => client.settled()))
  t.equal((await read<{ value: number }>(port, '/counters/votes')).value, clientsMax)
  t.match(await outcomeOf(clientOf(t, port)), /^ERR_BYE: .*too many clients/)
  t.deepEqual([await metricOf(port, 'clients'), await refused(), await metricOf(port, 'peers')], [clientsMax, 1, 0])
  await clients[0]?.close()
  await until(async () => await metricOf(port, 'clients') < clientsMax)
  t.equal(await metricOf(port, 'clients'), clientsMax - 1)
  host.signal('SIGTERM')
  t.deepEqual(await host.end, { code: 0, signal: null }, 'the host ends well with clients')
})

test('counts an author as departed after an hour, and alarms only when they take much and more than half', async (t) => {
  const node = nodeOf(t, 'alpha')
  const departed = new DepartedAuthors(node)
  const hourMs = departedMs + departedReviewMs
  await fill(node, 'pod-1~a', 100)
  t.deepEqual(pass(departed, departedMs), [0, false], 'not within the hour')
  t.deepEqual(pass(departed, departedReviewMs), [1, false], 'a small store is no alarm')
  await fill(node, 'pod-2~a', 10_000)
  t.deepEqual(pass(departed, hourMs), [2, true])
  t.equal(departed.bytes, node.store.statistics().bytes)
  await fill(node, 'pod-2~a', 10_001)
  t.deepEqual(pass(departed, departedReviewMs), [1, false], 'an author that writes is not departed')
  for (let i = 0; i < 10_200; i += 1) node.store.counter(`n${i}`).increment()
  t.deepEqual([pass(departed, hourMs), departed.bytes > departedBytesMin], [[2, false], true], 'less than half is no alarm')
})

test('counts no quiet peer or member as departed, but their earlier lives and closed members', async (t) => {
  const network = memory()
  const alpha = memberOf(t, network, 'alpha', { mesh: 'passive' })
  const beta = memberOf(t, network, 'beta', { mesh: 'passive', connect: 'memory://alpha' })
  const far = memberOf(t, network, 'far', { mesh: 'passive', connect: 'memory://beta' })
  const plain = memberOf(t, network, 'plain', { connect: 'memory://alpha' })
  const departed = new DepartedAuthors(alpha)
  for (const { store } of [alpha, beta, far, plain]) store.counter('calls').increment()
  await until(() => alpha.store.counter('calls').value === 4 && alpha.members().some(({ host }) => host === 'far'))
  t.deepEqual(pass(departed, 2 * departedMs), [0, false])
  for (const host of ['alpha', 'far', 'plain']) await fill(alpha, `${host}~00`, 1)
  t.deepEqual(pass(departed, 2 * departedMs), [3, false], 'earlier lives')
  await far.close()
  await until(() => alpha.members().some(({ state }) => state === 'closed'))
  t.deepEqual([pass(departed, departedMs / 2), pass(departed, departedMs)], [[3, false], [4, false]], 'a closed member')
})

test('warns once in the log, and by a metric, when departed authors take more than half', async (t) => {
  const hurry = join(scratchFolder(), 'hurry.mjs')
  writeFileSync(
    hurry,
    `const every = setInterval
    globalThis.setInterval = (run, ms) => every(run, ms === ${departedReviewMs} ? 2 : ms)`
  )
  Program.env = { ...env, NODE_OPTIONS: `--import=${pathToFileURL(hurry).href}` }
  const starting = served(t, 'web', '--listen', 'tcp://127.0.0.1:0')
  Program.env = env
  const { host, port } = await starting
  t.equal(await metricOf(port, 'departed_bytes'), 0)
  const [, connect = ''] = await host.says(/ listens at (tcp:\S+)/)
  await fill(nodeOf(t, 'relay', { connect }), 'pod-1~a', 10_000)
  await host.says(/departed authors \(1\) take 100 % of what this host holds\. Give hosts a stable name and a journal/)
  await until(async () => await metricOf(port, 'departed_bytes') === await metricOf(port, 'held_bytes'))
  t.ok(await metricOf(port, 'departed_bytes') > departedBytesMin)
  t.equal(host.out.match(/departed/g)?.length, 1)
})
