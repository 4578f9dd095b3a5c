/**
 * Runs the README's programs through what its text promises beyond a first run: a server that is
 * down, a reload, and another codec. manual.test.ts has the first runs.
 */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'
import test, { type Test } from 'tape'
import { readme, root } from '../../docs/pages.js'
import { profileOf } from '../../support/browser.js'
import { countWrites, holds, host, inPage, served, skip, writesEnd } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { Process } from '../../support/processes.js'
import { scratchFolder } from '../../support/scratch.js'

// By its address, because this file also runs compiled, from another folder.
const { install, pack, sh } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const folder = scratchFolder()
const project = join(folder, 'project')
const installed = install(process.env['TARBALL'] ?? pack(folder), project)
cpSync(join(installed, 'pull-net'), join(project, 'node_modules/pull-net'), { recursive: true })

const missing = ['pull-stream', 'ws', '@msgpack/msgpack', 'pull-length-prefixed'].filter((name) => !lend(name))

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
  for (const { text } of readme.blocks.filter(({ heading }) => headings.includes(heading))) {
    const name = /^(?:\/\/|<!--) (\S+)/.exec(text)?.[1] ?? ''
    writeFileSync(join(place, name), all.reduce((code, [before, after]) => code.replaceAll(before, after), text))
  }
  return place
}

/** Starts a file in its own folder, where it keeps its journal. */
function start(t: Test, place: string, file: string): Process {
  const before = process.cwd()
  process.chdir(place)
  const started = new Process(t, [process.execPath, file], process.env)
  process.chdir(before)
  return started
}

async function kill(running: Process): Promise<void> {
  running.signal('SIGKILL')
  await running.end()
}

test("the README's worker loses no call when its server starts late and is restarted", async (t) => {
  // The worker counts 20 times as often.
  const place = await save(['Over TCP with pull-net'], ['1000)', '50)'])
  const worker = start(t, place, 'worker.mjs')
  const lastCount = (): number => Number(worker.text.match(/^\d+$/gm)?.at(-1) ?? 0)
  await worker.says(/^1$/m)
  for (const round of ['first', 'restarted']) {
    const offlineCount = lastCount()
    const server = start(t, place, 'server.mjs')
    await server.says(/listening/)
    writeFileSync(join(place, 'reader.mjs'), readerOf(place, offlineCount))
    t.equal((await start(t, place, 'reader.mjs').end()).code, 0, `the ${round} server gets the calls that it has missed`)
    await kill(server)
    await worker.says(new RegExp(`^${lastCount() + 3}$`, 'm'))
  }
})

/** The README's client, changed so that it writes nothing, and waits until the server has this count. */
function readerOf(place: string, count: number): string {
  const wait = `while (store.counter('calls').value < ${count}) await new Promise((go) => setTimeout(go, 20))`
  return readFileSync(join(place, 'client.mjs'), 'utf8').replace("store.counter('calls').increment()", wait)
}

test("the README's pipe for CBOR counts when only its import is changed to MessagePack", {
  skip: lack(missing.length === 0 ? null : `${missing.join(', ')} not installed: npm ci in test/system/streams`)
}, async (t) => {
  const place = await save(['Over TCP with pull-net', 'With another codec'], ["'cbor-x'", "'@msgpack/msgpack'"])
  t.match(readFileSync(join(place, 'pipe.mjs'), 'utf8'), /from '@msgpack\/msgpack'/)
  await start(t, place, 'server.mjs').says(/listening/)
  t.deepEqual([1, 2].map(() => sh('node client.mjs', place).trim()), ['1', '2'])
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
