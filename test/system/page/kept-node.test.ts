/**
 * Runs `keepNode` of the installed package in tabs that are really hidden and frozen, beside pages of the last release.
 */
import { readFileSync } from 'node:fs'
import type { Browser, Page } from 'puppeteer-core'
import test, { type Test } from 'tape'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { skipBrowser } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { listening } from '../../support/nodes.js'
import { openRelease, openToday, type Project } from '../../support/released.js'
import { bundled, Front } from './front.js'
import { browserOf, freeze, holds, skipFirefox, tabAt, wake } from './tabs.js'

const { project: old, why } = openRelease()
const skipOld = lack(why)
const keys = await createKeys()

const common = `import { register, set } from 'pull-gossip/kinds'
  import { signed } from 'pull-gossip/signed'
  const keys = ${JSON.stringify(keys)}
  const options = async () => ({ signed: await signed({ keys, follow: [] }), net: 'club', connect: '/gossip', kinds: [register, set] })
  globalThis.write = (name, text = 1) => void store.register(keys.id + '/' + name).write(text)
  globalThis.post = (name) => (write(name), store.settled({ disk: true }).then(() => 'stored', (error) => error.code))
  globalThis.posts = () => store.names().map(({ name }) => name.slice(keys.id.length + 1)).join()`
const kept = `import { keepNode } from 'pull-gossip/browser'
  ${common}
  const tab = globalThis.tab = keepNode('club', options)
  tab.subscribe(() => { globalThis.store = tab.value?.store })`
const opened = `import { createNode, openJournal } from 'pull-gossip/browser'
  ${common}
  openJournal('club').then(
    async (journal) => { globalThis.store = createNode({ ...await options(), journal }).store },
    (error) => { globalThis.failure = error.code }
  )`
const [, manual = ''] = /^```js\n(import \{ keepNode.*?)^```$/ms.exec(
  readFileSync(new URL('../../../docs/addons/offline.md', import.meta.url), 'utf8')
) ??
  []

let scripts: Promise<Record<string, string>> | undefined

async function bundleAll(): Promise<Record<string, string>> {
  const today = openToday()
  return {
    '/kept.js': await bundled(kept, today),
    '/other.js': await bundled(kept.replace(JSON.stringify(keys), JSON.stringify(await createKeys())), today),
    '/opened.js': await bundled(opened, old as Project),
    '/released.js': await bundled(kept, old as Project),
    '/manual.js': await bundled(`document.body.append(document.createElement('output'))\n${manual}`, today)
  }
}

class Club {
  constructor(private readonly t: Test, readonly front: Front, readonly browser: Browser) {}

  static async open(t: Test, kind: 'chromium' | 'firefox'): Promise<Club> {
    return new Club(t, await Front.open(t, await (scripts ??= bundleAll())), await browserOf(t, kind))
  }

  async tab(path: string, until = 'globalThis.store !== undefined'): Promise<Page> {
    const tab = await tabAt(this.browser, this.front.url + path)
    await holds(tab, until)
    return tab
  }

  /** Starts a pub. Tabs find it at their next dial. */
  async serve(pub: GossipNode): Promise<GossipNode> {
    this.t.teardown(() => pub.close())
    await listening(pub)
    this.front.ports = [Number(new URL(pub.info() ?? '').port)]
    return pub
  }

  /** Resolves with the posts that a new pub gets from a tab, and with the number of their authors. */
  async deliver(tab: Page): Promise<[posts: string[], authors: number]> {
    const me = await signed({ keys: await createKeys(), follow: [keys.id] })
    const { store } = await this.serve(createNode({ signed: me, net: 'club', listen: 'ws://127.0.0.1:0' }))
    const authors = new Set<string>()
    store.on('change', ({ author }) => authors.add(author))
    await tab.evaluate("dispatchEvent(new Event('online'))")
    await holds(tab, 'tab.status.value.synced && tab.status.value.saved')
    return [store.names().map(({ name }) => name.slice(keys.id.length + 1)), authors.size]
  }
}

async function use(tab: Page): Promise<void> {
  await wake(tab)
  await tab.keyboard.press('a')
  await holds(tab, 'globalThis.store !== undefined')
}

for (const kind of ['chromium', 'firefox'] as const) {
  const skip = skipOld || (kind === 'firefox' ? skipFirefox : skipBrowser)

  test(`keeps the unsent posts of openJournal and of two offline tabs, in ${kind}`, { skip }, async (t) => {
    const club = await Club.open(t, kind)
    const before = await club.tab('/opened')
    await before.evaluate("post('a')")
    const first = await club.tab('/kept', 'globalThis.tab?.status.value.error?.message.includes("Close or reload")')
    t.equal(await before.evaluate("post('b')"), 'stored', 'the tab with openJournal keeps its lock')
    await before.close()
    await use(first)
    await first.evaluate("write('c')")
    const second = await club.tab('/kept')
    await holds(first, "tab.value === null && tab.status.value.error.code === 'ERR_LOCKED'")
    await second.evaluate("write('d')")
    await use(first)
    await second.close()
    t.deepEqual(await first.evaluate('[posts(), tab.status.value.saved]'), ['a,b,c,d', false])
    t.deepEqual(await club.deliver(first), [['a', 'b', 'c', 'd'], 1])
    club.front.ports = []
    await first.evaluate('tab.close()')
    t.equal(await (await club.tab('/opened', 'globalThis.failure')).evaluate('failure'), 'ERR_JOURNAL')
    t.deepEqual(await (await club.tab('/kept')).evaluate('[posts(), tab.status.value.saved]'), ['a,b,c,d', true])
  })
}

const skip = skipOld || skipBrowser

test('keeps the unsent posts when tabs of the last release and of today take turns', { skip }, async (t) => {
  const club = await Club.open(t, 'chromium')
  const before = await club.tab('/released')
  await before.evaluate("post('a')")
  const now = await club.tab('/kept')
  await now.evaluate("post('b')")
  await use(before)
  await before.evaluate("post('c')")
  await before.close()
  await use(now)
  t.deepEqual(await club.deliver(now), [['a', 'b', 'c'], 1])
})

test('takes the node from a frozen tab, and from a page that was left', { skip }, async (t) => {
  const club = await Club.open(t, 'chromium')
  const first = await club.tab('/kept')
  await first.evaluate("post('a')")
  await freeze(first)
  const second = await club.tab('/kept')
  await second.evaluate("write('b')")
  await wake(first)
  await holds(first, "globalThis.store !== undefined && posts() === 'a,b'")
  await first.evaluate("post('c')")
  await first.goto(`${club.front.url}/elsewhere`)
  await use(second)
  await second.evaluate("write('d')")
  await wake(first)
  await first.goBack()
  await holds(first, "globalThis.store !== undefined && posts() === 'a,b,c,d'")
  t.deepEqual(await club.deliver(first), [['a', 'b', 'c', 'd'], 1])
})

for (const kind of ['chromium', 'firefox'] as const) {
  const skip = skipOld || (kind === 'firefox' ? skipFirefox : skipBrowser)

  test(`says why it waits behind another tab's transaction, and loads after it, in ${kind}`, { skip }, async (t) => {
    const club = await Club.open(t, kind)
    const first = await club.tab('/kept')
    await first.evaluate("post('a')")
    await first.evaluate(`new Promise((resolve) => {
      indexedDB.open('pull-gossip club').onsuccess = ({ target: { result } }) => {
        const entries = result.transaction('entries', 'readwrite').objectStore('entries')
        const hang = () => { entries.get('head').onsuccess = () => resolve(hang()) }
        hang()
      }
    })`)
    const second = await club.tab('/kept', 'globalThis.tab?.status.value.error?.message.includes("does not answer")')
    await first.close()
    await holds(second, 'globalThis.store !== undefined')
    t.equal(await second.evaluate('posts()'), 'a')
  })
}

test("starts with new keys after the site's data was cleared in an open page", { skip }, async (t) => {
  const club = await Club.open(t, 'chromium')
  const tab = await club.tab('/kept')
  await tab.evaluate("post('unsent')")
  await (await tab.createCDPSession()).send('Storage.clearDataForOrigin', { origin: club.front.url, storageTypes: 'all' })
  t.equal(await tab.evaluate("post('later')"), 'stored')
  await tab.goto(`${club.front.url}/other`)
  await holds(tab, 'globalThis.store !== undefined')
  t.deepEqual(await tab.evaluate("post('new').then(posts)"), 'new')
})

test('opens all of a journal of openJournal when its tab was closed during the conversion', { skip }, async (t) => {
  const club = await Club.open(t, 'chromium')
  const before = await club.tab('/opened')
  await before.evaluate("for (let i = 0; i < 600; i++) write(i, 'x'.repeat(2_000)); post('last')")
  await before.close()
  const tab = await club.tab('/blank', 'true')
  const cut = await tab.evaluate(`import('/kept.js').then(() => new Promise((resolve) => tab.status.subscribe(() => {
    const { converting } = tab.status.value
    if (!(converting?.done > 0)) return
    // The page hears of no further transaction, so it cannot finish before it is closed.
    Object.defineProperty(IDBTransaction.prototype, 'oncomplete', { set() {} })
    resolve(converting)
  })))`) as { done: number; total: number }
  await tab.close()
  const next = await club.tab('/blank', 'true')
  const left = await next.evaluate(`import('/kept.js').then(() => new Promise((resolve) => {
    tab.status.subscribe(() => tab.status.value.converting && resolve(tab.status.value.converting.total))
  }))`) as number
  t.ok(left > 0 && left < cut.total, `${left} of ${cut.total} entries were left`)
  const [posts, authors] = await club.deliver(next)
  t.deepEqual([posts.length, authors], [601, 1])
})

test('counts the clicks of two tabs with the page of the manual', { skip }, async (t) => {
  const club = await Club.open(t, 'chromium')
  const button = "document.querySelector('button')"
  const first = await club.tab('/manual', `${button}.textContent === '0'`)
  await first.evaluate(`${button}.click()`)
  const second = await club.tab('/manual', `${button}.textContent === '1'`)
  await holds(first, `${button}.disabled && /another tab/.test(document.body.textContent)`)
  const pub = await club.serve(createNode({ host: 'pub', listen: 'ws://127.0.0.1:0' }))
  await second.evaluate(`${button}.click(), dispatchEvent(new Event('online'))`)
  await holds(second, "document.querySelector('output').textContent === 'saved'")
  t.equal(pub.store.counter('calls').value, 2)
})
