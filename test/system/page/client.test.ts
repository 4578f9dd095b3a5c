/**
 * Tests that each write of a client counts once in a headless Chromium, whatever happens to the page,
 * the network or the server. The pages and the hosts of the program come from the installed package.
 */
import { globSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import type { BrowserContext, CDPSession, Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { env } from '../../support/built.js'
import { chromium, launchOptions, profileOf, profilesOf } from '../../support/browser.js'
import { browserPath, inTime, skip, skipBrowser } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { until } from '../../support/processes.js'
import { Program } from '../../support/program.js'
import { forEachRelease, openToday } from '../../support/released.js'
import { asOperator, read, served } from '../../support/requests.js'
import { bundled, Front } from './front.js'
import { scratchFolder } from '../../support/scratch.js'

/** Only the whole browser has a back/forward cache, and Playwright turns that off. */
const cachingProfileOf = profilesOf({ executablePath: browserPath, ignoreDefaultArgs: ['--disable-back-forward-cache'] })

const script = `import { createClient } from 'pull-gossip/client'
  const client = createClient({ keep: location.pathname === '/kept' ? 'ann' : undefined })
  const votes = client.counter('votes')
  votes.subscribe(() => {})
  const problems = []
  for (const event of ['error', 'refused', 'unsure']) client.on(event, (what) => problems.push(event + ' ' + (what.cause ?? JSON.stringify(what))))
  addEventListener('pageshow', ({ persisted }) => { if (persisted) globalThis.restores += 1 })
  const done = (request) => new Promise((resolve) => { request.onsuccess = () => resolve(request.result) })
  Object.assign(globalThis, {
    client, votes, problems, restores: 0,
    vote(times) { for (let i = 0; i < times; i += 1) votes.increment() },
    draft(count) {
      const text = () => Array.from({ length: 250 }, () => crypto.randomUUID()).join()
      for (let i = 0; i < count; i += 1) client.register('draft/' + crypto.randomUUID()).write(text())
    },
    async records(call = 'getAll') {
      const db = await done(indexedDB.open('pull-gossip client ann'))
      const all = await done(db.transaction(db.objectStoreNames[0]).objectStore(db.objectStoreNames[0])[call]())
      db.close()
      return all
    },
    hasRecords: async () => (await records()).length > 0,
    hasWrites: async () => (await records()).some((text) => text !== '[]')
  })`

const voteWhileLeaving =
  "for (const type of ['pagehide', 'visibilitychange']) addEventListener(type, () => vote(1), { once: true })"

const withSets = ['--client-right', 'sets']

const folder = scratchFolder()
let code: Promise<string> | undefined

/** A tab. It runs code by the DevTools protocol, because Playwright loses a page that is restored. */
class Tab {
  private constructor(readonly page: Page, readonly session: CDPSession) {}

  /** Opens a page. An uncaught error in it fails the test. */
  static async open(t: Test, context: BrowserContext, url: string): Promise<Tab> {
    const page = await context.newPage()
    page.on('pageerror', (error) => t.fail(`the page threw ${error.stack ?? error.message}`))
    await page.goto(url, { timeout: deadlineMs })
    return new Tab(page, await context.newCDPSession(page))
  }

  async run(expression: string): Promise<unknown> {
    const ran = this.session.send('Runtime.evaluate', { expression, awaitPromise: true, returnByValue: true })
    const { result, exceptionDetails } = await inTime(`the page had run ${expression}`, ran)
    if (exceptionDetails !== undefined) throw new Error(`${expression} threw ${result.description ?? ''}`)
    return result.value
  }

  /** Waits until an expression is true. It may throw while the tab navigates. */
  async until(expression: string): Promise<void> {
    await until(expression, () => this.run(expression).then((value) => value === true || null, () => null))
  }
}

async function frontOf(t: Test, ...ports: number[]): Promise<Front> {
  const page = await (code ??= bundled(script, openToday()))
  return Object.assign(await Front.open(t, { '/kept.js': page, '/memory.js': page }), { ports })
}

/** Starts a host. A later host of the same name gets its journal. */
function hostOf(t: Test, name: string, ...flags: string[]): ReturnType<typeof served> {
  return served(t, name, '--http-write', '--journal', join(folder, name), ...flags)
}

async function votesAt(port: number): Promise<number> {
  return (await read<{ value: number }>(port, '/counters/votes')).value
}

async function reaches(port: number, votes: number): Promise<void> {
  await until(`the host had ${votes} votes`, async () => await votesAt(port) >= votes || null)
}

/** Waits until no write is left in the tab or its profile, and compares the counts. While a page is cached, records without writes may stay. */
async function isExact(t: Test, tab: Tab, port: number, votes: number, when: string, hasCachedPage = false): Promise<void> {
  const isLeft = hasCachedPage ? 'hasWrites()' : 'hasRecords()'
  await tab.until(`client.settled().then(async () => client.coherent && (location.pathname !== '/kept' || !await ${isLeft}))`)
  t.deepEqual([await votesAt(port), await tab.run('votes.value'), await tab.run('problems')], [votes, votes, []], when)
}

test('counts each vote once when the page is left, closed or crashes at any moment', { skip }, async (t) => {
  const [context, { port }] = await Promise.all([profileOf(t), hostOf(t, 'closing')])
  const front = await frontOf(t, port)
  const url = `${front.url}/kept`
  let tab = await Tab.open(t, context, url)
  let votes = 0
  const reloads = [
    'vote(2); location.reload()',
    ...[0, 5].map((ms) => `vote(1); setTimeout(() => { vote(1); location.reload() }, ${ms})`)
  ]
  const reloadBy = async (code: string): Promise<void> => {
    await tab.run(
      `client.ready().then(() => client.settled()).then(() => { globalThis.isOld = true; setTimeout(() => { ${code} }) })`
    )
    await tab.until("!globalThis.isOld && typeof client === 'object'")
  }
  for (const reload of reloads) {
    await reloadBy(reload)
    await isExact(t, tab, port, votes += 2, reload)
  }
  for (const end of ['close', 'crash']) {
    front.drops = 'answers'
    await tab.run('vote(3)')
    await reaches(port, votes += 3)
    if (end === 'crash') {
      tab.session.send('Page.crash').catch(() => {})
      await tab.page.waitForEvent('crash', { timeout: deadlineMs })
    }
    await tab.page.close()
    front.cut()
    tab = await Tab.open(t, context, url)
    await isExact(t, tab, port, votes, `a ${end} before the answer`)
  }
  await tab.run('vote(1)')
  await tab.page.close()
  tab = await Tab.open(t, context, url)
  await isExact(t, tab, port, votes += 1, 'a close right after a vote')
  await reloadBy(`addEventListener('pagehide', () => votes.increment(1))
    addEventListener('visibilitychange', () => votes.increment(10))
    location.reload()`)
  await reaches(port, votes += 11)
  await isExact(t, tab, port, votes, 'the writes of the last listeners')
  await reloadBy(`addEventListener('pagehide', () => votes.increment(1))
    document.addEventListener('visibilitychange', (event) => { event.stopImmediatePropagation(); votes.increment(10) })
    location.reload()`)
  await reaches(port, votes += 11)
  await isExact(t, tab, port, votes, 'a last listener that stops the event')
})

test('counts the votes of its last listeners when a page is left for good, cached or not', { skip: skipBrowser }, async (t) => {
  const [context, { port }] = await Promise.all([cachingProfileOf(t), hostOf(t, 'leaving')])
  const front = await frontOf(t, port)
  let votes = 0
  for (const path of ['/memory', '/kept']) {
    const tab = await Tab.open(t, context, front.url + path)
    await tab.run(`client.ready().then(() => { ${voteWhileLeaving}; setTimeout(() => { location.href = '/other' }) })`)
    await reaches(port, votes += 2)
    await tab.until("location.pathname === '/other' && document.readyState === 'complete'")
    await tab.run('history.back()')
    await tab.until(`location.pathname === '${path}' && document.readyState === 'complete' && !document.hidden`)
    t.equal(await tab.run('restores'), 1, 'the page comes from the cache')
    await isExact(t, tab, port, votes, `back at ${path}`)
    await tab.run(voteWhileLeaving)
    await tab.page.close({ runBeforeUnload: true })
    await reaches(port, votes += 2)
    await isExact(t, await Tab.open(t, context, front.url + path), port, votes, `${path} was closed`)
  }
})

test('counts each vote once when a tunnel swallows answers and writes, without keep', { skip }, async (t) => {
  const [context, { port }] = await Promise.all([profileOf(t), hostOf(t, 'tunnel')])
  await context.clock.install()
  const front = await frontOf(t, port)
  const tab = await Tab.open(t, context, `${front.url}/memory`)
  await tab.run('client.ready()')
  front.drops = 'answers'
  await tab.run('vote(2)')
  await reaches(port, 2)
  front.drops = 'all'
  front.ports = []
  await tab.run('vote(3)')
  await context.clock.fastForward(15_000)
  await tab.until('!client.coherent')
  await tab.run('vote(4)')
  t.deepEqual(
    await tab.run('[votes.value, client.status.value]'),
    [9, { coherent: false, pending: 9 }],
    'the page notices the silence'
  )
  front.drops = 'nothing'
  front.ports = [port]
  await isExact(t, tab, port, 9, 'after the tunnel')

  await tab.run("addEventListener('offline', () => { globalThis.wasCoherent = client.coherent; vote(1) })")
  await context.setOffline(true)
  await tab.until('globalThis.wasCoherent === false')
  await context.setOffline(false)
  await isExact(t, tab, port, 10, 'after the browser was offline')
})

test(
  'counts each vote once when the Back button restores a page from the back/forward cache',
  { skip: skipBrowser },
  async (t) => {
    const [context, { port }] = await Promise.all([cachingProfileOf(t), hostOf(t, 'back')])
    const front = await frontOf(t, port)
    let votes = 0
    // The next page sends the kept votes, or has no client, or the restored page has no `keep`.
    for (const [first, next] of [['/kept', '/kept?next'], ['/kept', '/other'], ['/memory', '/other']] as const) {
      const tab = await Tab.open(t, context, front.url + first)
      await isExact(t, tab, port, votes, `${first} is ready`)
      front.drops = 'answers'
      await tab.run('vote(2)')
      await reaches(port, votes + 2)
      front.ports = []
      front.cut()
      await tab.until('!client.coherent')
      await tab.run(`vote(3); ${voteWhileLeaving}`)
      votes += 7
      await tab.run(`globalThis.isOld = true; location.href = '${next}'`)
      await tab.until("!globalThis.isOld && document.readyState === 'complete'")
      front.ports = [port]
      if (next !== '/other') await isExact(t, tab, port, votes, 'the next page sends the votes', true)
      await tab.run('history.back()')
      await tab.until(`location.href === '${front.url + first}' && document.readyState === 'complete' && !document.hidden`)
      t.equal(await tab.run('restores'), 1, 'the page comes from the cache')
      await tab.run('vote(1)')
      await isExact(t, tab, port, votes += 1, `back at ${first} from ${next}`)
      await tab.page.close()
    }
  }
)

/** Opens a page that votes offline, and is left for a next page. That one sends the votes to this host. */
async function lendVotes(t: Test, context: BrowserContext, front: Front, port: number): Promise<Tab> {
  front.ports = []
  const tab = await Tab.open(t, context, `${front.url}/kept`)
  await tab.until("typeof vote === 'function'")
  await tab.run("vote(2); globalThis.isOld = true; client.set('cart').add('tea')")
  // A look before the client has opened its database would create that without its object store.
  await tab.until('indexedDB.databases().then((all) => all.length > 0)')
  await tab.until('hasWrites()')
  await tab.run("location.href = '/kept?next'")
  await tab.until("!globalThis.isOld && document.readyState === 'complete'")
  front.ports = [port]
  await isExact(t, tab, port, 2, 'the next page sends the votes', true)
  return tab
}

test('removes what the next page has sent when the Back button leads to a host that lags', { skip: skipBrowser }, async (t) => {
  const flags = [...withSets, '--listen', 'tcp://127.0.0.1:0']
  const [context, ...hosts] = await Promise.all([
    cachingProfileOf(t),
    hostOf(t, 'ahead', ...flags),
    hostOf(t, 'behind', ...flags)
  ])
  const [ahead, behind] = hosts
  const front = await frontOf(t)
  const tab = await lendVotes(t, context, front, ahead.port)
  front.ports = [behind.port]
  await tab.run('history.back()')
  await tab.until('globalThis.restores === 1')
  await tab.run("client.set('cart').delete('tea'); client.counter('later').increment()")
  await until(
    'the host had the later write',
    async () => (await read<{ value: number }>(behind.port, '/counters/later')).value || null
  )
  const uris = await Promise.all(hosts.map(async ({ host }) => (await host.says(/ listens at (tcp:\S+)/))[1] as string))
  await hostOf(t, 'between', ...uris.flatMap((uri) => ['--connect', uri]))
  await reaches(behind.port, 2)
  await isExact(t, tab, behind.port, 2, 'back at the first page')
  t.deepEqual(await tab.run("client.set('cart').subscribe(() => {}); client.ready().then(() => client.set('cart').value)"), [])
})

forEachRelease('a page beside a cached page', (project, version) => {
  test(`counts each vote once when a page of ${version} opens while a new page is cached`, { skip: skipBrowser }, async (t) => {
    const [context, { port }, old] = await Promise.all([
      cachingProfileOf(t),
      hostOf(t, 'mixed', ...withSets),
      bundled(script, project)
    ])
    const scripts = { '/kept.js': await bundled(script, openToday()) }
    const front = await Front.open(t, scripts)
    const tab = await lendVotes(t, context, front, port)
    t.ok(await tab.run('hasRecords()'), 'a record is stored for the cached page')
    scripts['/kept.js'] = old
    const oldTab = await Tab.open(t, context, `${front.url}/kept`)
    await oldTab.until("typeof vote === 'function'")
    await oldTab.run('vote(1)')
    await isExact(t, oldTab, port, 3, 'in the old page', true)
  })
})

forEachRelease('kept writes', (project, version) => {
  test(`counts each vote once when pages of ${version} and new ones take turns`, { skip }, async (t) => {
    const [context, { port }, old] = await Promise.all([profileOf(t), hostOf(t, 'turns'), bundled(script, project)])
    const today = await (code ??= bundled(script, openToday()))
    const scripts = { '/kept.js': old }
    const front = Object.assign(await Front.open(t, scripts), { ports: [port] })
    const open = async (page: string): Promise<Tab> => {
      scripts['/kept.js'] = page
      const tab = await Tab.open(t, context, `${front.url}/kept`)
      await tab.until("typeof vote === 'function'")
      return tab
    }
    const [oldTab, newTab] = [await open(old), await open(today)]
    for (const tab of [oldTab, newTab]) await tab.run('client.ready()')
    // Each page leaves two votes that the server has, and three that it lacks.
    front.drops = 'answers'
    for (const tab of [oldTab, newTab]) await tab.run('vote(2)')
    await reaches(port, 4)
    front.ports = []
    front.cut()
    await newTab.until('!client.coherent')
    await newTab.run('vote(3); client.close()')
    const stored = await newTab.run("records('getAllKeys')")

    const rolledBack = await open(old)
    await rolledBack.run('client.settled().then(() => client.close())')
    t.deepEqual(await rolledBack.run("records('getAllKeys').then((keys) => [keys, votes.value, problems])"), [stored, 0, []])

    await oldTab.until('!client.coherent')
    await oldTab.run('vote(3); client.close()')
    front.ports = [port]
    await isExact(t, await open(today), port, 10, 'a new page sends the votes of both')
  })
})

test('counts each vote once when two tabs vote offline, and one of them is closed', { skip }, async (t) => {
  const [context, { port }] = await Promise.all([profileOf(t), hostOf(t, 'tabs')])
  const front = await frontOf(t, port)
  const open = (): Promise<Tab> => Tab.open(t, context, `${front.url}/kept`)
  const tabs = await Promise.all([open(), open()])
  await Promise.all(tabs.map((tab) => tab.run('client.ready()')))
  front.drops = 'answers'
  await Promise.all(tabs.map((tab) => tab.run('vote(2)')))
  await reaches(port, 4)
  front.ports = []
  front.cut()
  await Promise.all(tabs.map((tab) => tab.run('vote(3)')))
  await tabs[0].page.close()
  // Two more tabs compete with the open one for the votes of the closed one.
  const others = await Promise.all([open(), open()])
  front.ports = [port]
  for (const tab of [tabs[1], ...others]) await tab.run("dispatchEvent(new Event('online'))")
  await reaches(port, 10)
  for (const tab of [tabs[1], ...others]) {
    await tab.until('votes.value >= 10')
    await isExact(t, tab, port, 10, 'in each tab')
  }
})

/** Starts a browser whose profile outlasts it. */
async function startBrowser(t: Test, profile: string): Promise<BrowserContext> {
  const context = await chromium.launchPersistentContext(profile, launchOptions)
  t.teardown(() => context.close())
  return context
}

/**
 * Leaves one record in the profile for each of `counts`, with a vote and that many drafts of 9 kB.
 * Chromium stores a large save in a file of its own.
 */
async function keepDrafts(t: Test, profile: string, front: Front, counts: number[]): Promise<void> {
  const context = await startBrowser(t, profile)
  const tabs = await Promise.all(counts.map(() => Tab.open(t, context, `${front.url}/kept`)))
  // A page that is still searching would take over the record of the first one that closes.
  await Promise.all(tabs.map((tab) => tab.run('client.settled()')))
  for (const [i, tab] of tabs.entries()) await tab.run(`draft(${counts[i]}); vote(1); client.close()`)
  await context.close()
}

test('sends the writes of closed pages when their records are large', { skip }, async (t) => {
  const [profile, front, { port }] = [join(folder, 'large'), await frontOf(t), await hostOf(t, 'drafts')]
  await keepDrafts(t, profile, front, [40, 40, 40, 0])
  front.ports = [port]
  await isExact(t, await Tab.open(t, await startBrowser(t, profile), `${front.url}/kept`), port, 4, 'in the next page')
})

for (
  const [how, damage, error, records] of [
    ['gone', rmSync, 'NotReadableError', 0],
    ['empty', truncateSync, 'UnknownError', 1]
  ] as const
) {
  test(`reports a record whose file is ${how}, and sends the other pages' writes`, { skip }, async (t) => {
    const [profile, front, { port }] = [join(folder, `${how}-profile`), await frontOf(t), await hostOf(t, how)]
    await keepDrafts(t, profile, front, [40, 0])
    const files = globSync('Default/IndexedDB/*.blob/*/*/*', { cwd: profile })
    if (files.length === 0) return t.skip('this Chromium stores large records in no files of their own')
    for (const file of files) damage(join(profile, file))
    front.ports = [port]
    const tab = await Tab.open(t, await startBrowser(t, profile), `${front.url}/kept`)
    await reaches(port, 1)
    // Only a record that the browser has given up is deleted.
    await tab.until(`records('count').then((count) => count === ${records})`)
    t.deepEqual([await votesAt(port), await tab.run("problems.map((text) => text.split(':')[0])")], [1, [`error ${error}`]])
  })
}

test('counts each vote once when the browser and the server start again a day later', { skip }, async (t) => {
  const [profile, laterMs] = [join(folder, 'profile'), 25 * 3_600_000]
  const later = `{ const { now } = Date; Date.now = () => now() + ${laterMs} }`
  const [today, first] = await Promise.all([startBrowser(t, profile), hostOf(t, 'day')])
  const front = await frontOf(t, first.port)
  const tab = await Tab.open(t, today, `${front.url}/kept`)
  await tab.run('client.ready()')
  front.drops = 'answers'
  await tab.run('vote(2)')
  await reaches(first.port, 2)
  front.drops = 'all'
  await tab.run("vote(3); client.register('note').write('from the train')")
  first.host.signal('SIGTERM')
  await first.host.end
  front.ports = []
  front.cut()
  await tab.until('!client.coherent')
  await tab.run('vote(4)')
  // A transaction waits for the earlier ones.
  await tab.run('hasRecords().then(hasRecords)')
  await today.close()

  writeFileSync(join(folder, 'later.mjs'), later)
  Program.env = { ...env, NODE_OPTIONS: `--import=${pathToFileURL(join(folder, 'later.mjs')).href}` }
  const second = hostOf(t, 'day')
  Program.env = env
  const [tomorrow, { port }] = await Promise.all([startBrowser(t, profile), second])
  await tomorrow.addInitScript(later)
  const again = await Tab.open(t, tomorrow, `${front.url}/kept`)
  await again.until('client.status.value.pending === 10')
  t.equal(await again.run('votes.value'), 9, 'the page shows its kept votes while it is offline')
  front.ports = [port]
  await isExact(t, again, port, 9, 'a day later')
  t.equal((await read<{ value: string }>(port, '/registers/note')).value, 'from the train')
})

test('counts each vote once when a load balancer sends each connection to another host', { skip }, async (t) => {
  writeFileSync(join(folder, 'key'), 'the key of this fleet, which no page has', { mode: 0o600 })
  const flags = ['--key-file', join(folder, 'key'), '--http-clients', ...asOperator]
  const [context, alpha] = await Promise.all([profileOf(t), hostOf(t, 'alpha', ...flags, '--listen', 'tcp://127.0.0.1:0')])
  const [, uri = ''] = await alpha.host.says(/ listens at (tcp:\S+)/)
  const beta = await hostOf(t, 'beta', ...flags, '--connect', uri)
  await beta.host.says(/connected to alpha/)
  const front = await frontOf(t, alpha.port, beta.port)
  const tab = await Tab.open(t, context, `${front.url}/kept`)
  let votes = 0
  // The first host has the votes, or has not. The page cannot tell.
  for (const drops of ['answers', 'answers', 'all', 'all'] as const) {
    await tab.run('client.ready()')
    front.drops = drops
    await tab.run('vote(2)')
    await (drops === 'answers' ? reaches(alpha.port, votes + 2) : tab.run('hasRecords().then(hasRecords)'))
    front.cut()
    await tab.run('vote(1); client.settled()')
    votes += 3
    await Promise.all([reaches(alpha.port, votes), reaches(beta.port, votes)])
    await isExact(t, tab, alpha.port, votes, `after a connection that lost ${drops}`)
  }
  t.deepEqual([await votesAt(beta.port), front.dials >= 5], [votes, true])
})

test('counts each vote once when the server is killed under writes, and comes back with its journal', { skip }, async (t) => {
  const [context, first] = await Promise.all([profileOf(t), hostOf(t, 'killed')])
  let server = first
  const front = await frontOf(t, server.port)
  const tab = await Tab.open(t, context, `${front.url}/memory`)
  await tab.run('globalThis.made = 0; globalThis.timer = setInterval(() => { if (client.coherent) { vote(1); made += 1 } }, 4)')
  for (const drops of ['nothing', 'answers', 'nothing'] as const) {
    await tab.until('client.coherent')
    await reaches(server.port, await votesAt(server.port) + 10)
    front.drops = drops
    await wait(Math.random() * 40)
    server.host.signal('SIGKILL')
    await server.host.end
    front.ports = []
    front.cut()
    server = await hostOf(t, 'killed')
    front.ports = [server.port]
    await tab.run("dispatchEvent(new Event('online'))")
  }
  await isExact(t, tab, server.port, await tab.run('clearInterval(timer); made') as number, 'after three kills')
})
