/**
 * Runs the scripts of docs/addons/client.md, and of the other pages on stores in a page, in a headless Chromium.
 * They are bundled from the installed package, and connect to a host in Node over `wss://`.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { once } from 'node:events'
import { build } from 'esbuild'
import type { Page } from 'playwright-core'
import test from 'tape'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { blockWith } from '../../docs/pages.js'
import { Authority, skip as unsigned } from '../../support/certificates.js'
import { profilesOf } from '../../support/browser.js'
import { args, holds, host, inPage, inTime, skip as unseen } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { nodeOf, next, until } from '../../support/nodes.js'
import { scratchFolder } from '../../support/scratch.js'

// Imported by URL, because the compiled test lies in another folder.
const { install, pack, sh } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const skip = unseen || unsigned
const folder = scratchFolder()
// `ignoreHTTPSErrors` of a profile does not apply to shared workers.
const trustingProfileOf = profilesOf({ args: [...args, '--ignore-certificate-errors'] })

/** Installs the package, and bundles the scripts of the docs with it. Also returns its entries for Node. */
async function installed(): Promise<
  {
    scripts: Record<string, string>
    plain: string
    entry: typeof import('../../../addons/entries/node.js')
    kinds: typeof import('../../../addons/entries/kinds.js')
  }
> {
  const counter = blockWith('docs/addons/client.md', "client.counter('calls')")
  const chat = blockWith('docs/addons/client.md', "client.list('chat/'")
  const parts = blockWith('docs/guide/choosing.md', 'import { access')
  const worker = blockWith('docs/addons/offline.md', 'joinTab')
  const tab = blockWith('docs/addons/offline.md', 'createTab')
  const timed = blockWith('docs/guide/clocks.md', 'pull-gossip/browser')
  const vueHook = blockWith('docs/addons/frameworks.md', 'onScopeDispose')
  const project = join(folder, 'project')
  const home = install(process.env['TARBALL'] ?? pack(folder), project)
  const spender = blockWith('docs/addons/budgets.md', 'pull-gossip/browser')
  const client = counter.replace('ws://localhost:8080/gossip', '/gossip')
  // The handles of a store work like those of a client.
  const button = counter.slice(counter.indexOf('const calls')).replace('client.', 'node.store.')
  const made = `import { createNode } from 'pull-gossip/browser'
    const node = createNode({ connect: '/gossip' })
    ${button}`
  const kept = `import { createNode, openJournal } from 'pull-gossip/browser'
    const journal = await openJournal('calls').catch(() => undefined)
    const node = createNode({ journal, connect: '/gossip' })
    `
  const late = `import { register } from 'pull-gossip/kinds'
    ${timed.replace('{ connect', '{ kinds: [register], connect')}
    const title = node.store.use(register, 'title')
    node.store.on('change', () => { document.querySelector('button').textContent = title.value })`
  const list = `import { useValue } from 'pull-gossip/react'
    import { createElement, render } from 'react'
    ${parts.replace(/key: '.*?',\s/, '')}
    const [calls, tags] = [node.store.counter('calls'), node.store.use(set, 'tags')]
    const List = () => [calls, title, tags].map((handle) => JSON.stringify(useValue(handle))).join(' ')
    render(createElement(List), document.querySelector('button'))
    Object.assign(globalThis, { node, title, tags })`
  // As much of Vue as the hook uses: a ref that shows what it is given.
  const vue = join(folder, 'vue.js')
  writeFileSync(
    vue,
    `export const onMounted = (run) => run()
    export const onScopeDispose = () => {}
    export const shallowRef = () => ({ set value(value) { document.querySelector('button').textContent = value } })`
  )
  const ref = `import { createClient } from 'pull-gossip/client'
    ${vueHook}
    useValue(createClient().counter('calls'))`
  const codes = {
    '/chat.js': chat,
    '/ref.js': ref,
    '/memory.js': made,
    '/kept.js': kept + button,
    '/alone.js': kept.replace(/\.catch\(.*$/m, ''),
    '/late.js': late,
    '/list.js': list,
    '/spender.js': `${spender}\nglobalThis.left = node.store.use(budget, 'left')\nglobalThis.ready = node.ready()`,
    '/worker.js': worker,
    '/tab.js': `${tab}\n${button}`
  }
  // Preact has the hooks of React.
  const alias = {
    react: fileURLToPath(new URL('../../../node_modules/preact/compat/dist/compat.mjs', import.meta.url)),
    vue
  }
  const built = await Promise.all(
    Object.entries(codes).map(async ([path, code]) => {
      const { outputFiles, warnings } = await build({
        stdin: { contents: code, resolveDir: project },
        alias,
        bundle: true,
        format: 'esm',
        write: false,
        logLevel: 'silent'
      })
      if (warnings.length > 0) throw new Error(`bundlers complain: ${warnings.map(({ text }) => text).join()}`)
      return [path, outputFiles[0]?.text ?? '']
    })
  )
  // A site below a path, without a bundler.
  const command = blockWith('docs/addons/client.md', '--splitting').replace(/^npx /, '')
  const plain = blockWith('docs/addons/client.md', 'importmap')
  sh(`${JSON.stringify(fileURLToPath(new URL('../../../node_modules/.bin/', import.meta.url)))}${command}`, project)
  const files = readdirSync(join(project, 'pull-gossip')).map((
    name
  ) => [`/shop/pull-gossip/${name}`, readFileSync(join(project, 'pull-gossip', name), 'utf8')])
  const scripts = Object.fromEntries([...built, ...files, [
    '/shop/counter.js',
    client.replace("/gossip'", "./gossip'")
  ]]) as Record<string, string>
  const entry = await import(
    pathToFileURL(join(home, 'dist/esm/addons/entries/node.js')).href
  ) as typeof import('../../../addons/entries/node.js')
  const kinds = await import(
    pathToFileURL(join(home, 'dist/esm/addons/entries/kinds.js')).href
  ) as typeof import('../../../addons/entries/kinds.js')
  return { scripts, plain, entry, kinds }
}

/** Serves the pages, and runs a host on the same port. */
class Site {
  node!: GossipNode
  private server!: Server

  constructor(readonly user: Awaited<ReturnType<typeof installed>>, private readonly authority: Authority) {}

  async start(port = 0): Promise<number> {
    const { cert, key } = this.authority.of(host, { address: host })
    this.server = createServer({ cert, key }, ({ url = '', method }, response) => {
      // As a cache in front of the site would answer.
      if (method === 'GET' || method === 'HEAD') response.setHeader('date', new Date(Date.now() - 172_800_000).toUTCString())
      const script = this.user.scripts[url]
      if (script !== undefined) response.writeHead(200, { 'content-type': 'text/javascript' }).end(script)
      else {
        const html = url === '/shop/' ? this.user.plain : `<script type="module" src="${url}.js"></script>`
        response.writeHead(200, { 'content-type': 'text/html' }).end(
          `<!doctype html><link rel="icon" href="data:,"><button></button><form><input></form><output></output>${html}`
        )
      }
    })
    this.server.listen(port, host)
    await once(this.server, 'listening')
    const { port: taken } = this.server.address() as AddressInfo
    // A page that sleeps is missed soon.
    const limits = { pingMs: 200, timeoutMs: 1_000, backoffMsMin: 50 }
    const { createNode, ws } = this.user.entry
    this.node = createNode({
      host: 'server',
      listen: ['/gossip', '/shop/gossip'].map((path) => `wss://${host}:${taken}${path}`),
      journal: join(folder, 'journal'),
      kinds: [this.user.kinds.budget],
      limits,
      transports: { wss: ws({ server: this.server }) }
    })
    return taken
  }

  async stop(): Promise<void> {
    await this.node.close()
    this.server.close()
    this.server.closeAllConnections()
    await once(this.server, 'close')
  }
}

/** Waits until a page shows a value. */
async function shows(page: Page, value: number | string): Promise<void> {
  await holds(page, `document.querySelector('button').textContent === '${value}'`)
}

test(
  'two pages and a host in Node count together through a reload, a restart of the server and a tab that sleeps',
  { skip },
  async (t) => {
    const site = new Site(await installed(), new Authority())
    const port = await site.start()
    t.teardown(() => site.stop())
    const open = async (path: string): Promise<Page> => {
      const context = await trustingProfileOf(t)
      const page = await context.newPage()
      page.on('pageerror', (error) => t.fail(`the page threw ${error.stack ?? error.message}`))
      await page.goto(`https://${host}:${port}${path}`, { timeout: deadlineMs })
      return page
    }
    const [kept, memory] = await Promise.all([open('/kept'), open('/memory')])
    const count = (): void => {
      site.node.store.counter('calls').increment()
    }
    const all = async (value: number): Promise<void> => {
      await Promise.all([
        shows(kept, value),
        shows(memory, value),
        until(`the server had ${value}`, () => site.node.store.counter('calls').value === value)
      ])
      t.pass(`all hold ${value}`)
    }
    count()
    await Promise.all([kept.click('button'), memory.click('button')])
    await all(3)

    const { authors } = site.node.store.statistics()
    await kept.reload()
    await kept.click('button')
    await all(4)
    t.equal(site.node.store.statistics().authors, authors, 'a page with a journal goes on as the same author')

    const second = await kept.context().newPage()
    const complaint = new Promise<string>((resolve) => second.on('pageerror', (error) => resolve(error.message)))
    await second.goto(`https://${host}:${port}/alone`)
    t.match(await inTime('the second tab complained', complaint), /ERR_LOCKED: another tab/)
    await second.goto(`https://${host}:${port}/kept`)
    await shows(second, 4)
    await second.click('button')
    await all(5)
    await second.close()

    await site.stop()
    await Promise.all([kept.click('button'), memory.click('button')])
    await Promise.all([shows(kept, 6), shows(memory, 6)])
    await site.start(port)
    await all(7)

    // As on a machine that sleeps, nothing of the page runs, and its socket stays open.
    const sleep = await memory.context().newCDPSession(memory)
    await sleep.send('Debugger.enable')
    const missed = next(site.node, 'disconnect')
    await sleep.send('Debugger.pause')
    await missed
    count()
    await shows(kept, 8)
    await sleep.send('Debugger.resume')
    await all(8)
    await memory.click('button')
    await all(9)

    site.node.store.register('title').write(10)
    const visitor = await trustingProfileOf(t)
    await visitor.addInitScript('{ const { now } = Date; Date.now = () => now() - 172_800_000 }')
    const late = await visitor.newPage()
    await late.goto(`https://${host}:${port}/late`)
    await shows(late, 10)
    t.pass('a page whose clock is two days behind reads what was just written, also behind a cache')

    const list = await open('/list')
    await shows(list, '9 10 []')
    site.node.store.set('tags').add('red')
    await shows(list, '9 10 ["red"]')
    await inPage(list, "title.write({ text: 'x' }); tags.clear()")
    await shows(list, '9 {"text":"x"} []')
    t.pass('a component shows values of all kinds as they change')

    await shows(await open('/ref'), 9)
    t.pass('so does one of Vue')

    const shop = await open('/shop/')
    await shows(shop, 9)
    await shop.click('button')
    await all(10)
    t.pass('a client counts with them, without a bundler, on a site below a path')

    const chat = await open('/chat')
    await chat.fill('input', '<b>hello</b>', { timeout: deadlineMs })
    await chat.keyboard.press('Enter')
    await until('the server had the message', () => site.node.store.names('chat/').length === 1)
    await holds(chat, "document.querySelector('output').innerText === '1 online\\nann: <b>hello</b>'")
    t.pass('the chat shows a message, and who is online')

    const spender = await open('/spender')
    await inPage(spender, 'ready.then(() => left.grant(10))')
    const left = site.node.store.use(site.user.kinds.budget, 'left')
    await until('the server knew of it', () => left.left === 10)
    await spender.close()
    await until('the server had the rights', () => left.available === 10)
    t.pass('a page that is closed leaves its server what it could spend')

    const first = await open('/tab')
    const tab = async (): Promise<Page> => {
      const page = await first.context().newPage()
      await page.goto(`https://${host}:${port}/tab`, { timeout: deadlineMs })
      return page
    }
    const other = await tab()
    await Promise.all([shows(first, 10), shows(other, 10)])
    await site.node.close()
    await first.click('button')
    await shows(other, 11)
    await Promise.all([first.close(), other.close()])
    await shows(await tab(), 11)
    t.pass('tabs share a worker, which keeps what they wrote without the server')
  }
)

test('a host that only reads leaves no author behind', async (t) => {
  const server = nodeOf(t, 'server', { listen: 'ws://127.0.0.1:0' })
  const [uri] = await next(server, 'listening')
  server.store.counter('calls').increment()
  const before = server.store.statistics().authors
  for (let i = 0; i < 20; i += 1) {
    const page = createNode({ host: `page-${i}`, connect: uri })
    await page.ready()
    t.equal(page.store.counter('calls').value, 1)
    await page.close()
  }
  await until('they were forgotten', () => server.store.statistics().authors === before)
  t.pass('nothing is left of them')
})
