/**
 * Compares today's program with the released one: flags and their environment variables, output and exit codes of commands, HTTP routes and metrics.
 * program-released.json has the answers of the latest release, which contain those of all earlier ones. To record them:
 *
 *     RECORD=1 node --import tsx test/release/released-program.test.ts
 */
import { spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { program } from '../support/built.js'
import { deadlineMs, eventually } from '../support/deadline.js'
import { freePort } from '../support/loopback.js'
import { openRelease, releasedVersion, type Ran } from '../support/released.js'
import { inThread } from '../support/thread.js'
import { scratchFolder } from '../support/scratch.js'

type Answer = { status: number; type: string; body: unknown }
type Said = {
  flags: Record<string, string[]>
  commands: Record<string, { code: number; out: unknown }>
  requests: Record<string, Answer>
  streams: Record<string, string[]>
  metrics: string[]
}
type Request = [method: string, path: string, body?: unknown]

const recording = new URL('program-released.json', import.meta.url)
const recorded = (): Said => JSON.parse(readFileSync(recording, 'utf8')) as Said
/** How many sorts of events each of the streams begins with. */
const sorts = 2

/** Commands in their order; % stands for a folder with files, and every command asks the host alpha. */
const commands = `
counter incr calls 5
counter incr calls
counter decr calls 2 --json
counter get calls
counter get calls --json --require-coherent
counter incr big 99999999999999999999 --bigint
counter get big --bigint --json
counter incr brief --expire 2h
counter incr calls many
counter incr
counter multiply calls
counter get calls --hots alpha
counter get calls --socket %/nobody.sock
register set level {"debug":true}
register get level
register set text any --text
register get text --json
register clear text
register set level {debug
set add online alice bob
set rm online bob
set has online alice
set has online bob
set ls online
set clear online
names
names call --json
emit deploy "v1" {"by":"alice"} --json
listen --old --count 1 --json
emit deploy {no
count %/lines --by status --name http --json
count %/nowhere
counter get http/200
journal check %/journal --json
journal check %/nowhere
journal export %/nowhere
journal import %/new %/lines --host new
nonsense
health --json
peers --json
stats --json
explain calls --json
`.trim().split('\n')

const requests: Request[] = [
  ['POST', '/counters/hits', { increment: 3 }],
  ['POST', '/counters/hits', { decrement: 1 }],
  ['GET', '/counters/hits'],
  ['GET', '/counters/hits?numbers=bigint'],
  ['POST', '/counters/hits', { multiply: 3 }],
  ['POST', '/counters/hits', { increment: 1.5 }],
  ['POST', '/registers/state', { value: [1, { a: null }] }],
  ['GET', '/registers/state'],
  ['POST', '/registers/state', { clear: true }],
  ['POST', '/sets/who', { add: ['a', 'b'], delete: ['c'] }],
  ['GET', '/sets/who'],
  ['GET', '/sets/who?has=a'],
  ['POST', '/sets/who', { clear: true }],
  ['GET', '/names?search=hi&kind=counter&offset=0&limit=10'],
  ['GET', '/peers'],
  ['GET', '/stats'],
  ['GET', '/explain/hits'],
  ['GET', '/health'],
  ['POST', '/bus/deploy', { args: [1] }],
  ['POST', '/counters/ends', { increment: 1, expire: 4102444800000 }],
  ['GET', '/nowhere'],
  ['GET', '/'],
  ['GET', '/counters/a%2Fb']
]

/** These are asked later, so that they do not change the earlier answers. */
const newer = {
  commands: `
budget grant ann 10
budget spend ann 4
budget spend ann 7 --json
budget get ann --json
budget ls --json
window add tries 3
window add tries 3 --max 5 --json
window get tries --json
distinct add callers ann bob ann
distinct get callers --json
counter incr jobs --once jobs/17 --json
counter incr jobs --once jobs/17 --json
names --prefix jo --csv
completion tcsh
members --json
members rm nobody
members rm beta
`.trim().split('\n'),
  requests: [
    ['POST', '/budgets/bob', { grant: 10 }],
    ['POST', '/budgets/bob', { spend: 4, waitMs: 2_000 }],
    ['GET', '/budgets/bob'],
    ['POST', '/windows/rate?spanMs=600000', { add: 2, max: 60 }],
    ['GET', '/windows/rate?spanMs=600000'],
    ['POST', '/distinct/users', { add: ['ann', 'bob'] }],
    ['GET', '/distinct/users'],
    ['POST', '/batch', { counts: [['batch/a', 1], ['batch/b', 2]] }],
    ['GET', '/names?prefix=batch/&after=batch/a&afterKind=counter'],
    ['GET', '/alive'],
    ['GET', '/ready'],
    ['GET', '/members'],
    ['POST', '/members', { remove: 'nobody' }],
    ['POST', '/members', { remove: 'beta' }]
  ] as Request[]
}

/** These come after all requests, for the same reason. Add further commands at the end. */
const lastCommands = `
budget reclaim ann --json
expiring-counter incr logins 3 --expire-in 1h
expiring-counter decr logins --expire-in 1h --json
expiring-counter get logins --json
expiring-counter clear logins
expiring-register set banner soon --text --expire-in 1h
expiring-register get banner --json
expiring-register clear banner
expiring-register get banner
delete jobs --json
delete --prefix http/ --kind counter
journal backup %/journal --to %/backup
journal renew %/backup --to %/renewed --json
journal copy %/backup %/copy
journal upgrade %/backup
identity %/secret --json
token issue ann --journal %/rooms --json
token quota ann --rooms-max 3 --journal %/rooms --json
token list --journal %/rooms --json
group reassign nowhere ann --journal %/rooms
group delete nowhere --journal %/rooms
token withdraw ann --journal %/rooms --json
`.trim().split('\n')

/** Streams of server-sent events, of which the old ones are read. */
const streams = ['/events?old=1&names=hits&kind=counter', '/events?names=calls&old=1', '/bus?old=1&names=dep*']
const watched = ['watch calls --old --json --kind counter', 'listen --old --json']

/** Masks what differs from run to run: times, amounts, authors, and text for people. */
function shape(value: unknown): unknown {
  if (typeof value === 'number') return Math.abs(value) < 1_000 ? value : 'a number'
  if (typeof value === 'string') return /[~]|^\w{8,}$|:\/\/|\/tmp\//.test(value) ? 'text' : value
  if (Array.isArray(value)) return value.map(shape)
  if (typeof value !== 'object' || value === null) return value
  const varying =
    /^(at|since|message|rttMs|.*[bB]ytes.*|recv.*|sent.*|changesIn|changesOut|lag|rounds|audits|differences|mended|duplicates|paced|uptime.*|id|pid|life|records|entries|seq|part|cells|cellsBefore|version|identity|token)$/
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, varying.test(key) && !Array.isArray(one) ? typeof one : shape(one)])
  )
}

function shapeOf(text: string): unknown {
  try {
    return text.trimEnd().split('\n').map((line) => shape(JSON.parse(line)))
  } catch {
    return text.replaceAll(/\S*\/tmp\/\S*/g, 'text')
  }
}

/** Whether `whole` contains `part`. It may have more fields. */
function contains(whole: unknown, part: unknown): boolean {
  if (typeof part !== 'object' || part === null || typeof whole !== 'object' || whole === null) return whole === part
  if (Array.isArray(part))
    return Array.isArray(whole) && whole.length === part.length && part.every((one, i) => contains(whole[i], one))
  return Object.entries(part).every(([key, value]) => contains((whole as Record<string, unknown>)[key], value))
}

/** Each metric of pull-gossip with its type and its labels. */
function metricsOf(text: string): string[] {
  return [...text.matchAll(/^# TYPE (pull_gossip_\w+) (\w+)$/gm)].map(([, name = '', type = '']) => {
    const [, labels = ''] = new RegExp(`^${name}\\{(.*)\\} `, 'm').exec(text) ?? []
    return `${name} ${type} ${[...labels.matchAll(/(\w+)="/g)].map(([, label]) => label).sort().join()}`.trim()
  }).sort()
}

/** The flags and environment variables of every command that the help lists. */
async function flagsOf(run: (args: string[]) => Promise<Ran>, command: string[] = []): Promise<Said['flags']> {
  const { out } = await run([...command, '--help'])
  const found = (pattern: RegExp): string[] => [...out.match(pattern) ?? []]
  if (!/^Usage: .*\[command\]$/m.test(out))
    return { [command.join(' ')]: found(/(?<=^ {2}(-\w, )?)--[a-z-]+|PULL_GOSSIP_\w+(?=\))/gm).sort() }
  const flags: Said['flags'] = {}
  for (const name of found(/(?<=^ {2})(?!help )[a-z][a-z-]*/gm)) Object.assign(flags, await flagsOf(run, [...command, name]))
  return flags
}

/** Starts alpha with flags and beta with environment variables. Then sends alpha all commands and requests. */
async function ask(t: Test, path: string): Promise<Said> {
  const folder = scratchFolder()
  const env = { PATH: process.env['PATH'], XDG_RUNTIME_DIR: folder }
  writeFileSync(join(folder, 'lines'), '{"status":200}\n{"status":404}\n{"status":200}\n')
  writeFileSync(join(folder, 'key'), 'a key that nobody can guess, 2026\n')
  const [tcp, http] = [await freePort(), await freePort()]
  const start = (args: string[], more: NodeJS.ProcessEnv): Promise<void> => {
    const child = spawn(process.execPath, [path, 'host', ...args], {
      env: { ...env, ...more },
      stdio: ['ignore', 'pipe', 'inherit']
    })
    t.teardown(() => child.kill('SIGKILL'))
    return new Promise((resolve, reject) => {
      child.stdout.on('data', (text) => {
        if (String(text).includes('socket')) resolve()
      })
      child.on('exit', (code) => reject(new Error(`a host ended with ${code}`)))
    })
  }
  const flags = [
    '--host',
    'alpha',
    '--listen',
    `tcp://127.0.0.1:${tcp}`,
    '--net',
    'n',
    '--key-file',
    `${folder}/key`,
    '--journal',
    `${folder}/journal`,
    '--durable',
    'sync',
    '--http',
    `127.0.0.1:${http}`,
    '--http-write',
    '--http-token',
    'token',
    '--http-name',
    'name',
    '--socket',
    `${folder}/alpha.sock`,
    '--expire-default',
    '2h',
    '--ping-ms',
    '1000',
    '--limit',
    'cellsMax=1000',
    '--json',
    '--quiet',
    '--expect',
    'beta'
  ]
  await start(flags, {})
  await start([], {
    PULL_GOSSIP_HOST: 'beta',
    PULL_GOSSIP_CONNECT: `tcp://127.0.0.1:${tcp}`,
    PULL_GOSSIP_NET: 'n',
    PULL_GOSSIP_KEY_FILE: `${folder}/key`,
    PULL_GOSSIP_PING_MS: '1000',
    PULL_GOSSIP_EXPIRE_DEFAULT: '2h',
    PULL_GOSSIP_QUIET: '1',
    PULL_GOSSIP_EXPECT: 'alpha',
    PULL_GOSSIP_LIMIT: 'cellsMax=1000,graceMs=900000',
    PULL_GOSSIP_JSON: '1'
  })

  const call = async ([method, route, body]: Request): Promise<Answer> => {
    const init = {
      method,
      headers: { authorization: 'Bearer token', 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) })
    }
    const answer = await fetch(`http://127.0.0.1:${http}${route}`, init)
    const text = await answer.text()
    const type = (answer.headers.get('content-type') ?? '').split(';')[0] ?? ''
    return { status: answer.status, type, body: type === 'application/json' ? shape(JSON.parse(text)) : '' }
  }
  await eventually(async () => (await call(['GET', '/health'])).status === 200)

  /** The first sorts of events, each with the fields of its data. */
  const listen = async (route: string): Promise<string[]> => {
    const { body } = await fetch(`http://127.0.0.1:${http}${route}`, { headers: { authorization: 'Bearer token' } })
    const reader = (body as ReadableStream<Uint8Array>).getReader()
    const events = new Set<string>()
    const late = setTimeout(() => void reader.cancel(), deadlineMs)
    for (let text = ''; events.size < sorts;) {
      const part = await reader.read()
      if (part.done) break
      text += Buffer.from(part.value).toString()
      for (const [, event, data = ''] of text.matchAll(/^event: (.*)\n(?:id: .*\n)?data: (.*)\n/gm))
        events.add(`${event} ${Object.keys(JSON.parse(data) as object).sort().join()}`)
    }
    clearTimeout(late)
    await reader.cancel()
    return [...events]
  }

  /** The same of a command that goes on until it is ended. */
  const watch = async (command: string): Promise<string[]> => {
    const child = spawn(process.execPath, [path, ...command.split(' ')], {
      env: { ...env, PULL_GOSSIP_SOCKET: `${folder}/alpha.sock` },
      stdio: ['ignore', 'pipe', 'inherit']
    })
    const events = new Set<string>()
    const late = setTimeout(() => child.kill(), deadlineMs)
    let text = ''
    child.stdout.on('data', (part) => {
      text += String(part)
      for (const line of text.split('\n').slice(0, -1))
        events.add(`line ${Object.keys(JSON.parse(line) as object).sort().join()}`)
      if (events.size >= sorts) child.kill()
    })
    await new Promise((resolve) => child.once('close', resolve))
    clearTimeout(late)
    return [...events]
  }

  const said: Said = { flags: {}, commands: {}, requests: {}, streams: {}, metrics: [] }
  const run = (args: string[]): Promise<Ran> =>
    inThread(path, { args, env: { ...env, PULL_GOSSIP_SOCKET: `${folder}/alpha.sock` } })
  said.flags = await flagsOf(run)
  const record = async (command: string): Promise<void> => {
    const { code, out } = await run(command.replaceAll('%', folder).split(' '))
    said.commands[command] = { code, out: shapeOf(out) }
  }
  for (const command of commands) await record(command)
  for (const request of requests) {
    // Beta acknowledges what was written within `haveMs`: then it is known to hold that.
    const isKnown = async (): Promise<boolean> =>
      !request[1].startsWith('/explain') || JSON.stringify((await call(request)).body).includes('"heldBy":["beta"]')
    await eventually(isKnown)
    said.requests[JSON.stringify(request)] = await call(request)
  }
  for (const route of streams) said.streams[route] = await listen(route)
  for (const command of watched) said.streams[command] = await watch(command)
  for (const command of newer.commands) await record(command)
  for (const request of newer.requests) said.requests[JSON.stringify(request)] = await call(request)
  const metrics = await fetch(`http://127.0.0.1:${http}/metrics`, { headers: { authorization: 'Bearer token' } })
  said.metrics = metricsOf(await metrics.text())
  for (const command of lastCommands) await record(command)
  return said
}

if (process.env['RECORD'] === '1') {
  test(`records the answers of the program of ${releasedVersion}, which contain the earlier ones`, async (t) => {
    const { project, why } = openRelease()
    if (project === null) return t.fail(why)
    const said = await ask(t, project.path('dist/cli/pull-gossip.js'))
    compare(t, recorded(), said)
    writeFileSync(recording, `${JSON.stringify(said, null, 1)}\n`)
  })
}

function compare(t: Test, before: Said, now: Said): void {
  for (const [group, flags] of Object.entries(before.flags))
    t.deepEqual(flags.filter((flag) => !now.flags[group]?.includes(flag)), [], `no flag or variable of ${group} is gone`)
  for (const part of ['commands', 'requests'] as const) {
    for (const [what, said] of Object.entries(before[part])) {
      const isSame = contains(now[part][what], said)
      t.ok(isSame, what)
      if (!isSame) t.comment(`released ${JSON.stringify(said)}\n# today ${JSON.stringify(now[part][what])}`)
    }
  }
  const fields = (line: string): string[] => line.split(/[ ,]/)
  for (const [route, events] of Object.entries(before.streams)) {
    for (const event of events)
      t.ok(
        now.streams[route]?.some((one) =>
          fields(one)[0] === fields(event)[0] && fields(event).every((field) => fields(one).includes(field))
        ),
        `${route}: ${event}`
      )
  }
  // For a metric without a sample, only the name and the type are recorded.
  t.deepEqual(
    before.metrics.filter((line) => !now.metrics.some((one) => `${one} `.startsWith(`${line} `))),
    [],
    `none of ${before.metrics.length} metrics is gone`
  )
}

test('the program has each flag, answer, exit code and metric that the released one has', async (t) => {
  compare(t, recorded(), await ask(t, program))
})
