/**
 * `/alive`, `/ready` and `/health`, as a supervisor asks them: by address, without a token, and before any peer was met.
 */
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { join } from 'node:path'
import test from 'tape'
import { ServedNode } from '../../cli/host/endpoints.js'
import { createNode } from '../../addons/entries/node.js'
import { run } from '../support/built.js'
import { ask, post, raw, read, served, type Asked } from '../support/requests.js'
import { smallDisk } from '../support/small-disk.js'

/** The status of an answer, and its JSON. */
async function told(port: number, path: string, asked?: Asked): Promise<[number, unknown]> {
  const { status, body } = await ask(port, path, asked)
  return [status, body === '' ? null : JSON.parse(body) as unknown]
}

test('is alive and ready but not coherent when no peer was met yet', async (t) => {
  const { port } = await served(t, 'alone', '--expect', 'nobody')
  t.deepEqual(await told(port, '/alive'), [200, { alive: true }])
  t.deepEqual(await told(port, '/ready'), [200, { ready: true }])
  t.deepEqual(await told(port, '/ready', { method: 'HEAD' }), [200, null])
  t.equal((await ask(port, '/health')).status, 503)
})

test('probes need neither a token nor a known name; all else does', async (t) => {
  const { port } = await served(t, 'locked', '--http-token', 'sesame')
  for (const path of ['/alive', '/ready']) {
    for (const host of ['10.1.2.3:8080', 'pull-gossip.default.svc'])
      t.equal((await ask(port, path, { headers: { host } })).status, 200, `${path} at ${host}`)
    t.equal((await ask(port, path, { method: 'POST' })).status, 200, `${path} is asked by whatever method a load balancer sends`)
  }
  t.equal((await ask(port, '/health')).status, 401)
  t.equal(
    (await ask(port, '/health', { headers: { host: 'pull-gossip.default.svc', authorization: 'Bearer sesame' } })).status,
    421
  )
})

test('answers a health check that has no Host header, and still asks it for the token', async (t) => {
  const { port } = await served(t, 'locked', '--http-token', 'sesame')
  t.match(await raw(port, 'OPTIONS /health HTTP/1.0\r\nauthorization: Bearer sesame\r\n\r\n'), /^HTTP\/1\.1 200 /)
  t.match(await raw(port, 'OPTIONS /health HTTP/1.0\r\n\r\n'), /^HTTP\/1\.1 401 /)
  t.match(await raw(port, 'GET /health HTTP/1.0\r\norigin: http://evil.example\r\n\r\n'), /^HTTP\/1\.1 403 /)
})

test('a host whose disk is full is alive and not ready, until there is room', async (t) => {
  const data = smallDisk(t, '128k')
  if (data === null) return
  const { host, port } = await served(t, 'full', '--journal', data, '--http-write', '--limit', 'diskRetryMs=100')
  t.deepEqual(await told(port, '/ready'), [200, { ready: true }])
  const writable = async (): Promise<string | undefined> =>
    /^pull_gossip_writable\{host="full"\} (.*)$/m.exec((await ask(port, '/metrics')).body)?.[1]
  const health = async (...flags: string[]): Promise<[number | null, string]> => {
    const { code, out } = await run(['health', '--host', 'full', ...flags])
    return [code, out]
  }
  t.equal(await writable(), '1')
  t.match((await health()).join(' '), /^0 full is coherent since [^\n]+\n$/)
  writeFileSync(join(data, 'filler'), new Uint8Array(60_000))
  for (let i = 0, status = 200; status === 200 && i < 200; i += 1)
    ({ status } = await post(port, `/registers/r${i}`, { value: 'x'.repeat(5_000) }))
  t.deepEqual(await told(port, '/ready'), [503, { ready: false, why: 'the journal cannot be written' }])
  t.deepEqual(await told(port, '/alive'), [200, { alive: true }])
  t.equal((await post(port, '/health', {})).body, (await ask(port, '/health')).body, 'a POST that reads is no write')
  t.equal(await writable(), '0')
  const [status, { coherent, doubts, unwritable }] = await told(port, '/health') as [
    number,
    { coherent: boolean; doubts: unknown[]; unwritable: string }
  ]
  t.deepEqual([status, coherent, doubts], [200, true, []], 'peers are heard, which is all that the status says')
  t.match(unwritable, /no space left on device/)
  t.match(
    (await health()).join(' '),
    /^1 full is coherent since .*\n {2}writes are refused: .*the journal could not be written: .*no space left on device/
  )
  const [code, json] = await health('--json')
  t.deepEqual([code, (JSON.parse(json) as { unwritable: string }).unwritable], [1, unwritable])
  rmSync(join(data, 'filler'))
  await host.says(/the journal can be written again/)
  t.deepEqual(await told(port, '/ready'), [200, { ready: true }])
  t.deepEqual([await writable(), (await health())[0]], ['1', 0])
  t.notOk('unwritable' in await read<object>(port, '/health'))
})

test("is not ready while its peer's data is on its way, and is ready when that peer is out of reach", async (t) => {
  const sockets: Socket[] = []
  const peer = createServer((socket) => sockets.push(socket))
  await once(peer.listen(0, '127.0.0.1'), 'listening')
  const node = createNode({ host: 'new', connect: `tcp://127.0.0.1:${(peer.address() as AddressInfo).port}` })
  const host = new ServedNode(node)
  t.teardown(() => host.close())
  await once(peer, 'connection')
  await host.open({ socket: null, http: { address: '127.0.0.1', port: 0, write: true, names: [] } }, null)
  const port = Number(new URL(host.url ?? '').port)
  t.deepEqual(await told(port, '/ready'), [503, { ready: false, why: 'the host is catching up with its peers' }])
  t.deepEqual(await told(port, '/alive'), [200, { alive: true }])
  peer.close()
  for (const socket of sockets) socket.destroy()
  await new Promise((resolve) => node.on('backoff', resolve))
  t.deepEqual(await told(port, '/ready'), [200, { ready: true }])
})

test('a host whose store is closed is neither alive nor ready nor healthy', async (t) => {
  const node = createNode({ host: 'closed', mesh: true })
  const host = new ServedNode(node)
  t.teardown(() => host.close())
  await host.open({ socket: null, http: { address: '127.0.0.1', port: 0, write: true, names: [] } }, null)
  const port = Number(new URL(host.url ?? '').port)
  t.equal((await ask(port, '/health')).status, 200)
  await node.close()
  t.deepEqual(await told(port, '/alive'), [503, { alive: false, why: 'the store is closed' }])
  t.deepEqual(await told(port, '/ready'), [503, { ready: false, why: 'the store is closed' }])
  const [status, { coherent, closed }] = await told(port, '/health') as [number, { coherent: boolean; closed: boolean }]
  t.deepEqual([status, coherent, closed], [503, false, true])
})
