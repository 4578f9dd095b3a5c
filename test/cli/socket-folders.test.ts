/**
 * A command finds the host of its user, in whatever environment either was started; and no host loses its socket to another.
 */
import { spawn, spawnSync } from 'node:child_process'
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer } from 'node:net'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import type { HttpServer } from '../../cli/http/server.js'
import { HostSocket } from '../../cli/host/unix-socket.js'
import { program, run } from '../support/built.js'
import { host, lacks, Process, until } from '../support/processes.js'
import { scratchFolder } from '../support/scratch.js'

/** A user without an entry in the system's list, so that nobody else's hosts are in its folders. */
const uid = 54_000 + (process.pid % 1_000)
const asUser = ['setpriv', `--reuid=${uid}`, `--regid=${uid}`, '--clear-groups']
const missing = lacks([...asUser, process.execPath, program, '--version'])

/** A folder of that user's, which takes the part of /run/user/UID. */
function sessionOf(t: Test): string {
  const folder = scratchFolder()
  chownSync(folder, uid, uid)
  t.teardown(() => rmSync(`/tmp/pull-gossip-${uid}`, { recursive: true, force: true }))
  return folder
}

const { PATH } = process.env
const plainEnv = { PATH, HOME: '/' }

function ask(env: NodeJS.ProcessEnv, ...args: string[]): { status: number | null; out: string; err: string } {
  const [command = '', ...more] = [...asUser, process.execPath, program, ...args]
  const { status, stdout, stderr } = spawnSync(command, more, { env, encoding: 'utf8' })
  return { status, out: stdout.trim(), err: stderr }
}

test('a host of a login session is found by cron and services, and the other way round, by a user without a name', async (t) => {
  if (missing !== null) return t.skip(missing)
  const login = { ...plainEnv, XDG_RUNTIME_DIR: sessionOf(t) }
  const ofSession = new Process(t, [...asUser, ...host, 'session'], login)
  const ofCron = new Process(t, [...asUser, ...host, 'cron'], plainEnv)
  await Promise.all([ofSession.says(/its socket is/), ofCron.says(/its socket is/)])
  t.deepEqual(ask(plainEnv, 'counter', 'incr', 'x', '--host', 'session'), { status: 0, out: '1', err: '' }, 'from cron')
  t.deepEqual(ask(login, 'counter', 'incr', 'x', '--host', 'cron'), { status: 0, out: '1', err: '' }, 'from a session')
  t.match(ask(login, 'health').out, /^session is coherent/, 'without a name the host of the same environment is meant')
  ofSession.signal('SIGTERM')
  await ofSession.end()
  t.match(ask(login, 'health').out, /^cron is coherent/, 'or else the only one there is')
  ofCron.signal('SIGTERM')
  await ofCron.end()
  t.deepEqual(
    [readdirSync(`/tmp/pull-gossip-${uid}`), readdirSync(join(login.XDG_RUNTIME_DIR, 'pull-gossip'))],
    [[], []],
    'nothing is left'
  )
})

test('a host whose TMPDIR is too long for a socket has one in /tmp, where commands find it', async (t) => {
  if (missing !== null) return t.skip(missing)
  const folder = join(sessionOf(t), 'x'.repeat(90))
  mkdirSync(folder)
  chownSync(folder, uid, uid)
  const env = { ...plainEnv, TMPDIR: folder }
  const running = new Process(t, [...asUser, ...host, 'long'], env)
  await running.says(/its socket is \/tmp\/pull-gossip-/)
  t.deepEqual([env, plainEnv].map((one) => ask(one, 'counter', 'incr', 'x', '--host', 'long').out), ['1', '2'])
  running.signal('SIGTERM')
  await running.end()
})

test('a host is found after the logout of its session, and in the next session at its old place', async (t) => {
  if (missing !== null) return t.skip(missing)
  const session = sessionOf(t)
  const login = { ...plainEnv, XDG_RUNTIME_DIR: session }
  const lasting = new Process(t, [...asUser, ...host, 'lasting'], login)
  const [, path = ''] = await lasting.says(/its socket is (\S+)/)
  rmSync(session, { recursive: true })
  t.equal(ask(login, 'counter', 'incr', 'x', '--host', 'lasting').out, '1')
  mkdirSync(session)
  chownSync(session, uid, uid)
  await until('the socket is there again', () => (existsSync(path) ? true : null))
  t.equal(statSync(path).mode & 0o777, 0o600)
  t.equal(ask(plainEnv, 'counter', 'incr', 'x', '--socket', path).out, '2')
})

test('ignores the XDG_RUNTIME_DIR of another user when sudo or su left it', async (t) => {
  if (missing !== null) return t.skip(missing)
  const session = sessionOf(t)
  chownSync(session, 0, 0)
  chmodSync(session, 0o700)
  const changed = new Process(t, [...asUser, ...host, 'changed'], { ...plainEnv, XDG_RUNTIME_DIR: session })
  await changed.says(/its socket is \/tmp\/pull-gossip-/)
  t.equal(ask(plainEnv, 'counter', 'incr', 'x').out, '1')
})

test('root finds the host of a service that runs as another user, after those of its own', async (t) => {
  const inRun = `mount -t tmpfs tmpfs /run && mkdir -m 700 /run/pull-gossip && chown ${uid} /run/pull-gossip`
  const lacking = missing ?? lacks(['unshare', '-m', 'sh', '-c', inRun])
  if (lacking !== null) return t.skip(lacking)
  t.teardown(() => rmSync(`/tmp/pull-gossip-${uid}`, { recursive: true, force: true }))
  const name = `served-${uid}`
  const script = `${inRun}
    until_there() { until [ -S "$1" ]; do sleep 0.1; done; }
    ${asUser.join(' ')} "$@" ${name} & service=$!; until_there /run/pull-gossip/${name}.sock
    "$0" ${program} counter incr of-service --host ${name}
    "$@" ${name} & own=$!; until_there /tmp/pull-gossip-0/${name}.sock
    "$0" ${program} counter get of-service --host ${name}
    kill $service $own; wait; echo over`
  const root = new Process(t, ['unshare', '-m', 'sh', '-c', script, ...host], plainEnv)
  await root.end()
  t.deepEqual(root.text.match(/^(\d|over|.*no host.*)$/gm), ['1', '0', 'over'])
})

test(
  'ignores an XDG_RUNTIME_DIR that cannot be created',
  { skip: existsSync('/proc/self') ? false : 'there is no /proc' },
  async (t) => {
    const elsewhere = new Process(t, [...host, 'elsewhere'], { ...plainEnv, XDG_RUNTIME_DIR: '/proc/pull-gossip/nothing' })
    await elsewhere.says(/its socket is /)
    elsewhere.signal('SIGTERM')
    t.deepEqual(await elsewhere.end(), { code: 0, signal: null })
  }
)

test('a host starts where a folder for its sockets is on a disk that is read-only or full', async (t) => {
  if (missing !== null) return t.skip(missing)
  const shared = `/tmp/pull-gossip-${uid}`
  const session = sessionOf(t)
  mkdirSync(shared, { mode: 0o700 })
  chownSync(shared, uid, uid)
  const dying = `require('node:net').createServer().listen('${shared}/killed@0.sock', () => process.kill(process.pid, 'SIGKILL'))`
  t.equal(spawnSync(process.execPath, ['-e', dying]).signal, 'SIGKILL')
  const login = { ...plainEnv, XDG_RUNTIME_DIR: session }
  const readOnly = 'mount --bind "$0" "$0" && mount -o remount,bind,ro "$0"'
  const full = `mount -t tmpfs -o nr_inodes=1,mode=700,uid=${uid} tmpfs "$0"`
  for (const [mount, env] of [[readOnly, login], [readOnly, plainEnv], [full, login]] as const) {
    const mounted = ['unshare', '-m', 'sh', '-c', `${mount} && exec "$@"`, shared, ...asUser]
    const lacking = lacks([...mounted, 'true'])
    if (lacking !== null) return t.skip(lacking)
    const contained = new Process(t, [...mounted, ...host, 'contained', '--listen', 'tcp://127.0.0.1:0'], env)
    await contained.says(/listens at tcp:/)
    if (env === login) t.equal(ask(env, 'counter', 'get', 'x', '--host', 'contained').out, '0', mount)
    contained.signal('SIGTERM')
    t.deepEqual(await contained.end(), { code: 0, signal: null })
  }
})

test('a host that is too busy to accept connections keeps its socket', async (t) => {
  const folder = scratchFolder()
  const path = join(folder, 'busy')
  // A process that is stopped accepts nothing: its queue is full after a few connections.
  const script = `const server = require('net').createServer().listen({ path: ${
    JSON.stringify(path)
  }, backlog: 1 }, () => console.log('up'))`
  const busy = new Process(t, [process.execPath, '-e', script], plainEnv)
  await busy.says(/up/)
  busy.signal('SIGSTOP')
  const filler = spawn(process.execPath, [
    '-e',
    `for (let i = 0; i < 8; i++) require('net').connect(${
      JSON.stringify(path)
    }).on('error', () => {}); setTimeout(() => {}, 60000); console.log('full')`
  ], { stdio: ['ignore', 'pipe', 'ignore'] })
  t.teardown(() => filler.kill('SIGKILL'))
  await new Promise((resolve) => filler.stdout.once('data', resolve))
  const { code, err } = await run(['host', '--host', 'new', '--socket', path])
  t.deepEqual([code, /a host listens at .* already/.test(err)], [1, true], err)
})

test('creates all sockets when several hosts start together and clean up after a kill', async (t) => {
  const path = join(sessionOf(t), 'killed.sock')
  const dying = `require('node:net').createServer().listen(${JSON.stringify(path)}, () => process.kill(process.pid, 'SIGKILL'))`
  t.equal(spawnSync(process.execPath, ['-e', dying]).signal, 'SIGKILL')
  const server = createHttpServer()
  const socket = new HostSocket(path, () => ({ http: server, close: async () => void server.close() }) as unknown as HttpServer)
  const opened = socket.open()
  // Another host is just removing what the killed ones left.
  rmSync(path)
  await opened
  t.ok(existsSync(path))
  await socket.close()
})

test('leaves the socket of a newer host in place when it stops', async (t) => {
  const folder = scratchFolder()
  const path = join(folder, 'socket')
  const old = new Process(t, [...host, 'old', '--socket', path], plainEnv)
  await old.says(/its socket is/)
  rmSync(path)
  const newer = createServer((socket) => socket.end()).listen(path)
  await new Promise((resolve) => newer.once('listening', resolve))
  const { ino } = statSync(path)
  old.signal('SIGTERM')
  t.deepEqual(await old.end(), { code: 0, signal: null })
  t.equal(statSync(path).ino, ino)
  newer.close()
})

test('a command waits for a host that is just starting, and says so when none comes', async (t) => {
  const early = run(['counter', 'incr', 'calls', '--host', 'starting'])
  const { hosted } = await import('../support/built.js')
  await hosted(t, 'starting')
  t.deepEqual(await early, { code: 0, signal: null, out: '1\n', err: '' })
  const { code, out, err } = await run(['counter', 'get', 'calls', '--json', '--host', 'nobody'])
  t.deepEqual([code, out], [4, ''])
  t.match(err, /^pull-gossip: no host "nobody" runs here .*\n$/)
})
