/**
 * Runs `useValue` of the installed package on a server and in Chromium, with a store and with a
 * client. React is installed apart: `npm ci --prefix test/system/runtimes`.
 */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { build } from 'esbuild'
import type { Page } from 'playwright-core'
import test, { type Test } from 'tape'
import type { Store } from '../../../index.js'
import type { Client } from '../../../addons/entries/client.js'
import { useValue } from '../../../addons/entries/react.js'
import { ws } from '../../../addons/entries/node.js'
import { blockWith } from '../../docs/pages.js'
import { profileOf } from '../../support/browser.js'
import { holds, host, inPage, pageOf, root, skip as noChromium } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { nodeOf, until } from '../../support/nodes.js'
import { scratchFolder } from '../../support/scratch.js'

// Imported by URL, because the compiled test lies in another folder.
const { install, pack } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const here = join(root, 'test/system/runtimes')
const isInstalled = existsSync(join(here, 'node_modules/react-refresh'))
const skip = lack(isInstalled ? null : 'React is not installed: npm ci --prefix test/system/runtimes')
const project = scratchFolder()

if (!skip) {
  install(process.env['TARBALL'] ?? pack(project), project)
  for (const name of ['react', 'react-dom', 'react-refresh']) {
    symlinkSync(join(here, 'node_modules', name), join(project, 'node_modules', name), 'junction')
  }
  copyFileSync(join(here, 'react-app.jsx'), join(project, 'app.jsx'))
  writeFileSync(join(project, 'vote.jsx'), blockWith('docs/addons/without-redis.md', 'function Vote'))
  // Hot reload must be set up before react-dom is loaded.
  writeFileSync(join(project, 'refresh.js'), "import refresh from 'react-refresh/runtime'\nrefresh.injectIntoGlobalHook(window)")
}

/** Code that defines `source` in a page. The page knows the votes before it hydrates. */
const sources = {
  store: `import { createNode } from 'pull-gossip/browser'
    import { register } from 'pull-gossip/kinds'
    const { store } = createNode({ connect: '/gossip', kinds: [register] })
    const source = { counter: (name) => store.counter(name), register: (name) => store.use(register, name) }`,
  client: `import { createClient } from 'pull-gossip/client'
    const source = createClient()`
}

async function bundled(platform: 'node' | 'browser', contents: string): Promise<string> {
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: project, loader: 'jsx' },
    platform,
    format: platform === 'node' ? 'cjs' : 'esm',
    bundle: true,
    write: false,
    jsx: 'automatic',
    define: { 'process.env.NODE_ENV': '"development"' },
    logLevel: 'error'
  })
  return outputFiles[0]?.text ?? ''
}

/** Renders the app in another process, whose store has other values than any page. */
async function rendered(): Promise<string> {
  writeFileSync(
    join(project, 'server.cjs'),
    await bundled(
      'node',
      `import { createStore } from 'pull-gossip'
    import { renderToString } from 'react-dom/server'
    import { App } from './app.jsx'
    const store = createStore({ host: 'server' })
    store.counter('votes').increment(100)
    store.register('note').write('only here')
    process.stdout.write(renderToString(<App source={store} />))`
    )
  )
  return execFileSync(process.execPath, [join(project, 'server.cjs')], { encoding: 'utf8', timeout: deadlineMs })
}

let rendering: Promise<string> | undefined
const renderedOnce = (): Promise<string> => rendering ??= rendered()

/** Serves the app with a node, and opens it. An error in the page, such as a mismatch, fails the test. */
async function opened(t: Test, source: string): Promise<{ page: Page; store: Store }> {
  const html = `<!doctype html><main>${await renderedOnce()}</main><aside></aside><script type=module src=page.js></script>`
  const script = await bundled(
    'browser',
    `import './refresh.js'
    import refresh from 'react-refresh/runtime'
    import { createElement } from 'react'
    import { createRoot, hydrateRoot } from 'react-dom/client'
    import { App, edition, seen, Waiting } from './app.jsx'
    ${source}
    await new Promise((resolve) => source.counter('votes').subscribe(resolve))
    const root = hydrateRoot(document.querySelector('main'), <App source={source} />)
    Object.assign(globalThis, { createElement, createRoot, edition, refresh, root, seen, source, Waiting })`
  )
  const server = createServer(({ url }, response) => {
    response.setHeader('content-type', url === '/page.js' ? 'text/javascript' : 'text/html')
    response.end(url === '/page.js' ? script : html)
  })
  await once(server.listen(0, host), 'listening')
  const origin = `${host}:${(server.address() as AddressInfo).port}`
  const page = await pageOf(t, await profileOf(t))
  const journal = mkdtempSync(join(project, 'journal-'))
  const { store } = nodeOf(t, 'site', { listen: `ws://${origin}/gossip`, transports: { ws: ws({ server }) }, journal })
  t.teardown(() => void server.close())
  store.counter('votes').increment(2)
  store.register('note').write('ad')
  store.register('settings').write({ colors: ['red'] })
  await page.goto(`http://${origin}`, { timeout: deadlineMs })
  return { page, store }
}

test('renders initial values on a server, or the value that it is given', { skip }, async (t) => {
  const rest = `${'<i>0</i>'.repeat(1_000)}<nav><button>0</button></nav>`
  t.equal(await renderedOnce(), `<button>0 7</button><input value=""/><output></output><b>none</b>${rest}`)
})

for (const [kind, source] of Object.entries(sources)) {
  test(`shows the values of a ${kind} in StrictMode`, { skip: skip || noChromium }, async (t) => {
    const { page, store } = await opened(t, source)
    const shows = async (selector: string, text: string, what: string): Promise<void> => {
      const shown = `document.querySelector('${selector}')`
      await holds(page, `(${shown}?.textContent || ${shown}?.value) === '${text}'`)
      t.pass(what)
    }
    await shows('button', '2 2', 'hydrates without a mismatch')
    await page.click('button')
    await shows('button', '3 3', 'shows a write of the page')
    await page.click('nav button')
    await shows('nav', '4', 'runs the component of the docs')

    await shows('input', 'ad', 'shows a register')
    await page.focus('input')
    await inPage(page, "document.querySelector('input').setSelectionRange(1, 1)")
    await page.keyboard.type('b')
    await until('the server has the note', () => store.register('note').value === 'abd')
    await page.keyboard.type('c12')
    t.equal(await page.inputValue('input'), 'abc12d', 'keeps the cursor while the user types')

    await shows('output', 'red', 'shows an object')
    const effects = await inPage(page, 'seen.cells.clear(), seen.effects') as number
    store.register('settings').write({ colors: ['red', 'blue'] })
    await shows('output', 'red,blue', 'shows a write of the server')
    store.counter('cell/1').increment(5)
    await shows('i:nth-of-type(2)', '5', 'shows a cell')
    t.deepEqual(await inPage(page, '[...seen.cells]'), [1], 'renders one of a thousand cells')
    t.equal(await inPage(page, 'seen.effects'), effects + 1, 'runs an effect once for a change')

    await page.click('b')
    await shows('b', '5', 'takes a handle that comes later')
    await page.click('b')
    await shows('b', '0', 'takes another handle')
    t.equal(await inPage(page, 'seen.subscriptions'), 1)
    t.equal(await inPage(page, 'root.unmount(), seen.subscriptions'), 0, 'unsubscribes')

    const load = (name: string): string => `globalThis.Edited = edition(source, '${name}'); refresh.register(Edited, 'Edited')`
    await inPage(page, `${load('votes')}; createRoot(document.querySelector('aside')).render(createElement(Edited))`)
    await page.click('p')
    await inPage(page, `${load('cell/1')}; void refresh.performReactRefresh()`)
    await shows('p', 'cell/1 1 5', 'keeps the state through a hot reload')
    store.counter('cell/1').increment()
    await shows('p', 'cell/1 1 6', 'follows the new handle')
    t.equal(await inPage(page, 'seen.subscriptions'), 1, 'and has left the old one')

    const mount = "createRoot(document.body.appendChild(document.createElement('div')))"
    await inPage(page, `seen.effects = 0; ${mount}.render(createElement(Waiting, { source }))`)
    for (const clicks of ['1', '2']) {
      await holds(page, 'seen.hasSuspended')
      await page.click('u')
      await shows('u', clicks, 'renders while a transition waits')
    }
    t.equal(await inPage(page, 'seen.effects'), 1, 'runs no effect again meanwhile')
  })
}

test('refuses what is not a handle', (t) => {
  const { store } = nodeOf(t, 'a')
  for (const wrong of [store, 'votes', 0]) t.throws(() => useValue(wrong as never), /ERR_OPTION: .* must be a handle/)
  t.end()
})

/** Compiled, never called. */
export function useTypes(store: Store, client: Client): unknown[] {
  const maybe = store.coherent ? store.counter('n') : null
  const note = store.register('note', { check: (value) => typeof value === 'string' })
  // @ts-expect-error A counter has no strings.
  useValue(store.counter('n'), '7')
  // @ts-expect-error Without a handle, the result is undefined.
  useValue(maybe).toFixed()
  return [
    useValue(store.counter('n')),
    useValue(maybe, 7),
    useValue(store.set('s')),
    useValue(note),
    useValue(client.status).pending,
    useValue(client.list<string>('chat/'))
  ] satisfies [number, number, string[], string | undefined, number, [string, string][]]
}
