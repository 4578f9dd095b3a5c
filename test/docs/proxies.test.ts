/**
 * Tests the proxy configurations of docs/addons/transports.md and docs/operations/http.md with real nginx and Caddy.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import { ServedNode } from '../../cli/host/endpoints.js'
import { blockWith } from './pages.js'
import { scratchFolder } from '../support/scratch.js'
import { createNode, ws } from '../../addons/entries/node.js'
import { Authority, skip as unsigned } from '../support/certificates.js'
import { eventually } from '../support/deadline.js'
import { lack } from '../support/lack.js'
import { closeAtEnd, nodeOf, until } from '../support/nodes.js'
import { freePort } from '../support/loopback.js'
import { ask, post, served, until as polled } from '../support/requests.js'

const nginx = blockWith('docs/addons/transports.md', 'proxy_pass')
const caddy = blockWith('docs/addons/transports.md', 'reverse_proxy')

/** How a proxy is started, and told to read its files again. */
type Proxy = { command: string; version: string; args: string[]; config: (port: number) => string; reload: string }

const proxies: Proxy[] = [
  {
    command: 'nginx',
    version: '-v',
    args: ['-p', '.', '-e', 'errors', '-c', 'config'],
    reload: 'nginx -p . -e errors -c config -s reload',
    config: (port) => `daemon off; pid pid; events {}
      http {
        server { listen 127.0.0.1:${port} ssl; ssl_certificate site.pem; ssl_certificate_key site.key; ${nginx} }
        access_log off; client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e; }`
  },
  {
    command: 'caddy',
    version: 'version',
    args: ['run', '--adapter', 'caddyfile', '--config', 'config'],
    // Without its interface for administration it is told nothing: it is started again.
    reload: '',
    // No authority of its own, which it would have the machine trust.
    config: (port) => `{
      admin off
      auto_https off
      skip_install_trust
    }
    ${
      caddy.replace(
        'example.org {',
        `https://example.org:${port}, https://127.0.0.1:${port} {\nbind 127.0.0.1\ntls site.pem site.key`
      )
    }`
  }
]

/** Runs a proxy in a folder. */
async function start(t: Test, { command, args }: Proxy, cwd: string, uri: string): Promise<() => Promise<unknown>> {
  const child = spawn(command, args, { cwd, stdio: 'ignore', env: { ...process.env, XDG_DATA_HOME: cwd, XDG_CONFIG_HOME: cwd } })
  t.teardown(() => {
    child.kill()
  })
  await eventually(() => opens(uri))
  return () => {
    child.kill()
    return once(child, 'exit')
  }
}

/** Whether a page of a site is let in, through the proxy. */
function opens(uri: string, origin?: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = new WebSocket(uri, {
      rejectUnauthorized: false,
      headers: { host: 'example.org' },
      ...(origin === undefined ? {} : { origin })
    })
    socket.on('error', () => resolve(false)).on('close', () => resolve(false)).on('message', () => {
      resolve(true)
      socket.terminate()
    })
  })
}

for (const proxy of proxies) {
  const { command, version, config, reload } = proxy
  const skip = lack(spawnSync(command, [version]).status === 0 ? null : `there is no ${command}`) || unsigned
  test(`hosts and pages replicate through ${command}, also after it reloads its configuration`, { skip }, async (t) => {
    const authority = new Authority()
    const { ca } = authority.of('site', { address: '127.0.0.1' })
    const host = new ServedNode(createNode({ host: 'web', mesh: true }))
    t.teardown(() => closeAtEnd(host))
    await host.open({ socket: null, http: { address: '127.0.0.1', port: 0, write: true, names: ['example.org'] } }, null)
    const port = await freePort()
    const uri = `wss://127.0.0.1:${port}/gossip`
    writeFileSync(join(authority.folder, 'config'), config(port).replaceAll('127.0.0.1:8080', new URL(host.url ?? '').host))
    const stop = await start(t, proxy, authority.folder, uri)
    t.deepEqual(
      [await opens(uri, 'https://example.org'), await opens(uri, 'https://example.com')],
      [true, false],
      'pages of the site are let in, and no others'
    )

    const far = nodeOf(t, 'far', { connect: uri, transports: { wss: ws({ ca }) }, limits: { backoffMsMin: 1 } })
    await far.ready()
    const both = async (value: number): Promise<void> => {
      for (const { store } of [far, host.node]) store.counter('calls').increment()
      await until(`both had ${value}`, () => [far, host.node].every(({ store }) => store.counter('calls').value === value))
      t.pass(`both hold ${value}`)
    }
    await both(2)
    if (reload !== '') t.equal(spawnSync(reload, { cwd: authority.folder, shell: true }).status, 0)
    else {
      await stop()
      await start(t, proxy, authority.folder, uri)
    }
    await both(4)
  })
}

const skip = lack(spawnSync('nginx', ['-v']).status === 0 ? null : 'there is no nginx')

test('nginx passes names with slashes and writes of pages to a host below a path', { skip }, async (t) => {
  const http = readFileSync(new URL('../../docs/operations/http.md', import.meta.url), 'utf8')
  const [location = ''] = /^location \/alpha\/.*?^}/ms.exec(http) ?? []
  const [cwd, host, port] = [
    scratchFolder(),
    await served(t, 'alpha', '--http-write', '--http-token', 'sesame'),
    await freePort()
  ]
  writeFileSync(
    join(cwd, 'config'),
    `daemon off; pid pid; events {}
    http {
      server { listen 127.0.0.1:${port}; ${location.replace(':8080', `:${host.port}`)} }
      access_log off; client_body_temp_path a; proxy_temp_path b; fastcgi_temp_path c; uwsgi_temp_path d; scgi_temp_path e; }`
  )
  const child = spawn('nginx', ['-p', '.', '-e', 'errors', '-c', 'config'], { cwd, stdio: 'ignore' })
  t.teardown(() => {
    child.kill()
  })
  await polled(() => ask(port, '/alpha/ready').then(() => true, () => false))
  const name = 'a/../b ?%é'
  const origin = `http://127.0.0.1:${port}`
  const path = `/alpha/counters/${encodeURIComponent(name)}?numbers=bigint`
  t.equal((await post(port, path, { increment: 1 }, { origin })).status, 401, 'not without the token')
  const { body } = await post(port, path, { increment: 1 }, { origin, authorization: 'Bearer sesame' })
  t.deepEqual(JSON.parse(body), { name, value: '1', coherent: true })
  t.match((await ask(port, '/alpha/')).body, /^<!doctype html>/)
})
