/**
 * Tests environment variables: foreign ones are skipped, flags win, and Windows line ends are
 * ignored.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { HostClient } from '../../cli/common/host-client.js'
import { scratchFolder } from '../support/scratch.js'
import { checkEnvironment } from '../../cli/common/environment.js'
import { messageOf } from '../../cli/common/exit-codes.js'
import { limitsOf } from '../../cli/common/flags.js'
import { programOf } from '../../cli/program.js'
import { env, hosted, run, says } from '../support/built.js'
import { host, Process } from '../support/processes.js'

/** What Kubernetes sets in every container for a service of that name with a port. */
function ofService(name: string): NodeJS.ProcessEnv {
  const prefix = name.toUpperCase().replaceAll('-', '_')
  return {
    [`${prefix}_SERVICE_HOST`]: '10.96.0.7',
    [`${prefix}_SERVICE_PORT`]: '4000',
    [`${prefix}_SERVICE_PORT_GOSSIP`]: '4000',
    [`${prefix}_PORT`]: 'tcp://10.96.0.7:4000',
    [`${prefix}_PORT_4000_TCP`]: 'tcp://10.96.0.7:4000',
    [`${prefix}_PORT_4000_TCP_PROTO`]: 'tcp',
    [`${prefix}_PORT_4000_TCP_PORT`]: '4000',
    [`${prefix}_PORT_4000_TCP_ADDR`]: '10.96.0.7'
  }
}

test('skips the variables of a Kubernetes service called pull-gossip, but refuses misspelt ones', async (t) => {
  const services = { ...ofService('pull-gossip'), ...ofService('pull-gossip-http'), ...ofService('pull-gossip-host-2') }
  const pod = new Process(t, [...host, 'pod'], { ...env, ...services })
  await pod.says(/its socket is/)
  t.equal((await run(['counter', 'incr', 'calls', '--host', 'pod'], { more: services })).out, '1\n')
  for (
    const [name, value, nearest] of [
      ['PULL_GOSSIP_PORT', '4000', ''],
      ['PULL_GOSSIP_LISEN', 'tcp://0.0.0.0:4000', '; did you mean PULL_GOSSIP_LISTEN?'],
      ['PULL_GOSSIP_HTTP_PORT', '8080', '; did you mean']
    ] as const
  ) {
    t.throws(
      () => checkEnvironment(programOf(), { [name]: value }, ['host']),
      new RegExp(`there is no variable ${name}${nearest.replace('?', '\\?')}`)
    )
  }
})

test('skips the variables of a Docker link to pull-gossip, including one that matches a flag', (t) => {
  const given: NodeJS.ProcessEnv = {
    PULL_GOSSIP_NAME: '/web/pull-gossip',
    PULL_GOSSIP_ENV_NODE_VERSION: '22.1.0',
    PULL_GOSSIP_PORT: 'tcp://172.17.0.2:4000'
  }
  checkEnvironment(programOf(), given)
  t.equal(given['PULL_GOSSIP_NAME'], undefined)
  const meant = { PULL_GOSSIP_NAME: '/api/hits' }
  checkEnvironment(programOf(), meant)
  t.deepEqual(meant, { PULL_GOSSIP_NAME: '/api/hits' })
  t.end()
})

test('prefers the host on the command line to environment variables', async (t) => {
  const alpha = await hosted(t, 'alpha', '--http', '0', '--http-write')
  const [, url = ''] = await alpha.says(/its page is (\S+)/)
  await hosted(t, 'beta')
  const path = join(env['XDG_RUNTIME_DIR'] ?? '', 'pull-gossip', 'alpha.sock')
  for (const more of [{ PULL_GOSSIP_URL: url }, { PULL_GOSSIP_SOCKET: path }, { PULL_GOSSIP_HOST: 'alpha' }]) {
    t.equal((await run(['counter', 'incr', 'calls', '--host', 'beta'], { more })).code, 0)
  }
  t.equal(
    (await run(['counter', 'incr', 'calls', '--socket', path], {
      more: { PULL_GOSSIP_URL: 'http://127.0.0.1:1', PULL_GOSSIP_HOST: 'beta' }
    })).out,
    '1\n'
  )
  t.equal((await run(['counter', 'incr', 'calls', '--url', url], { more: { PULL_GOSSIP_HOST: 'beta' } })).out, '2\n')
  t.equal(await says(t, ['counter', 'get', 'calls', '--host', 'beta']), '3')
  t.equal(
    (await run(['counter', 'get', 'calls'], { more: { PULL_GOSSIP_URL: url } })).out,
    '2\n',
    'where the command line names none, a variable does'
  )
})

test('PULL_GOSSIP_SOCKET is the path of the socket for a host and for commands, and 0 means none', async (t) => {
  const path = join(scratchFolder(), 'socket')
  const more = { PULL_GOSSIP_SOCKET: path }
  const there = new Process(t, [...host, 'there'], { ...env, ...more })
  await there.says(/its socket is/)
  t.ok(existsSync(path))
  t.equal((await run(['counter', 'incr', 'calls'], { more })).out, '1\n')
  for (const off of [{ PULL_GOSSIP_SOCKET: '0' }, { PULL_GOSSIP_NO_SOCKET: '1' }]) {
    const silent = new Process(t, [...host, 'silent', '--listen', 'tcp://127.0.0.1:0'], { ...env, ...off })
    await silent.says(/listens at/)
    silent.signal('SIGTERM')
    await silent.end()
    t.notOk(silent.text.includes('its socket'), JSON.stringify(off))
  }
})

test('accepts a token from an env file saved on Windows, in hosts and in commands', async (t) => {
  const locked = new Process(t, [...host, 'locked', '--http', '0'], { ...env, PULL_GOSSIP_HTTP_TOKEN: 'secret\r' })
  const [, url = ''] = await locked.says(/its page is (\S+)/)
  for (const token of ['secret', 'secret\r', 'secret\r\n'])
    t.equal((await run(['stats', '--url', url], { more: { PULL_GOSSIP_TOKEN: token } })).code, 0, JSON.stringify(token))
  t.equal((await run(['stats', '--url', url, '--token', 'secret \r'])).code, 0)
  t.equal((await run(['stats', '--url', url, '--token', 'other'])).code, 1)
  for (const args of [['host', '--http', '0', '--http-token', 'geh€im'], ['stats', '--url', url, '--token', 'geh€im']]) {
    const { code, err } = await run(args)
    t.deepEqual(
      [code, /has a character at position 4 that no HTTP header can carry/.test(err), err.includes('geh')],
      [2, true, false]
    )
  }
})

test('a variable that is a switch takes any usual word for on and off', (t) => {
  const left = (value: string): string | undefined => {
    const given: NodeJS.ProcessEnv = { PULL_GOSSIP_HTTP_WRITE: value }
    checkEnvironment(programOf(), given)
    return given['PULL_GOSSIP_HTTP_WRITE']
  }
  for (const yes of ['1', 'true', 'True', 'YES', 'on', '1\r']) t.notEqual(left(yes), undefined, yes)
  for (const no of ['', '0', 'False', 'no', 'OFF', '0\r']) t.equal(left(no), undefined, no)
  t.throws(() => left('perhaps'), /PULL_GOSSIP_HTTP_WRITE takes 1 or 0, not "perhaps"/)
  t.end()
})

test('parses --limit as a name and a number without commas', (t) => {
  t.deepEqual(limitsOf(['cellsMax=1000', 'peersMax = 5']), { cellsMax: 1_000, peersMax: 5 })
  for (
    const [said, pattern] of [
      [['cellsMax=1', '000'], /not "000": numbers are written without commas/],
      [['cellsMax='], /like cellsMax=1000000, not "cellsMax="/],
      [['cellsMax'], /not "cellsMax"/]
    ] as const
  ) {
    t.throws(() => limitsOf(said), pattern)
  }
  t.end()
})

test('a list that a shell variable left empty does not stop a host, and its log names the flag or the variable', async (t) => {
  const told = async (args: string[], more: NodeJS.ProcessEnv = {}): Promise<string[]> => {
    const alone = new Process(t, [...host, 'alone', '--listen', 'tcp://127.0.0.1:0', ...args], { ...env, ...more })
    await alone.says(/its socket is|"event":"socket"/)
    alone.signal('SIGTERM')
    t.equal((await alone.end()).code, 0)
    return alone.text.split('\n').filter((line) => line.includes('empty')).map((line) => line.replace(/^\d\S+ +/, ''))
  }
  t.deepEqual(await told(['--connect', '', '--expect', ' ', '--quiet']), [
    '--connect is empty: the host runs without it',
    '--expect is empty: the host runs without it'
  ])
  t.deepEqual(await told(['--expect', 'beta', '--expect', '']), ['one --expect is empty, and is ignored'])
  t.deepEqual(await told([], { PULL_GOSSIP_CONNECT: '', PULL_GOSSIP_LISTEN: '' }), [
    'PULL_GOSSIP_CONNECT is empty: the host runs without it'
  ], 'a variable that a flag overrides is not named')
  t.deepEqual(await told(['--limit', 'cellsMax=1000']), [])
  const [line = ''] = await told(['--connect', '', '--json'])
  t.match(line, /"event":"warning","why":"--connect is empty/)
})

test('refuses to start when docker run --env-file leaves the syntax of a shell in a variable', async (t) => {
  const journal = join(scratchFolder(), 'journal')
  const wrong = [
    ['JOURNAL', `"${journal}"`, /quotation marks/],
    ['JOURNAL', `${journal} # on the volume`, /a comment/],
    ['JOURNAL', `${journal} `, /a space/],
    ['JOURNAL', '$HOME/journal', /expanded/],
    ['EXPECT', '"beta"', /quotation marks/],
    ['HTTP_TOKEN', "'secret'", /quotation marks/]
  ] as const
  for (const [word, value, why] of wrong) {
    const { code, err } = await run(['host'], { more: { [`PULL_GOSSIP_${word}`]: value } })
    t.deepEqual(
      [code, err.includes(`PULL_GOSSIP_${word} has`), why.test(err), err.includes('secret')],
      [2, true, true, false],
      err
    )
  }
  const more = { PULL_GOSSIP_NET: "it's", PULL_GOSSIP_JOURNAL: '"overridden"' }
  await new Process(t, [...host, 'marked', '--journal', journal], { ...env, ...more }).says(/its socket is/)
})

test('warns, and keeps the path, when the path of a flag begins or ends with an invisible character', async (t) => {
  const [journal, backup] = [join(scratchFolder(), 'data '), join(scratchFolder(), 'backup\u200b')]
  const spaced = new Process(t, [...host, 'spaced', '--journal', journal], env)
  await spaced.says(/its socket is/)
  await spaced.says(/--journal ends with a space/)
  const { code, err } = await run(['journal', 'backup', journal, '--to', backup])
  t.deepEqual([code, /--to ends with/.test(err), existsSync(backup)], [0, true, true], err)
  t.match((await run(['stats', '--socket', ` ${journal}/missing`])).err, /--socket begins with/)
})

test('names the folder when Docker created one in place of a key or certificate file', async (t) => {
  const folder = scratchFolder()
  for (const flag of ['--key-file', '--tls-cert']) {
    const { code, err } = await run(['host', flag, folder])
    t.deepEqual(
      [
        code,
        err.includes(`${folder} is a folder, and a file is needed. Docker makes a folder where the file of a mount is missing.`)
      ],
      [2, true],
      err
    )
  }
})

test('a key, journal or address that a shell variable left empty is refused, and the message names the flag or the variable', async (t) => {
  for (const flag of ['host', 'net', 'key-file', 'tls-cert', 'tls-key', 'tls-ca', 'journal', 'http']) {
    const name = `PULL_GOSSIP_${flag.replace('-', '_').toUpperCase()}`
    const [said, set] = await Promise.all([run(['host', `--${flag}`, '']), run(['host'], { more: { [name]: '' } })])
    t.deepEqual([said.code, set.code], [2, 2])
    t.match(
      said.err,
      new RegExp(`^error: option '--${flag} <\\w+>' argument '' is invalid\\. Give it a value, or leave it out\\.`)
    )
    t.match(set.err, new RegExp(`value '' from env '${name}' is invalid\\. Give it a value, or leave it out\\.`))
  }
})

test('refuses an empty flag for the host immediately, and ignores an empty variable', async (t) => {
  for (const flag of ['host', 'socket', 'url']) {
    await HostClient.find({ [flag]: '' }).then(
      () => t.fail(`--${flag} is taken`),
      (error: unknown) => t.equal(messageOf(error), `--${flag} is empty: give it a value, or leave it out.`)
    )
  }
  const only = await hosted(t, 'only')
  const { code, err } = await run(['counter', 'get', 'calls', '--host', ''])
  t.deepEqual([code, err], [2, 'pull-gossip: --host is empty: give it a value, or leave it out.\n'])
  const more = { PULL_GOSSIP_HOST: '', PULL_GOSSIP_SOCKET: '', PULL_GOSSIP_URL: '', PULL_GOSSIP_TOKEN: '' }
  t.equal((await run(['counter', 'incr', 'calls'], { more })).out, '1\n')
  only.signal('SIGTERM')
})

test('suggests a variable by its meaning, and only one that the command reads', (t) => {
  const advice = (word: string, ...words: string[]): string | undefined => {
    try {
      checkEnvironment(programOf(), { [`PULL_GOSSIP_${word}`]: 'x' }, words)
    } catch (error) {
      return /did you mean PULL_GOSSIP_(\w+)/.exec(messageOf(error))?.[1]
    }
    return 'accepted'
  }
  const atHost = { KEY: 'KEY_FILE', SECRET: 'KEY_FILE', PEERS: 'CONNECT', DATA_DIR: 'JOURNAL', JOURNLA: 'JOURNAL', KE: undefined }
  for (const [word, meant] of Object.entries(atHost)) t.equal(advice(word, 'host'), meant, word)
  t.equal(advice('KEY', 'names'), undefined)
  t.equal(advice('PEERS', 'counter', 'get'), undefined)
  t.equal(advice('EXPRIE', 'counter', 'incr'), 'EXPIRE')
  t.end()
})

test('reads a limit as meant when its thousands are separated', (t) => {
  for (const text of ['500.000', '500_000', '500 000', '5e5', '500000.000']) {
    t.deepEqual(limitsOf([`cellsMax=${text}`]), { cellsMax: 500_000 }, text)
  }
  t.end()
})

test('warns when a variable or a name at a host cannot do what it seems to', async (t) => {
  const more = { PULL_GOSSIP_TOKEN: 'hidden-word', pull_gossip_journal: 'data', ...ofService('pull-gossip') }
  const flags = ['--http', '0', '--expect', 'all', '--http-name', '*.example.org']
  const alpha = new Process(t, [...host, 'alpha', ...flags], { ...env, ...more })
  const { input: log } = await alpha.says(/its page is/)
  t.match(log, /HTTP is open without a token: did you mean PULL_GOSSIP_HTTP_TOKEN/)
  t.match(log, /ignores pull_gossip_journal: did you mean PULL_GOSSIP_JOURNAL/)
  t.match(log, /use --expect-all/)
  t.match(log, /\*\.example\.org matches no request/)
  t.doesNotMatch(log, /hidden-word|_PORT/)
  t.match((await run(['host', '--key=hidden-word'])).err, /^error: unknown option '--key'\n.*--key-file/)
})

test('takes PULL_GOSSIP_ONCE as the name of a write, unless it is a word for off', async (t) => {
  await hosted(t, 'alpha')
  const twice = async (value: string): Promise<string> => {
    const count = () => run(['counter', 'incr', `calls/${value}`], { more: { PULL_GOSSIP_ONCE: value } })
    await count()
    return (await count()).out.trim()
  }
  t.deepEqual(await Promise.all(['jobs/17', '0', 'false'].map(twice)), ['1', '1', '2'])
  t.throws(() => checkEnvironment(programOf(), { PULL_GOSSIP_ONCE: 'jobs/17' }, ['demo']), /takes 1 or 0/)
  t.doesNotThrow(() => checkEnvironment(programOf(), { PULL_GOSSIP_ONCE: 'jobs/17' }, ['host']))
})
