/**
 * The bus from the command line: real processes emit at one host and listen at another, through restarts, broken pipes and refusals.
 */
import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import test, { type Test } from 'tape'
import { heardCharsMax, heardMax } from '../../cli/common/limits.js'
import { env, hosted, listening, program, run } from '../support/built.js'
import { Program } from '../support/program.js'

/** A listener that the host has taken in. */
async function ear(t: Test, ...args: string[]): Promise<Program> {
  const one = new Program(t, program, 'listen', '--json', ...args)
  await one.says(/^\{"event":"host"/)
  return one
}

/** What a listener heard: names and arguments, with whose they were. */
function heard({ out }: Program): unknown[] {
  const told = out.trim().split('\n').map((line) =>
    JSON.parse(line) as { event: string; name: string; args: unknown; host: string }
  )
  return told.filter(({ event }) => event === 'heard').map(({ name, args, host }) => [name, args, host])
}

test('delivers an event to all hosts, including one that was killed and restarted', async (t) => {
  const { host: alpha, uri } = await listening(t, 'alpha')
  const beta = await hosted(t, 'beta', '--connect', uri)
  await alpha.says(/connected to beta/)
  const [here, there, few] = await Promise.all([
    ear(t, '--host', 'alpha'),
    ear(t, '--host', 'beta'),
    ear(t, 'dep*', '--host', 'beta', '--count', '2')
  ])
  const settled = await run(['emit', 'deploy', '"v1"', '{"by":"alice"}', '--host', 'alpha', '--settle', '10s'])
  t.deepEqual(settled, { code: 0, signal: null, out: '1 host is connected\n', err: '' })
  t.equal((await run(['emit', 'other', '--host', 'alpha'])).code, 0)
  const json = await run(['emit', 'depart', 'any text', '--text', '--host', 'beta', '--json'])
  t.deepEqual(JSON.parse(json.out), { name: 'depart', connected: 1, drained: true, settled: null, coherent: true })
  t.deepEqual(await few.end, { code: 0, signal: null }, 'so many events end it')
  await here.says(/depart/)
  await there.says(/depart/)
  const all = [['deploy', ['v1', { by: 'alice' }], 'alpha'], ['other', [], 'alpha'], ['depart', ['any text'], 'beta']]
  t.deepEqual([heard(here), heard(there), heard(few)], [all, all, [all[0], all[2]]])

  beta.signal('SIGKILL')
  t.deepEqual(await there.end, { code: 4, signal: null }, 'who listens there is told that it is gone')
  t.match(there.err, /the host at .* is gone/)
  await alpha.says(/lost beta/)
  const alone = await run(['emit', 'meanwhile', '--host', 'alpha'])
  t.deepEqual([alone.code, alone.out, /no host is connected/.test(alone.err)], [0, '', true])
  const late = await run(['emit', 'never', '--host', 'alpha', '--settle', '100ms'])
  t.deepEqual([late.code, /not acknowledged by all hosts in time; the event was emitted/.test(late.err)], [1, true])

  await hosted(t, 'beta', '--connect', uri)
  await alpha.says(/connected to beta again|connected to beta[^]*lost beta[^]*connected to beta/)
  const back = await ear(t, 'again', '--host', 'beta', '--count', '1')
  await run(['emit', 'again', '1', '--host', 'alpha'])
  await back.end
  t.deepEqual(heard(back), [['again', [1], 'alpha']])
  here.signal('SIGINT')
  t.deepEqual(await here.end, { code: 130, signal: null })
  const old = await run(['listen', '--old', '--count', '6', '--host', 'alpha'])
  t.equal(
    old.out,
    'deploy "v1" {"by":"alice"}  (alpha)\nother  (alpha)\ndepart "any text"  (beta)\nmeanwhile  (alpha)\nnever  (alpha)\nagain 1  (alpha)\n'
  )
  t.equal(old.err, 'listening at alpha\n')
})

test('names the hosts that did not acknowledge an event when --settle times out', async (t) => {
  await hosted(t, 'alpha', '--expect', 'beta', '--expect', 'gamma')
  const { code, err } = await run(['emit', 'deploy', '--host', 'alpha', '--settle', '100ms'])
  t.equal(code, 1)
  t.match(
    err,
    /not acknowledged by all hosts in time; the event was emitted: .* 100 ms\. Peer "beta" is not connected\. Peer "gamma" is not connected\.$/m
  )
  const { out } = await run(['emit', 'deploy', '--host', 'alpha', '--settle', '100ms', '--json'])
  const { settled, why } = JSON.parse(out) as { settled: boolean; why: string }
  t.equal(settled, false)
  t.match(why, /^No peer confirmed .*"beta".*"gamma" is not connected\.$/)
})

test('refuses invalid, oversized and forbidden events with a reason that is safe for terminals', async (t) => {
  const host = await hosted(t, 'strict', '--http', '0', '--limit', 'bufferBytesMax=2000')
  const [, url = ''] = await host.says(/its page is (\S+)/)
  const wrong: [string[], number, RegExp][] = [
    [['emit'], 2, /missing required argument 'event'/],
    [['emit', 'x', '{a:1}'], 2, /"\{a:1\}" is not JSON/],
    [['emit', 'x', '1', 'text'], 2, /"text" is not JSON; a text needs its quotes/],
    [['emit', 'x', '--settle', 'soon'], 2, /It takes a span like/],
    [['emit', 'x', '--settle', '1h'], 1, /settleMs must be a whole number from 1 to/],
    [['emit', ''], 1, /an event needs a name/],
    [
      ['emit', 'x', JSON.stringify('y'.repeat(20_000))],
      1,
      /args is over 16384 bytes of JSON \(bodyBytesMax, which can be raised at every host\)/
    ],
    [['emit', 'x', JSON.stringify('y'.repeat(3_000))], 1, /bufferBytesMax 2000 allows no more; nothing was emitted/],
    [['emit', 'x', '--url', url], 1, /writes are off here/],
    [['emit', 'x', '--socket', '/nowhere'], 4, /no host answers/],
    [['listen', '--socket', '/nowhere'], 4, /no host answers/],
    [['listen', '--count', '0'], 2, /a whole number of at least 1/],
    [['listen', '*'.repeat(300)], 1, /a pattern has at most/]
  ]
  const ran = await Promise.all(wrong.map(([args]) => run(args)))
  wrong.forEach(([args, code, pattern], i) => {
    t.deepEqual([ran[i]?.code, ran[i]?.out], [code, ''], args.join(' ').slice(0, 60))
    t.match(ran[i]?.err ?? '', pattern)
    t.notOk(ran[i]?.err.includes('    at '), 'without a stack')
  })
  await run(['emit', '\u001b[2Jwiped\u202e', '"\\u001b]0;title\\u0007\u2028data: {"'])
  const { out } = await run(['listen', '--old', '--count', '1', '--url', url])
  t.equal(out, '\\u001b[2Jwiped\\u202e "\\u001b]0;title\\u0007\\u2028data: {"  (strict)\n')
})

test('emits one event per line of stdin, and skips lines that were sent before', async (t) => {
  await hosted(t, 'lined')
  const listener = await ear(t, '--host', 'lined', '--count', '5')
  const emit = (input: string, ...flags: string[]): ReturnType<typeof run> =>
    run(['emit', 'order', '--lines', '--host', 'lined', ...flags], { input })
  const nobody = 'no host is connected: the event is kept for hosts that come back\n'
  t.deepEqual(await emit('\ufeff{"id":1}\r\n\n["\u2028é"]'), { code: 0, signal: null, out: '2 emitted\n', err: nobody })
  t.deepEqual(await emit('', '--json'), { code: 0, signal: null, out: '{"emitted":0,"repeated":0}\n', err: '' })
  const failed = await emit('{"id":2}\n{"id":\n', '--once', 'day/7')
  t.deepEqual([failed.code, failed.out], [2, ''])
  t.match(failed.err, /^pull-gossip: line 2: "\{"id":" is not JSON; .* 1 event was emitted before it\.\n$/)
  t.equal((await emit('{"id":2}\n{"id":3}\n', '--once', 'day/7')).out, '1 emitted, 1 before\n')
  t.equal((await emit('any text', '--text')).out, '1 emitted\n')
  t.match(
    (await emit(`${'['.repeat(70)}${']'.repeat(70)}\n`)).err,
    /^pull-gossip: line 1: the host refused: .* 0 events were emitted before it\.\n$/
  )
  t.deepEqual(await run(['emit', 'order', '1', '--lines', '--host', 'lined']), {
    code: 2,
    signal: null,
    out: '',
    err: 'pull-gossip: with --lines the arguments come from stdin; nothing was emitted.\n'
  })
  await listener.end
  t.deepEqual(heard(listener).map((event) => (event as unknown[])[1]), [
    [{ id: 1 }],
    [['\u2028é']],
    [{ id: 2 }],
    [{ id: 3 }],
    ['any text']
  ])
})

test('exits silently when the reader of listen closes', async (t) => {
  await hosted(t, 'piped')
  const shell = spawn('bash', ['-c', `${process.execPath} ${program} listen | head -1; echo "\${PIPESTATUS[0]}"`], {
    env,
    stdio: ['ignore', 'pipe', 'pipe']
  })
  let [text, err] = ['', '']
  shell.stdout.on('data', (chunk) => {
    text += String(chunk)
  })
  shell.stderr.on('data', (chunk) => {
    err += String(chunk)
  })
  await new Promise((resolve) => shell.stderr.once('data', resolve))
  const ended = new Promise((resolve) => shell.on('close', resolve))
  // The first is read; the pipe breaks at a later one.
  for (const tick of ['0', '1', '2']) await run(['emit', 'tick', tick])
  await ended
  t.equal(text, 'tick 0  (piped)\n0\n')
  t.equal(err, 'listening at piped\n')
})

test('docs/addons/events.md shows the real output of its commands, and docs/operations/http.md the bounds of its stream', async (t) => {
  const page = readFileSync(new URL('../../docs/addons/events.md', import.meta.url), 'utf8')
  const [listen, ...emits] = (/```sh\n([^]*?)```/.exec(page)?.[1] ?? '').trimEnd().split('\n')
  const { host: alpha, uri } = await listening(t, 'alpha')
  await hosted(t, 'beta', '--connect', uri)
  await alpha.says(/connected to beta/)
  const shell = spawn('bash', [
    '-c',
    `pull-gossip() { '${process.execPath}' '${program}' "$@"; }\n${listen ?? ''}\nread\n${emits.join('\n')}\nwait`
  ], { env, stdio: 'pipe' })
  let [text, err] = ['', '']
  shell.stdout.on('data', (chunk) => {
    text += String(chunk)
  })
  // The listener is there: the shell may go on.
  shell.stderr.on('data', (chunk) => {
    err += String(chunk)
  }).once('data', () => shell.stdin.end('\n'))
  await new Promise((resolve) => shell.on('close', resolve))
  const deploy = 'deploy "v1.2.3" {"by":"alice"}  (alpha)'
  t.deepEqual(text.trimEnd().split('\n').sort(), [
    '1 host is connected',
    '1 host is connected',
    deploy,
    deploy,
    'say "any text"  (alpha)'
  ])
  t.equal(err, 'listening at beta\nlistening at alpha\n')
  const { args } = JSON.parse(
    (await run(['listen', '--json', '--old', '--count', '1', '--host', 'alpha'])).out.split('\n')[1] ?? ''
  ) as { args: unknown }
  t.deepEqual(args, ['v1.2.3', { by: 'alice' }])
  const http = readFileSync(new URL('../../docs/operations/http.md', import.meta.url), 'utf8')
  t.ok(http.includes(heardMax.toLocaleString('en')) && http.includes(`${heardCharsMax >> 20} MiB`), 'and the bounds')
})

test('does not report an event as acknowledged when it was dropped before a host returned', async (t) => {
  const { host: hub, uri } = await listening(t, 'till', '--limit', 'bufferMs=300')
  const office = await hosted(t, 'office', '--connect', uri)
  await hub.says(/connected to office/)
  office.signal('SIGTERM')
  await hub.says(/lost office/)
  const emitted = run(['emit', 'order', '"tea"', '--settle', '15s', '--host', 'till'])
  await hub.says(/1 event of till .* no longer kept here/)
  await hosted(t, 'office', '--connect', uri)
  const { code, err } = await emitted
  t.equal(code, 1, err)
})

test('a command that emits with --once can be repeated', async (t) => {
  await hosted(t, 'alpha')
  const emit = (): ReturnType<typeof run> => run(['emit', 'order', '17', '--once', 'orders/17', '--host', 'alpha'])
  const [first, again] = [await emit(), await emit()]
  t.deepEqual([first.code, again.code], [0, 0])
  t.deepEqual([first.err, again.err].map((text) => text.includes('this was written before, and was not written again')), [
    false,
    true
  ])
  await run(['emit', 'last', '--host', 'alpha'])
  t.equal((await run(['listen', '--old', '--count', '2', '--host', 'alpha'])).out, 'order 17  (alpha)\nlast  (alpha)\n')
})
