/**
 * Runs the README's programs through what its text promises beyond a first run: a peer that is
 * down, a reload, another codec, and bad bytes. manual.test.ts has the page's first run.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { connect, createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'
import test, { type Test } from 'tape'
import { readme, root } from '../../docs/pages.js'
import { profileOf } from '../../support/browser.js'
import { countWrites, holds, host, inPage, served, skip, writesEnd } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { Dice } from '../../support/mutate.js'
import { Process } from '../../support/processes.js'
import { scratchFolder } from '../../support/scratch.js'
import { seed } from '../../support/seed.js'

// By its address, because this file also runs compiled, from another folder.
const { install, pack } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const folder = scratchFolder()
const project = join(folder, 'project')
const installed = install(process.env['TARBALL'] ?? pack(folder), project)
cpSync(join(installed, 'pull-net'), join(project, 'node_modules/pull-net'), { recursive: true })

const missing = ['pull-stream', 'ws', 'cbor-x', 'msgpackr', 'pull-length-prefixed'].filter((name) => !lend(name))

/** Lets the project import a package of this repository. Returns false if it is not installed. */
function lend(name: string): boolean {
  const found = ['.', 'test/system/streams'].map((at) => join(root, at, 'node_modules', name)).find(existsSync)
  if (found === undefined) return false
  const link = join(folder, 'node_modules', name)
  mkdirSync(dirname(link), { recursive: true })
  symlinkSync(found, link, 'junction')
  return true
}

/**
 * Saves the files under these headings in a new folder, with a free port and with each `[before, after]` replaced.
 * A later file replaces an earlier one of the same name.
 */
async function save(headings: string[], ...edits: [before: string, after: string][]): Promise<string> {
  const place = mkdtempSync(join(project, 'files-'))
  const all: typeof edits = [['4000', String(await freePort())], ['localhost', host], ...edits]
  for (const { text } of readme.blocks.filter(({ heading, language }) => headings.includes(heading) && language !== 'sh')) {
    const name = /^(?:\/\/|<!--) (\S+)/.exec(text)?.[1] ?? ''
    writeFileSync(join(place, name), all.reduce((code, [before, after]) => code.replaceAll(before, after), text))
  }
  return place
}

/** Starts a file in its own folder, where it keeps its journal. */
function start(t: Test, place: string, ...words: string[]): Process {
  const before = process.cwd()
  process.chdir(place)
  const started = new Process(t, [process.execPath, ...words], process.env, 'pipe')
  process.chdir(before)
  return started
}

async function kill(running: Process): Promise<void> {
  running.signal('SIGKILL')
  await running.end()
}

const overTcp = 'Over TCP with pull-net'

/** The arguments of the README's three commands, with free ports. */
async function chain(): Promise<[string[], string[], string[]]> {
  const text = readme.blocks.find(({ heading, language }) => heading === overTcp && language === 'sh')?.text ?? ''
  const ports = new Map<string, string>()
  for (const port of new Set(text.match(/\d+/g))) ports.set(port, String(await freePort()))
  const [first = [], middle = [], last = []] = text.split('\n').map((line) =>
    line.split(' ').slice(1).map((word) => ports.get(word) ?? word)
  )
  return [first, middle, last]
}

async function allPrint(count: number, ...peers: Process[]): Promise<void> {
  for (const peer of peers) await peer.says(new RegExp(`^calls: ${count}$`, 'm'))
}

const withCodecs = {
  skip: lack(missing.length === 0 ? null : `${missing.join(', ')} not installed: npm ci in test/system/streams`)
}

for (const codec of ['pull-gossip/codec', 'cbor-x', 'msgpackr']) {
  const isOwn = codec === 'pull-gossip/codec'
  test(
    `the README's peers catch up when the middle one is killed and restarted, with ${codec}`,
    isOwn ? {} : withCodecs,
    async (t) => {
      const place = await save(isOwn ? [overTcp] : [overTcp, 'With another codec'], ['cbor-x', codec])
      t.ok(readFileSync(join(place, 'pipe.mjs'), 'utf8').includes(`from '${codec}'`))
      const words = await chain()
      // The last peer dials before anybody listens.
      const last = start(t, place, ...words[2])
      await last.says(/Enter/)
      const [first, middle] = [start(t, place, ...words[0]), start(t, place, ...words[1])]
      first.type('\n')
      await allPrint(1, first, middle, last)

      await kill(middle)
      for (const end of [first, last]) end.type('\n')
      await allPrint(2, first, last)
      t.doesNotMatch(first.text + last.text, /calls: 3/, 'only the middle peer connects the ends')

      const restarted = start(t, place, ...words[1])
      await allPrint(3, first, restarted, last)
      t.doesNotMatch(first.text + restarted.text + last.text, /calls: [4-9]/, 'no call is counted twice')
    }
  )
}

function hex(text: string, times = 1): Buffer {
  return Buffer.from(text.repeat(times), 'hex')
}

function withLength(bytes: Buffer): Buffer {
  const varint = (n: number): number[] => (n < 128 ? [n] : [128 + n % 128, ...varint(n >> 7)])
  return Buffer.concat([Buffer.from(varint(bytes.length)), bytes])
}

/** What strangers send, each over a connection of its own. */
function badBytes(encode: (frame: unknown) => Buffer): Buffer[] {
  const dice = new Dice(seed)
  const hello = (h: string): Buffer => Buffer.from(encode({ v: 1, h, i: '1', x: '-' }))
  const lengths = [hex('ff', 60_000), hex('80', 60_000), hex('00', 5_000), hex('ffffff7f'), hex('7f01')]
  const noNumber = Buffer.concat([hex('80', 200), hex('00'), hello('nan')])
  // In CBOR and in MessagePack: no value, arrays that announce far more items than follow, and deep nesting.
  const frames = [
    hex('c1'),
    hex('9f'),
    hex('9a06000000'),
    hex('dd01f00000', 40),
    ...['99ffff', 'dcffff', '81', '91'].map((head) => hex(head, 20_000))
  ]
  const damaged = Array.from({ length: 100 }, (_, i) => {
    const change = { s: [1, `s${i}~1`], k: 'register', q: [1], n: ['other'], c: [[1, { text: 'é', list: [1.5, null] }]] }
    const bytes = Buffer.concat(
      [hello(`s${i}`), ...[{ a: {} }, change].map((frame) => Buffer.from(encode(frame)))].map(withLength)
    )
    for (let left = 1 + dice.below(3); left > 0; left -= 1) bytes[dice.below(bytes.length)] = dice.below(256)
    return bytes
  })
  return [...lengths, noNumber, Buffer.from('GET / HTTP/1.1\r\n\r\n'), ...frames.map(withLength), ...damaged]
}

for (const [codec, sockets] of [['cbor-x', 'pull-net'], ['msgpackr', 'pull-gossip/tcp']] as const) {
  test(
    `the README's peer syncs on when strangers send bad bytes, with ${codec} and ${sockets} (SEED=${seed})`,
    withCodecs,
    async (t) => {
      const place = await save([overTcp, 'With another codec'], ['cbor-x', codec], ["'pull-net'", `'${sockets}'`])
      const { encode } = createRequire(join(place, 'pipe.mjs'))(codec) as { encode: (frame: unknown) => Buffer }
      const [first, second] = await chain()
      const server = start(t, place, '--max-old-space-size=200', ...first)
      await server.says(/Enter/)
      for (const bytes of badBytes(encode))
        await new Promise((closed) =>
          connect(Number(first[1]), host).on('error', () => {}).on('close', closed).resume().end(bytes)
        )
      server.type('\n')
      await allPrint(1, server, start(t, place, ...second))
      t.equal(server.result, null)
    }
  )
}

/** A job and a server, which know only from pull-net's sockets who has dialled. */
const endings = `
import { connect, createServer } from 'pull-net'
import { createStore } from 'pull-gossip'
import { pipe } from './pipe.mjs'

const [store, other] = [createStore({ host: process.argv[2] }), createStore({ host: 'other' })]
const accept = {
  job: (tcp) => tcp.source(null, () => tcp.destroy()),
  server: (tcp) => pipe(tcp, store.on('sync', () => other.close()).createStream({ id: 'ann', onEnd }))
}
const server = createServer(accept[store.host]).listen(0, '127.0.0.1')
pipe(connect(server.address().port, '127.0.0.1'), store.host === 'job' ? store.createStream({ onEnd }) : other.createStream())

function onEnd() {
  server.close()
  store.counter('calls').increment()
}`

for (const codec of ['pull-gossip/codec', 'cbor-x']) {
  const isOwn = codec === 'pull-gossip/codec'
  test(
    `exits with 1 as a job, but not as a server, when the peer has hung up, with ${codec}`,
    isOwn ? {} : withCodecs,
    async (t) => {
      const place = await save(isOwn ? [overTcp] : [overTcp, 'With another codec'])
      writeFileSync(join(place, 'endings.mjs'), endings)
      const [job, server] = [start(t, place, 'endings.mjs', 'job'), start(t, place, 'endings.mjs', 'server')]
      t.deepEqual([(await job.end()).code, /ERR_UNSENT/.test(job.text)], [1, true], job.text)
      t.deepEqual([(await server.end()).code, server.text], [0, ''])
    }
  )
}

test("the README's peer fails, and asks for no input, when its port is taken", async (t) => {
  const [place, [words]] = [await save([overTcp]), await chain()]
  await start(t, place, ...words).says(/Enter/)
  const second = start(t, place, ...words)
  t.notEqual((await second.end()).code, 0)
  t.match(second.text, /EADDRINUSE/)
  t.doesNotMatch(second.text, /Enter/)
})

test("the README's peer names the port when one of its connections fails", async (t) => {
  const [place, [words], port] = [await save([overTcp]), await chain(), await freePort()]
  const stranger = createServer((socket) => socket.on('error', () => {}).resume().end('no JSON\n\n')).listen(port, '127.0.0.1')
  t.teardown(() => void stranger.close())
  const peer = start(t, place, ...words, String(port))
  await peer.says(/has no link to .*\n/)
  t.match(peer.text, new RegExp(`has no link to peer-${port}`))
})

test("the README's page keeps its clicks when it is reloaded while its hub is down", { skip }, async (t) => {
  const place = await save(['In a web page'])
  const [body, script = ''] = readFileSync(join(place, 'index.html'), 'utf8').split(/<\/?script.*>/)
  const { outputFiles } = await build({ stdin: { contents: script, resolveDir: place }, bundle: true, write: false })
  const site = await served(t, { '/': { type: 'text/html', text: `${body}<script>${outputFiles[0]?.text}</script>` } })
  // Failed dials are errors in the console, so only exceptions fail this test.
  const page = await (await profileOf(t)).newPage()
  page.on('pageerror', (error) => t.fail(`the page threw ${error.message}`))
  await countWrites(page)
  const click = "document.querySelector('button').click()"
  const shows = (count: number): Promise<void> => holds(page, `document.querySelector('button').textContent === '${count}'`)

  await page.goto(`http://${host}:${site}/`)
  for (const count of [1, 2]) {
    await inPage(page, click)
    await shows(count)
  }
  await holds(page, 'indexedDB.databases().then((all) => all.length > 0)')
  await writesEnd(page)
  await page.reload()
  await start(t, place, 'hub.mjs').says(/^listening at ws:/m)
  await shows(2)

  const other = await (await profileOf(t)).newPage()
  await other.goto(`http://${host}:${site}/`)
  await holds(other, "document.querySelector('button').textContent !== '0'")
  t.equal(await other.textContent('button'), '2', 'another browser gets both clicks from the hub')
})
