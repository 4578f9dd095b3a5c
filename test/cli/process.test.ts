/**
 * Tests a host as a process: failed starts, readers of its log, signals, and failures of the
 * machine.
 */
import { spawn } from 'node:child_process'
import { appendFileSync, existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { connect, createServer, Server, type AddressInfo, type Socket } from 'node:net'
import { join, relative } from 'node:path'
import test from 'tape'
import { ServedNode } from '../../cli/host/endpoints.js'
import { scratchFolder } from '../support/scratch.js'
import { createNode } from '../../addons/node/create.js'
import { budget } from '../../addons/entries/kinds.js'
import { env, holds, hosted, listening, program, run, says } from '../support/built.js'
import { freePort } from '../support/loopback.js'
import { PipeReader } from '../support/pipe.js'
import { host, lacks, Process, until } from '../support/processes.js'
import { Program } from '../support/program.js'
import { counterOver } from '../support/requests.js'

const sockets = join(env['XDG_RUNTIME_DIR'] ?? '', 'pull-gossip')

test('a host whose port is taken ends with exit code 1, and leaves no socket', async (t) => {
  const other = createServer().listen(0, '127.0.0.1')
  await new Promise((resolve) => other.once('listening', resolve))
  t.teardown(() => other.close())
  const { port } = other.address() as AddressInfo
  for (const flags of [
    ['--listen', `tcp://127.0.0.1:${port}`],
    ['--http', String(port)],
    ['--listen', 'tcp://127.0.0.1:0', '--http', String(port)]
  ]) {
    const { code, err } = await run(['host', '--host', 'late', ...flags])
    t.equal(code, 1, flags.join(' '))
    t.match(err, /^pull-gossip: .*EADDRINUSE.*\n$/, 'in one line')
    t.deepEqual(readdirSync(sockets).filter((file) => file.startsWith('late')), [])
  }
})

test('keeps running without a log reader, and delivers waiting lines to the next reader', async (t) => {
  if (lacks(['sh', '-c', 'command -v mkfifo']) !== null) return t.skip('there is no mkfifo here')
  const log = new PipeReader(t, join(scratchFolder(), 'log'))
  const alpha = new Process(
    t,
    ['sh', '-c', 'exec "$@" > "$0" 2>&1', log.path, ...host, 'alpha', '--listen', 'tcp://127.0.0.1:0'],
    env
  )
  const text = await until('it listens', () => /listens at (\S+)[^]*its socket/.exec(log.read()))
  log.close()
  const beta = await hosted(t, 'beta', '--connect', text[1] ?? '')
  await beta.says(/connected to alpha/)
  t.equal(await says(t, ['counter', 'incr', 'calls', '--host', 'alpha']), '1', 'it answers')
  log.open()
  await until('the new reader has the line', () => /connected to beta/.exec(log.read()))
  t.pass('nothing is missing')
  alpha.signal('SIGTERM')
  t.deepEqual(await alpha.end(), { code: 0, signal: null }, 'and ends as ever')
})

test('a log that is not read does not stop a host: the oldest lines are dropped, and counted', async (t) => {
  const { LogWriter } = await import('../../cli/host/log-writer.js')
  const { logLinesMax } = await import('../../cli/common/limits.js')
  let [room, out] = [10, '']
  const log = new LogWriter((lines) => `${lines} dropped\n`, (bytes) => {
    if (room === 0) throw Object.assign(new Error('full'), { code: 'EAGAIN' })
    const taken = Math.min(room, bytes.length)
    room -= taken
    out += bytes.subarray(0, taken).toString()
    return taken
  })
  for (let i = 0; i <= logLinesMax + 5; i += 1) log.write(`line ${i}\n`)
  t.equal(out, 'line 0\nlin', 'a line may be written in part')
  room = Infinity
  await log.end()
  const lines = out.split('\n')
  t.deepEqual(lines.slice(0, 4), ['line 0', 'line 1', '5 dropped', 'line 7'])
  t.deepEqual([lines.length, lines.at(-2)], [logLinesMax + 3, `line ${logLinesMax + 5}`])
})

test('a host answers while its terminal is stopped, and writes its log once that goes on', async (t) => {
  const lacking = lacks(['script', '-qc', 'true', '/dev/null'])
  if (lacking !== null) return t.skip(lacking)
  const terminal = spawn('script', ['-qc', `exec ${host.join(' ')} shown --listen tcp://127.0.0.1:0`, '/dev/null'], {
    env: { ...env, SHELL: '/bin/sh' },
    stdio: ['pipe', 'pipe', 'ignore']
  })
  // The host ends with its terminal.
  t.teardown(() => terminal.kill('SIGKILL'))
  let text = ''
  terminal.stdout.setEncoding('utf8').on('data', (more: string) => {
    text += more
  })
  const [, uri = ''] = await until('it listens', () => /listens at (\S+)[^]*its socket/.exec(text))
  terminal.stdin.write('\u0013')
  const other = await hosted(t, 'other', '--connect', uri)
  await other.says(/connected to shown/)
  t.equal(await says(t, ['counter', 'incr', 'calls', '--host', 'shown']), '1')
  t.notOk(text.includes('connected to other'))
  terminal.stdin.write('\u0011')
  t.ok(await until('its log goes on', () => /connected to other/.exec(text)))
})

test('ignores SIGHUP when it has no terminal, as under nohup', async (t) => {
  const lasting = await hosted(t, 'lasting')
  lasting.signal('SIGHUP')
  t.equal(await says(t, ['counter', 'incr', 'calls', '--host', 'lasting']), '1')
  lasting.signal('SIGTERM')
  t.deepEqual(await lasting.end, { code: 0, signal: null })
})

test('keeps following a log under nohup when the terminal closes', async (t) => {
  await hosted(t, 'staying')
  const log = join(scratchFolder(), 'app.log')
  writeFileSync(log, 'one\n')
  const follower = new Process(t, [process.execPath, program, 'count', log, '--follow', '--host', 'staying'], env)
  await holds(t, 'staying', '/counters/lines', 1)
  follower.signal('SIGHUP')
  appendFileSync(log, 'two\n')
  await holds(t, 'staying', '/counters/lines', 2)
  follower.signal('SIGTERM')
  t.deepEqual(await follower.end(), { code: 143, signal: null })
})

test('stops cleanly when its terminal disappears', async (t) => {
  const lacking = lacks(['script', '-qc', 'true', '/dev/null'])
  if (lacking !== null) return t.skip(lacking)
  const folder = scratchFolder()
  const [log, pid, code] = ['log', 'pid', 'code'].map((file) => join(folder, file)) as [string, string, string]
  const read = (file: string): string | null => (existsSync(file) && readFileSync(file, 'utf8')) || null
  // Its errors go to the terminal.
  const command = `trap "" HUP; ${host.join(' ')} left > ${log} & echo $! > ${pid}; wait $!; echo $? > ${code}`
  const terminal = new Process(t, ['script', '-qc', command, '/dev/null'], { ...env, SHELL: '/bin/sh' })
  await until('it runs', () => /its socket is/.exec(read(log) ?? ''))
  terminal.signal('SIGKILL')
  await terminal.end()
  process.kill(Number(read(pid)), 'SIGTERM')
  t.equal((await until('its end', () => read(code))).trim(), '0')
})

test('a host whose log is piped ends with the terminal that it was started in', async (t) => {
  const lacking = lacks(['script', '-qc', 'true', '/dev/null'])
  if (lacking !== null) return t.skip(lacking)
  const folder = scratchFolder()
  const [log, pid, code] = ['log', 'pid', 'code'].map((file) => join(folder, file)) as [string, string, string]
  const read = (file: string): string | null => (existsSync(file) && readFileSync(file, 'utf8')) || null
  const command = `(trap "" HUP; sh -c 'echo $$ > ${pid}; exec ${host.join(' ')} piped'; echo $? > ${code}) | cat > ${log}`
  const terminal = new Process(t, ['script', '-qc', command, '/dev/null'], { ...env, SHELL: '/bin/sh' }, ['pipe', 'pipe', 'pipe'])
  await until('it runs', () => /its socket is/.exec(read(log) ?? ''))
  const running = Number(read(pid))
  terminal.signal('SIGKILL')
  await terminal.end()
  const ended = await until('its end', () => read(code)).catch(() => null)
  if (ended === null) process.kill(running, 'SIGKILL')
  t.equal(ended, '0\n')
})

test('keeps running when any number of connections cannot be accepted', async (t) => {
  const limited = new Process(t, [
    'sh',
    '-c',
    'ulimit -n 40; exec "$@"',
    'sh',
    ...host,
    'limited',
    '--http',
    '0',
    '--listen',
    'tcp://127.0.0.1:0'
  ], env)
  const ports = [(await limited.says(/its page is http:\S+:(\d+)/))[1], (await limited.says(/listens at tcp:\S+:(\d+)/))[1]].map(
    Number
  )
  const open: Socket[] = []
  t.teardown(() => {
    for (const socket of open) socket.destroy()
  })
  for (let i = 0; i < 120; i += 1) open.push(connect(ports[i % 2] ?? 0, '127.0.0.1').on('error', () => {}))
  await new Promise((resolve) => setTimeout(resolve, 500))
  for (const socket of open.splice(0)) socket.destroy()
  t.equal(await says(t, ['counter', 'incr', 'calls', '--host', 'limited']), '1')
  t.equal(limited.result, null)
})

test('a host that can open no more files says so once, and what to do', async (t) => {
  const few = new Process(t, ['sh', '-c', 'ulimit -n 40; exec "$@"', 'sh', ...host, 'few', '--http', '0'], env)
  const port = Number((await few.says(/its page is http:\S+:(\d+)/))[1])
  /** Resolves once the host closed a connection. */
  const burst = async (): Promise<void> => {
    const open = Array.from({ length: 60 }, () => connect(port, '127.0.0.1').on('error', () => {}))
    await Promise.race(open.map((socket) => new Promise((resolve) => socket.once('close', resolve))))
    for (const socket of open) socket.destroy()
  }
  await burst()
  await few.says(/new connections are closed: EMFILE: .*ulimit -n/)
  for (let i = 0; i < 5; i += 1) await burst()
  t.equal(await says(t, ['counter', 'incr', 'calls', '--host', 'few']), '1')
  t.equal(few.text.split('EMFILE').length, 2, few.text)
})

test('a host that can open no more files still takes writes into its journal', async (t) => {
  const few = new Process(t, [
    'sh',
    '-c',
    'ulimit -n 48; exec "$@"',
    'sh',
    ...host,
    'crowded',
    '--http',
    '0',
    '--http-write',
    '--journal',
    join(scratchFolder(), 'data')
  ], env)
  const port = Number((await few.says(/its page is http:\S+:(\d+)/))[1])
  const count = counterOver(t, port)
  await count()
  const open = Array.from({ length: 60 }, () => connect(port, '127.0.0.1').on('error', () => {}))
  t.teardown(() => {
    for (const socket of open) socket.destroy()
  })
  await few.says(/new connections are closed: EMFILE/)
  t.equal((await count()).body, '{"name":"calls","value":2,"coherent":true}\n')
  t.notOk(few.text.includes('writes are refused'), few.text)
})

test('a program that may open too few files to start says so in one line, and what to do', async (t) => {
  // Node's own need differs between versions, so the limit is lowered until the start fails.
  const startWith = async (limit: number): Promise<Process> => {
    const one = new Process(t, [
      'sh',
      '-c',
      `ulimit -n ${limit}; exec "$@"`,
      'sh',
      ...host,
      'fewest',
      '--no-socket',
      '--journal',
      scratchFolder()
    ], env)
    return await one.says(/its journal is/).then(() => startWith(limit - 1), () => one)
  }
  const few = await startWith(26)
  t.deepEqual(await few.end(), { code: 1, signal: null })
  t.match(few.text, /^pull-gossip: too few file descriptors: .*EMFILE.*; the program ended\. .*ulimit -n.*LimitNOFILE.*\n$/)
})

test('a host that is stopped while it is loaded ends with exit code 0, and opens nothing', async (t) => {
  // Sends itself the signal as soon as it listens for one.
  const hurry = "process.on('newListener', (name) => name === 'SIG' && setImmediate(() => process.kill(process.pid, name)))"
  for (const signal of ['SIGTERM', 'SIGINT']) {
    const preload = `data:text/javascript,${encodeURIComponent(hurry.replace('SIG', signal))}`
    const early = new Process(t, [process.execPath, '--import', preload, ...host.slice(1), 'early'], env)
    t.deepEqual([await early.end(), early.text], [{ code: 0, signal: null }, ''], signal)
  }
})

test('a host without any address or socket runs until it is stopped', async (t) => {
  const data = join(scratchFolder(), 'data')
  const mute = new Process(t, [...host, 'mute', '--no-socket', '--journal', relative('', data)], env)
  await until('its journal is open', () => existsSync(join(data, 'journal')) || null)
  mute.signal('SIGTERM')
  t.deepEqual(await mute.end(), { code: 0, signal: null })
  t.match(mute.text, new RegExp(`^its journal is ${data}$`, 'm'), 'its log says where it keeps its store')
})

test('listens for accept errors on every server, because Node would end the process', async (t) => {
  const servers: Server[] = []
  const { listen } = Server.prototype
  Server.prototype.listen = function(this: Server, ...args: unknown[]): Server {
    servers.push(this)
    return Reflect.apply(listen, this, args) as Server
  }
  const node = createNode({ host: 'alpha', mesh: true, listen: 'tcp://127.0.0.1:0' })
  const alpha = new ServedNode(node)
  await alpha.open(
    { socket: [join(scratchFolder(), 'socket')], http: { address: '127.0.0.1', port: 0, write: false, names: [] } },
    null
  )
  await node.ready()
  Server.prototype.listen = listen
  t.equal(servers.length, 3)
  for (const server of servers)
    for (let i = 0; i < 3; i += 1) t.doesNotThrow(() => server.emit('error', new Error('accept EMFILE')))
  await alpha.close()
})

test('prints one sentence when the disk is full at shutdown', async (t) => {
  const folder = scratchFolder()
  // A bound on the size of files stands for the disk: four kilobytes, which the journal passes soon.
  const full = new Process(t, [
    'bash',
    '-c',
    'trap "" XFSZ; ulimit -S -f 4; exec "$@"',
    'bash',
    ...host,
    'full',
    '--journal',
    join(folder, 'data')
  ], env)
  await full.says(/its socket is/)
  await until('the disk is full', async () => {
    const { code } = await run(['register', 'set', `r${Math.random()}`, JSON.stringify('x'.repeat(3_000)), '--host', 'full'])
    return code === 0 ? null : true
  })
  full.signal('SIGTERM')
  const { signal } = await full.end()
  t.equal(signal, null)
  t.ok(full.text.split('\n').every((line) => line.length < 400), `no source:\n${full.text.slice(0, 2_000)}`)
  t.notOk(/\n +at |Node\.js v/.test(full.text), 'no stack')
})

test('a host that cannot start on a full disk leaves no file behind, however often it is started', async (t) => {
  const data = scratchFolder()
  const full = new Process(t, [
    'bash',
    '-c',
    'trap "" XFSZ; ulimit -S -f 0; exec "$@"',
    'bash',
    ...host,
    'late',
    '--journal',
    data
  ], env)
  t.deepEqual(await full.end(), { code: 1, signal: null })
  t.match(full.text, /ERR_DISK: the journal in .* cannot be opened: EFBIG/)
  t.deepEqual(readdirSync(data), [])
})

test('distinguishes a write that the full disk lacks from a refused write', async (t) => {
  // As above, a bound on the size of files stands for the disk.
  const full = new Process(t, [
    'bash',
    '-c',
    'trap "" XFSZ; ulimit -S -f 4; exec "$@"',
    'bash',
    ...host,
    'brim',
    '--journal',
    join(scratchFolder(), 'data')
  ], env)
  await full.says(/its socket is/)
  const write = (name: string): ReturnType<typeof run> =>
    run(['register', 'set', name, JSON.stringify('x'.repeat(1_000)), '--host', 'brim'])
  let [last, ended] = [0, await write('r0')]
  while (ended.code === 0) ended = await write(`r${last += 1}`)
  t.match(
    ended.err,
    /^pull-gossip: the write was made, but the journal does not have it yet\. It counts, unless this host stops before: do not repeat it, but check it later\. ERR_DISK: .*\n$/
  )
  t.match(await says(t, ['register', 'get', `r${last}`, '--host', 'brim']), /x/)
  t.match((await write('next')).err, /^pull-gossip: the host refused: ERR_DISK: .*nothing was changed\.\n$/)
  t.equal((await run(['register', 'get', 'next', '--host', 'brim'])).code, 1)
})

test('reports a write as applied and a refused spend as not spent when the journal fails', async (t) => {
  const node = createNode({ host: 'alpha', mesh: true, kinds: [budget] })
  const alpha = new ServedNode(node, true)
  await alpha.open({ socket: null, http: { address: '127.0.0.1', port: 0, write: true, names: [] } }, null)
  node.store.settled = () => Promise.reject(new Error('the disk is full'))
  const post = async (path: string, body: unknown): Promise<unknown[]> => {
    const answer = await fetch(`${alpha.url}${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body)
    })
    const { written, spent } = await answer.json() as Record<string, unknown>
    return [answer.status, written, spent]
  }
  t.deepEqual(await post('/budgets/credits', { spend: 1 }), [200, undefined, false])
  t.deepEqual(await post('/budgets/credits', { grant: 1 }), [503, true, undefined])
  t.deepEqual(await post('/budgets/credits', { spend: 1 }), [503, true, undefined])
  t.deepEqual(await post('/alive', {}), [200, undefined, undefined], 'a probe writes nothing, by whatever method')
  await alpha.close()
})

test('prints one line and fails when stdout cannot be written', async (t) => {
  if (!existsSync('/dev/full')) return t.skip('there is no /dev/full here')
  await hosted(t, 'one')
  const names = new Process(
    t,
    ['sh', '-c', 'exec "$@" > /dev/full', 'sh', process.execPath, program, 'stats', '--host', 'one'],
    env
  )
  t.deepEqual(await names.end(), { code: 1, signal: null })
  t.match(names.text, /^pull-gossip: the answer cannot be written: ENOSPC.*\n$/)
  const counter = new Process(t, [
    'sh',
    '-c',
    'exec "$@" > /dev/full',
    'sh',
    process.execPath,
    program,
    'counter',
    'incr',
    'calls',
    '--host',
    'one'
  ], env)
  t.deepEqual(await counter.end(), { code: 1, signal: null })
  t.match(counter.text, /If the command was to change something, that may have been done: check before you repeat it\.\n$/)
  await holds(t, 'one', '/counters/calls', 1)
})

test('logs its connected peers at the end, and claims no coherence when it met none', async (t) => {
  const { host: alpha, uri } = await listening(t, 'alpha')
  const beta = await hosted(t, 'beta', '--connect', uri)
  const lonely = await hosted(t, 'lonely', '--connect', 'tcp://127.0.0.1:1')
  await lonely.says(/no link to tcp:\/\/127\.0\.0\.1:1: connect ECONNREFUSED/)
  await beta.says(/coherent: everyone expected was heard from/)
  for (const one of [lonely, beta, alpha]) {
    one.signal('SIGTERM')
    await one.end
  }
  const last = (text: string): string => text.trimEnd().split('\n').at(-1)?.replace(/^\S+ +/, '') ?? ''
  t.equal(last(lonely.out), 'lonely ends: no other host was met; tcp://127.0.0.1:1 is missing')
  t.notOk(lonely.out.includes('everyone'))
  t.equal(lonely.out.split('no link to').length, 2, 'a reason is written once')
  t.equal(last(beta.out), 'beta ends: connected to alpha')
})

test('reports a write as lost when another process took over the journal', async (t) => {
  const data = join(scratchFolder(), 'data')
  await hosted(t, 'robbed', '--journal', data)
  await says(t, ['counter', 'incr', 'calls', '--host', 'robbed'])
  writeFileSync(join(data, 'lock'), '1 4711 token another-start/pid:[1] web-2\n')
  const { code, err } = await run(['counter', 'incr', 'calls', '--host', 'robbed'])
  t.equal(code, 1)
  t.match(err, /the host refused: the write is lost: ERR_LOCKED/)
})

test('does not report a write as lost when the journal folder was moved', async (t) => {
  const folder = scratchFolder()
  const [data, moved] = [join(folder, 'data'), join(folder, 'moved')]
  await hosted(t, 'moved', '--journal', data)
  await says(t, ['counter', 'incr', 'calls', '--host', 'moved'])
  renameSync(data, moved)
  const { code, err } = await run(['counter', 'incr', 'calls', '--host', 'moved'])
  t.equal(code, 1)
  t.match(err, /^pull-gossip: the write may be kept: .* Check it .* before you repeat it\.\n$/)
  await hosted(t, 'moved', '--journal', moved)
  t.equal(await says(t, ['counter', 'get', 'calls', '--host', 'moved']), '2')
})

test('a host takes over the journal, ports and socket when it starts before the old one stops', async (t) => {
  const [tcp, http] = [await freePort(), await freePort()]
  const flags = ['--journal', scratchFolder(), '--listen', `tcp://127.0.0.1:${tcp}`, '--http', String(http)]
  const old = await hosted(t, 'rolled', ...flags)
  await old.says(/its journal is /)
  const fresh = new Program(t, program, 'host', '--host', 'rolled', ...flags)
  // The new process prints nothing while it waits. This command gives it the time to start.
  t.equal((await run(['counter', 'incr', 'calls', '--host', 'rolled'])).out, '1\n')
  old.signal('SIGTERM')
  t.deepEqual(await old.end, { code: 0, signal: null })
  await fresh.says(/its journal is /)
  await fresh.says(/ listens at /)
  for (const where of [['--host', 'rolled'], ['--url', `http://127.0.0.1:${http}`]]) {
    t.equal((await run(['counter', 'get', 'calls', ...where])).out, '1\n', where[0])
  }
  t.equal(fresh.err, '')
})
