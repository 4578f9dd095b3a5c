/**
 * Checks that the main entry bundles for browsers, and that its store in a headless Chromium replicates with a store in Node, over a
 * WebSocket. Also checks what a page reports while its server is unreachable.
 *
 * Chromium is the machine's own (PULL_GOSSIP_CHROMIUM names another, or, if empty, none); without one its tests are skipped.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { gzipSync } from 'node:zlib'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { createStore, type Store, type StoreEvents } from '../../../index.js'
import { duplexOf } from '../../../addons/transports/websocket.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { until } from '../../support/arrival.js'
import { profileOf } from '../../support/browser.js'
import { bundle, host, inPage, inTime, pageOf, pageOfCode, root, served, skip, type Pages } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'

let pages: Promise<Pages> | undefined

/** The next event of a store. */
function nextEvent<E extends keyof StoreEvents & string>(store: Store, event: E): Promise<StoreEvents[E]> {
  return inTime(`${store.host} emitted ${event}`, new Promise((resolve) => store.once(event, (...args) => resolve(args))))
}

/** The store "node", and a page with the store "page" that is connected to it. */
async function opened(t: Test): Promise<{ node: Store; page: Page }> {
  const node = createStore({ host: 'node' })
  t.teardown(() => node.close())
  const port = await served(t, await (pages ??= pageOfCode('test/system/page/page.ts')), (socket) => {
    const duplex = duplexOf(socket)
    const stream = node.createStream()
    stream.sink(doubleline.parse()(duplex.source))
    duplex.sink(doubleline.stringify()(stream.source))
  })
  const page = await pageOf(t, await profileOf(t))
  const connected = nextEvent(node, 'connect')
  await page.goto(`http://${host}:${port}`, { timeout: deadlineMs })
  await connected
  return { node, page }
}

test('stores and the codec bundle for browsers, import nothing of Node, and leave out unused code', async (t) => {
  const entries = [
    ['the main entry', 'index.ts', 535_000],
    ['createStore of the main entry', 'test/system/page/store.ts', 515_000],
    ['a store without parts', 'addons/node/browser/create-small.ts', 335_000],
    ['the codec alone', 'lib/protocol/wire/codec.ts', 14_500]
  ] as const
  for (const [name, path, most] of entries) {
    const { code, files, complaints, imports } = await bundle(path)
    const { length } = Buffer.from(code)
    t.comment(`${name}: ${length} bytes minified, ${gzipSync(code, { level: 9 }).length} gzipped, from ${files.length} files`)
    t.deepEqual(complaints, [], `${name} bundles without complaint`)
    t.deepEqual(
      files.filter((file) => file !== path && !/^(index\.ts$|lib\/)/.test(file)),
      [],
      'from files of its own'
    )
    t.deepEqual(imports, [], 'and needs nothing beside them')
    t.ok(length > 1_000 && length < most, `in fewer than ${most} bytes`)
  }
  const refused = await bundle('lib/transport/tcp.ts').catch(String)
  t.match(String(refused), /Could not resolve "node:net"/, 'an entry that imports a part of Node does not bundle')
})

test('a page loads as much of pull-gossip/browser as the docs say, to within 10 %', (t) => {
  const { status, stderr } = spawnSync(process.execPath, ['scripts/page-sizes.mjs', '--check'], { cwd: root, encoding: 'utf8' })
  t.deepEqual({ status, stderr }, { status: 0, stderr: '' })
  t.end()
})

test('two stores replicate between a page and Node over a WebSocket in a real headless Chromium', { skip }, async (t) => {
  const { node, page } = await opened(t)
  const clicks = node.counter('clicks')
  clicks.increment(2)
  await inPage(page, 'clicks.increment(3)')
  t.deepEqual(await inPage(page, 'store.settled()'), ['node'])
  t.deepEqual(await inTime('Node had settled', node.settled()), ['page'])
  t.equal(clicks.value, 5)
  await inPage(page, 'reads(5)')
  t.deepEqual(await inPage(page, 'clicks.read()'), { coherent: true, value: 5 })

  const came = inTime('the write of the page had come', until(node, () => clicks.value === 15))
  await inPage(page, 'clicks.increment(10)')
  await came
  t.pass('a later write of the page comes to Node')
  clicks.decrement(20)
  await inPage(page, 'reads(-5)')
  t.pass('and one of Node to the page')

  // These names exceed one frame and the transport's buffer, and have multi-byte characters.
  const names = Array.from({ length: 5_000 }, (_, i) => `Zähler für Seite № ${i}`).sort()
  for (const name of names) node.counter(name).increment()
  await inTime('Node had settled', node.settled())
  t.deepEqual(
    await inPage(page, "store.names('Zähler').map(({ name }) => name)"),
    names,
    'and many, with their names as they were'
  )
})

test('a page gets its earlier counts back when it is reloaded, and counts on', { skip }, async (t) => {
  const { node, page } = await opened(t)
  await inPage(page, 'clicks.increment(3)')
  await inPage(page, 'store.settled()')
  const gone = nextEvent(node, 'disconnect')
  await page.reload({ timeout: deadlineMs })
  const [{ host }, error] = await gone
  t.deepEqual([host, error], ['page', null], 'its first life is gone')
  await inPage(page, 'reads(3)')
  t.deepEqual(await inPage(page, 'clicks.increment(4)'), { coherent: true, value: 7 })
  t.deepEqual(await inPage(page, 'store.settled()'), ['node'])
  t.equal(node.counter('clicks').value, 7)
  t.equal(node.statistics().authors, 3, 'each life is an author beside Node')
})

test('timers of a page keep running while it iterates over many entries', { skip }, async (t) => {
  const { page } = await opened(t)
  const turns = await inPage(
    page,
    `(async () => {
    for (let i = 0; i < 20_000; i += 1) store.counter('calls/' + i).increment()
    let turns = 0
    const timer = setInterval(() => { turns += 1 })
    for await (const { name } of store.entries('calls/')) void name
    clearInterval(timer)
    return turns
  })()`
  )
  t.ok(Number(turns) > 10, `timers had ${String(turns)} turns`)
})

test('the store in Node emits disconnect and keeps the counts when a page is closed', { skip }, async (t) => {
  const { node, page } = await opened(t)
  await inPage(page, 'clicks.increment(3)')
  await inPage(page, 'store.settled()')
  const gone = nextEvent(node, 'disconnect')
  await inTime('the page was closed', page.close())
  const [{ host }, error] = await gone
  t.deepEqual([host, error], ['page', null])
  t.equal(node.counter('clicks').value, 3)
})

test('a page reports that its server is unreachable, and what to check', { skip }, async (t) => {
  const page = await (await profileOf(t)).newPage()
  await page.goto(`http://${host}:${await served(t, await pageOfCode('test/system/page/dial.ts'))}`, { timeout: deadlineMs })
  const away = `ws://${host}:${await freePort()}/gossip`
  t.match(String(await inPage(page, `failure('${away}')`)), new RegExp(`^ERR_RESET: .*${away}.*WebSockets`))

  // It takes connections, and answers nothing.
  const silent = createServer(() => {}).listen(0, host)
  await once(silent, 'listening')
  t.teardown(() => silent.close())
  const slow = `ws://${host}:${(silent.address() as AddressInfo).port}/gossip`
  t.match(String(await inPage(page, `failure('${slow}', 100)`)), new RegExp(`^ERR_TIMEOUT: .*${slow}.* 100 ms`))
})
