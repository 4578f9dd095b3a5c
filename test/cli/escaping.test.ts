/**
 * Tests how the program prints users' text: escaped on terminals and in logs, unchanged in files.
 */
import { spawnSync } from 'node:child_process'
import test from 'tape'
import { Terminal } from '../../cli/common/terminal.js'
import { scratchFolder } from '../support/scratch.js'
import { env, hosted, program, run, says } from '../support/built.js'
import { Program } from '../support/program.js'

/** A title for the window, a CSI of one sign, an override of direction, line ends of three sorts, and a bell. */
const evil = 'a\u001b]0;t\u0007\u009b2J\u202eb\u2066c\r\nd\u2028e\u0085f'
const steering = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/

/** Runs a command after a line of JavaScript that changes its process. */
function runAfter(code: string, args: readonly string[]): { code: number | null; out: string; err: string } {
  const flags = ['--import', `data:text/javascript,${code}`]
  const { status, stdout, stderr } = spawnSync(process.execPath, [...flags, program, ...args], { env, encoding: 'utf8' })
  return { code: status, out: stdout, err: stderr }
}

test('escapes control characters on terminals, in logs and in JSON', async (t) => {
  const folder = scratchFolder()
  const alpha = await hosted(t, 'α', '--expect', 'b\u202ec', '--connect', 'tcp://127.0.0.1:1', '--journal', `${folder}/j`)
  await says(t, ['counter', 'incr', evil])
  await says(t, ['register', 'set', evil, JSON.stringify({ [evil]: evil })])
  await says(t, ['register', 'set', 'text', evil, '--text'])
  await says(t, ['set', 'add', evil, evil])
  const watch = new Program(t, program, 'watch', '--old')
  const listen = new Program(t, program, 'listen', '--old')
  await says(t, ['emit', evil, evil, '--text'])
  const commands = [
    ['names'],
    ['register', 'get', evil],
    ['peers'],
    ['stats'],
    ['health'],
    ['explain', evil],
    ['counter', 'get', evil],
    ['set', 'has', evil, evil],
    ['journal', 'check', `${folder}/j`],
    ['names', '--kind', evil],
    ['counter', 'incr', evil, evil]
  ]
  for (const command of commands) {
    for (const more of [[], ['--json']]) {
      const { out, err } = await run([...command, ...more])
      const sign = steering.exec(out + err)
      t.equal(sign, null, [...command, ...more].map((one) => JSON.stringify(one)).join(' '))
      if (more.length > 0) {
        for (const line of out.split('\n').filter((one) => one !== '')) t.doesNotThrow(() => JSON.parse(line))
      }
    }
  }
  for (const command of [['register', 'get', 'text'], ['set', 'ls', evil], ['names', '--csv']]) {
    const { code, out, err } = runAfter('process.stdout.isTTY=true', command)
    t.deepEqual([code, steering.exec(out + err)], [0, null], `${command[0]} on a terminal`)
    if (command[0] !== 'names') t.equal(steering.exec((await run([...command, '--json'])).out), null, `${command[0]} as JSON`)
  }
  const { out } = await run(['set', 'ls', evil, '--json'])
  t.deepEqual((JSON.parse(out) as { value: string[] }).value, [evil], 'JSON gives it back as it was')
  t.equal((await run(['set', 'ls', evil])).out.split('\n').length, 2, 'an element is a line')
  await watch.says(/register text/)
  await listen.says(/\(α\)/)
  for (const [name, text] of [['watch', watch.out], ['listen', listen.out], ['host', alpha.out]] as const)
    t.equal(steering.exec(text), null, name)
})

test('a text that was cut inside an emoji does not end a reader of JSON lines such as jq', (t) => {
  const lines: string[] = []
  const terminal = new Terminal(true, { write: (line: string) => lines.push(line) > 0, isTTY: false, columns: 80 })
  terminal.answer({ '\udc00': ['cut \ud83d', 'whole 😀', '\\ud83d', '\\\ud83d'] }, String)
  t.equal(lines.join(''), '{"\\ufffd":["cut \\ufffd","whole 😀","\\\\ud83d","\\\\\\ufffd"]}\n')
  t.end()
})

test('writes text unchanged when the output is a file or a pipe', async (t) => {
  await hosted(t, 'α')
  const printed = async (text: string): Promise<string> => {
    await says(t, ['register', 'set', 'text', '--text', '--', text])
    return (await run(['register', 'get', 'text'])).out
  }
  for (const text of ['-----BEGIN-----\nabc\n-----END-----\n', 'a\r\nb', evil]) t.equal(await printed(text), text)
  t.equal(await printed('a\tb\u200f'), 'a\tb\u200f\n', 'text without a line end is printed as one line')
  await says(t, ['set', 'add', 's', 'a\tb\u200f', 'c\nd'])
  t.equal((await run(['set', 'ls', 's'])).out, 'a\tb\u200f\nc\\u000ad\n', 'each element stays one line')
  for (const name of ['a\nb', '\t=1+1']) await says(t, ['counter', 'incr', name])
  const { out } = await run(['names', '--kind', 'counter', '--csv'])
  t.equal(out, `kind,name,value\ncounter,"'\t=1+1",1\ncounter,"a\nb",1\n`)
})

test('aligns the table of peers when names have wide or combining characters', async (t) => {
  await hosted(t, 'α', '--expect', '東京都,😀,e\u0301')
  const starts = (await says(t, ['peers'])).split('\n').map((line) => /^.*?(state|away)/.exec(line)?.[0])
  t.deepEqual(starts.sort(), ['host    state', '東京都  away', '😀      away', 'e\u0301       away'].sort())
})

test('neither prints an excess argument, which may be a secret, nor takes it for a command', async (t) => {
  for (const args of [['peers', 'wss://h/?token=s3cret'], ['host', 's3cret'], ['register', 'set', 'a', 'b', "s3cret 'count'"]]) {
    const { code, err } = await run(args)
    t.match(`${code} ${err}`, /^2 .*too many arguments/)
    t.doesNotMatch(err, /s3cret|count takes/)
  }
})

test('names the Node that it needs when Node is too old', (t) => {
  const runIn = (node: string) => runAfter(`Object.defineProperty(process.versions, 'node', { value: '${node}' })`, ['--version'])
  for (const node of ['24.12.0', '26.9.1']) {
    const { code, err } = runIn(node)
    t.match(`${code} ${err}`, /^1 pull-gossip: this is Node [\d.]+, but the program needs Node 26\.10[^\n]*\n$/, node)
  }
  for (const node of ['26.10.0', '26.100.0', '27.0.0']) t.equal(runIn(node).code, 0, node)
  t.end()
})
