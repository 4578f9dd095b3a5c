/**
 * Tests what is special in WebKit: the end of its storage process, and its keys.
 */
import test from 'tape'
import { personFrom } from '../../addons/signed/hosts.js'
import { host } from '../../support/chromium.js'
import { eventually } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'
import { skip } from './processes.js'
import { blockOf, offlineApp, offlineBody, startHub } from './site.js'
import { openStoredPage } from './stored-page.js'

const recipe = blockOf('docs/addons/offline.md', 'isStorageLost')

test("the offline guide's page reloads itself when its storage is lost, and has all stored clicks", { skip }, async (t) => {
  const port = await freePort()
  const page = await openStoredPage(t, offlineBody, {
    page: `${offlineApp(port)}\n${recipe}
      window.tab = tab
      window.click = () => (button.click(), tab.value.store.settled({ disk: true }).then(() => button.textContent))`
  })
  await page.holds('tab.value !== null')
  t.equal(await page.run('window.isFirst = true, click()'), '1')
  await page.loseStorage()
  await page.holds("window.isFirst ? document.querySelector('button').click() : tab.value !== null")
  t.equal(await page.run('click()'), '2')

  const calls = (await startHub(t, port)).store.counter('calls')
  await page.holds('tab.status.value.saved')
  t.equal(calls.value, 2)
})

/** Each of these sets `write`, which rejects once the storage is lost. */
const writers = {
  keepNode: `import { keepNode } from 'pull-gossip/browser'
    const tab = keepNode('calls', () => ({}))
    await new Promise((resolve) => tab.subscribe(resolve))
    const write = () => count(tab.value.store)`,
  openJournal: `import { createNode, openJournal } from 'pull-gossip/browser'
    const { store } = createNode({ journal: await openJournal('other') })
    const write = () => count(store)`,
  rooms: `import { createRooms } from 'pull-gossip/rooms'
    const store = await (await createRooms({ journal: 'rooms' })).open('lunch')
    const write = () => count(store)`,
  groups: `import { createGroups } from 'pull-gossip/groups'
    const groups = await createGroups({ journal: 'groups', connect: address })
    const write = () => groups.create()`,
  keep: `import { createClient } from 'pull-gossip/client'
    const client = createClient({ connect: address, keep: 'me' })
    const failure = new Promise((_, reject) => client.on('error', reject))
    const write = (isLost) => (client.counter('calls').increment(), isLost && failure)`
}

test('advises a reload, and sets isStorageLost, in each sort of storage of a page and a worker', { skip }, async (t) => {
  const head = `const address = 'ws://${host}:${await freePort()}'
    const count = (store) => (store.counter('calls').increment(), store.settled({ disk: true }))
    const attempt = (isLost) => (async () => write(isLost))().then(
      () => 'stored',
      ({ code, isStorageLost, message }) => [code, isStorageLost, message].join(' ')
    )`
  const { openJournal: inWorker } = writers
  const page = await openStoredPage(t, '', {
    ...Object.fromEntries(Object.entries(writers).map(([name, code]) => [name, `${head}\n${code}\nexport { attempt }`])),
    worker: `${head}\n${inWorker.replace('other', 'worker')}
      onmessage = async () => postMessage(await attempt())
      postMessage('ready')`,
    page: `const worker = new Worker('/worker.js', { type: 'module' })
      const answer = () => new Promise((resolve) => worker.onmessage = ({ data }) => resolve(data))
      await answer()
      const all = { worker: () => (worker.postMessage(0), answer()) }
      for (const name of ${JSON.stringify(Object.keys(writers))}) all[name] = (await import(location.href + name + '.js')).attempt
      window.attempts = all`
  })
  await page.holds("'attempts' in window")
  const names = [...Object.keys(writers), 'worker']
  for (const name of names) t.equal(await page.run(`attempts.${name}(false)`), 'stored', name)
  await page.loseStorage()
  // The first write may only find the loss. The second is refused.
  for (const name of [...names, ...names])
    t.match(await page.run(`attempts.${name}(true)`), /^ERR_DISK true .*(reload|refresh) the page/i, name)
  await eventually(() => page.lines.some((line) => line.includes('takes no writes')))
  t.deepEqual(page.lines.filter((line) => /free /i.test(line)), [], 'no warning blames the disk')
})

test('reports no lost writes, and has all confirmed ones, when the storage is lost during commits', { skip }, async (t) => {
  const page = await openStoredPage(t, '', {
    page: `import { keepNode } from 'pull-gossip/browser'
      window.tab = keepNode('calls', () => ({}))
      window.stored = 0
      window.count = async () => {
        for (;; stored += 1) await (tab.value.store.counter('calls').increment(), tab.value.store.settled({ disk: true }))
      }`
  })
  await page.holds('tab.value !== null')
  await page.run('void count().catch(() => window.hasEnded = true)')
  await page.holds('stored > 3')
  await page.loseStorage()
  await page.holds("'hasEnded' in window")
  t.deepEqual(await page.run('[tab.status.value.error.code, tab.status.value.error.isStorageLost]'), ['ERR_DISK', true])
  const stored = await page.run<number>('setTimeout(() => location.reload(), 100), stored')
  await page.holds('stored === 0 && tab.value !== null')
  const found = await page.run<number>("tab.value.store.counter('calls').value")
  t.ok(found === stored || found === stored + 1, `${found} writes are there, and ${stored} were confirmed`)
})

test('signs with a secret that begins with a zero byte, and makes 500 pairs of keys', { skip }, async (t) => {
  const page = await openStoredPage(t, '', { page: "import * as lib from 'pull-gossip/signed'\nwindow.lib = lib" })
  const { id, keys: { secretKey } } = personFrom(new Uint8Array(32).fill(7, 1))
  const keys = `{ secretKey: Uint8Array.of(${secretKey.join()}) }`
  t.equal(await page.run(`lib.signed({ keys: ${keys}, follow: [] }).then((me) => me.identity)`), id)
  const made = 'Promise.all(Array.from({ length: 500 }, lib.createKeys)).then((all) => new Set(all.map(({ id }) => id)).size)'
  t.equal(await page.run(made), 500)
})
