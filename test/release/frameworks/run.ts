/**
 * Builds each set-up of docs/addons/frameworks.md from the packed package and the manual's code, and checks
 * that it syncs. The builds take minutes, so this runs before a release, and not in CI.
 *
 * `npm run frameworks -- nuxt` runs only the set-ups with that word. `TARBALL` names a packed package.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import test, { type Test } from 'tape'
import type { Counter } from '../../../index.js'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { createRooms } from '../../../addons/entries/rooms.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { replicate } from '../../../addons/entries/stream.js'
import { profileOf } from '../../support/browser.js'
import { holds, host, inPage, pageOf, served } from '../../support/chromium.js'
import { eventually } from '../../support/deadline.js'
import { blockWith, freePort, Project } from './project.js'
import { closeAtEnd } from '../../support/nodes.js'

const words = process.argv.slice(2).map((word) => word.toLowerCase())
const icon = '<link rel="icon" href="data:," />'

function setUp(name: string, run: (t: Test, project: Project, port: number) => Promise<void>): void {
  if (words.length > 0 && !words.some((word) => name.toLowerCase().includes(word))) return
  test(name, async (t) => run(t, new Project(t, await freePort()), await freePort()))
}

/** A node at the manual's address, for the set-ups that have no server of their own. */
async function nodeFor(t: Test, { gossipPort }: Project): Promise<GossipNode> {
  const node = createNode({ host: 'web', listen: `ws://${host}:${gossipPort}/gossip` })
  t.teardown(() => closeAtEnd(node))
  node.store.counter('calls').increment(5)
  await new Promise((resolve) => node.once('listening', resolve))
  return node
}

/** Opens a page whose buttons show 5. Clicks the first, and waits until they and the server have 6. */
async function checkSync(t: Test, url: string, serverValue: () => unknown): Promise<void> {
  const page = await pageOf(t, await profileOf(t))
  await page.goto(url)
  const show = (value: number): Promise<void> =>
    holds(page, `String([...new Set([...document.querySelectorAll('button')].map((one) => one.textContent))]) === '${value}'`)
  await show(5)
  await page.click('button')
  await show(6)
  await eventually(async () => await serverValue() === 6)
  await page.context().close()
  t.pass("the page and the server have each other's writes")
}

/** Checks a server whose route `/api/calls` reads the counter, and adds 5 at a POST. */
async function checkServer(t: Test, origin: string): Promise<void> {
  const ask = async (method: string): Promise<unknown> => (await fetch(`${origin}/api/calls`, { method })).json()
  await ask('POST')
  await checkSync(t, origin, () => ask('GET'))
  await checkTakeover(t, origin, () => ask('GET'))
}

/** Two tabs without a connection count one click each, and the first has a draft meanwhile. The server has 6 before. */
async function checkTakeover(t: Test, origin: string, serverValue: () => unknown): Promise<void> {
  const profile = await profileOf(t)
  let isOnline = false
  await profile.routeWebSocket('**/gossip', (socket) => void (isOnline ? socket.connectToServer() : socket.close()))
  const [first, second] = [await pageOf(t, profile), await pageOf(t, profile)]
  const [count, draft] = ["document.querySelector('button')?.textContent", "document.querySelector('input').value"]
  await first.goto(origin)
  await holds(first, `${count} === '0'`)
  await first.click('button')
  await first.fill('input', 'Soup')
  await second.goto(origin)
  await holds(second, `${count} === '1'`)
  await second.click('button')
  await holds(first, "/another tab/.test(document.querySelector('output').textContent)")
  await first.keyboard.type('?')
  await holds(first, `${count} === '2'`)
  t.equal(await inPage(first, draft), 'Soup?', 'the draft and the focus survive a takeover')
  await first.keyboard.press('Enter')
  await holds(first, `${draft} === ''`)
  isOnline = true
  await inPage(first, "dispatchEvent(new Event('online'))")
  await eventually(async () => await serverValue() === 8)
  await profile.close()
  t.pass('the server gets the offline writes of both tabs')
}

for (const bundler of ['turbopack', 'webpack']) {
  setUp(`Next.js with ${bundler}`, async (t, project, port) => {
    project.write({
      'next.config.mjs': blockWith('serverExternalPackages'),
      'instrumentation.js': blockWith('function register'),
      'server-node.js': blockWith('function serverNode'),
      'app/page-node.js': blockWith('keepNode('),
      'app/calls.js': blockWith('function Calls'),
      'app/note.js': blockWith('function Note'),
      'app/layout.js': `export default function Layout({ children }) { return <html><body>${icon}{children}</body></html> }`,
      'app/page.js': `import { Calls } from './calls.js'
        import { Note } from './note.js'
        export default function Page() { return <><Calls /><Note /></> }`,
      'app/api/calls/route.js': `import { serverNode } from '../../../server-node.js'
        const calls = () => serverNode().store.counter('calls')
        export const GET = () => Response.json(calls().value)
        export const POST = () => Response.json(calls().increment(5).value)`
    })
    t.doesNotMatch(await project.run(`next build --${bundler}`), /warning/i, 'builds without a warning')
    const origin = await project.proxy(port)
    await project.serve(`next start --hostname ${host} --port ${port}`, port, { ORIGIN: origin })
    await checkServer(t, origin)
  })
}

setUp('Nuxt', async (t, project, port) => {
  project.write({
    'nuxt.config.js': 'export default { telemetry: false, devtools: { enabled: false } }',
    'app/page-node.js': blockWith('keepNode('),
    'app/use-value.js': blockWith('onScopeDispose'),
    'app/components/Calls.vue': blockWith('defineProps'),
    'app/components/Board.vue': blockWith('v-model'),
    'app/app.vue': blockWith('<ClientOnly>'),
    'server/server-node.js': blockWith('function serverNode'),
    'server/plugins/gossip.js': blockWith('defineNitroPlugin'),
    'server/api/calls.js': `import { serverNode } from '../server-node.js'
      export default defineEventHandler(({ method }) => {
        const calls = serverNode().store.counter('calls')
        return Response.json((method === 'POST' ? calls.increment(5) : calls).value)
      })`
  })
  await project.run('nuxt build')
  const origin = await project.proxy(port)
  // A deployment has only `.output`.
  await project.run('mv node_modules unused')
  const server = await project.serve('node .output/server/index.mjs', port, { HOST: host, PORT: String(port), ORIGIN: origin })
  await checkServer(t, origin)
  t.equal(await server.stop('SIGTERM'), 0, 'closes at a signal')
})

setUp('Vite with Vue, Svelte and Solid', async (t, project, port) => {
  project.write({
    'vite.config.js': blockWith('proxy:'),
    'index.html': `${icon}<main></main><button id="svelte"></button><button id="solid"></button>
      <script type="module" src="/main.js"></script>`,
    'page-node.js': blockWith('keepNode('),
    'solid.js': blockWith('function useRows'),
    'svelte.js': blockWith('svelte/store'),
    'vue.js': blockWith('onScopeDispose'),
    'main.js': `import { createStore } from 'pull-gossip'
      import { records } from 'pull-gossip/records'
      import { createEffect, createRoot } from 'solid-js'
      import { createApp, h } from 'vue'
      import { tab } from './page-node.js'
      import { toStore } from './svelte.js'
      import { useValue } from './vue.js'
      import { useRows } from './solid.js'
      if (tab.value === null) await new Promise((resolve) => tab.subscribe(resolve))
      const handle = tab.value.store.counter('calls')
      const showIn = (id) => (value) => { document.getElementById(id).textContent = value }
      createApp({
        setup() {
          const value = useValue(handle)
          return () => h('button', { onClick: () => handle.increment() }, value.value)
        }
      }).mount('main')
      toStore(handle).subscribe(showIn('svelte'))
      createRoot(() => {
        const list = records(createStore({ host: 'own' }), 'row/')
        const id = list.insert({ calls: handle.value })
        handle.subscribe(() => list.update(id, { calls: handle.value }))
        // The first row's object must stay the same, or <For> would replace its input.
        const [row] = useRows(list)
        createEffect(() => row.calls, showIn('solid'))
      })`
  })
  await project.run('vite build')
  for (const command of ['preview', 'dev']) {
    const node = await nodeFor(t, project)
    const server = await project.serve(`vite ${command} --host ${host} --port ${port} --strictPort`, port)
    await checkSync(t, `http://${host}:${port}`, () => node.store.counter('calls').value)
    await Promise.all([server.stop('SIGKILL'), node.close()])
  }
})

setUp('React, Vue and Svelte with a client, rendered on a server', async (t, project) => {
  project.write({
    'svelte.js': blockWith('svelte/store'),
    'vue.js': blockWith('onScopeDispose'),
    'Calls.svelte': `<script>
        import { toStore } from './svelte.js'
        import { calls } from './app.js'
        const value = toStore(calls)
      </script><button>{$value}</button>`,
    'compile.js': `import { readFileSync, writeFileSync } from 'node:fs'
      import { compile } from 'svelte/compiler'
      for (const generate of ['server', 'client'])
        writeFileSync(\`svelte-\${generate}.js\`, compile(readFileSync('Calls.svelte', 'utf8'), { generate }).js.code)`,
    'app.js': `import { createClient } from 'pull-gossip/client'
      import { useValue as useInReact } from 'pull-gossip/react'
      import { createElement } from 'react'
      import { createSSRApp, h } from 'vue'
      import { useValue } from './vue.js'
      export const client = createClient({ connect: 'ws://${host}:8080/gossip' })
      export const calls = client.counter('calls')
      export const react = createElement(() => createElement('button', { onClick: () => calls.increment() }, useInReact(calls)))
      export const vue = createSSRApp({ setup() { const value = useValue(calls); return () => h('button', value.value) } })`,
    // The process ends only if nothing has subscribed.
    'server.js': `import { renderToString } from 'react-dom/server'
      import { render } from 'svelte/server'
      import * as inVue from 'vue/server-renderer'
      import { react, vue } from './app.js'
      import Calls from './svelte-server.js'
      const parts = { react: renderToString(react), vue: await inVue.renderToString(vue), svelte: render(Calls).body }
      for (const [id, html] of Object.entries(parts)) console.log(\`<div id="\${id}">\${html}</div>\`)`,
    // After ready(), the counter's value throws until the server has answered.
    'main.js': `import { hydrateRoot } from 'react-dom/client'
      import { hydrate } from 'svelte'
      import { client, react, vue } from './app.js'
      import Calls from './svelte-client.js'
      await client.ready()
      hydrateRoot(document.getElementById('react'), react)
      vue.mount('#vue')
      hydrate(Calls, { target: document.getElementById('svelte') })`
  })
  const node = await nodeFor(t, project)
  await project.run('node compile.js')
  const html = await project.run('node server.js')
  t.deepEqual(html.match(/(?<=<button>)\d+/g), ['0', '0', '0'], 'renders on a server')
  const { outputFiles: [script] } = await build({
    entryPoints: [join(project.folder, 'main.js')],
    define: { __VUE_OPTIONS_API__: 'true', __VUE_PROD_DEVTOOLS__: 'false', __VUE_PROD_HYDRATION_MISMATCH_DETAILS__: 'true' },
    format: 'esm',
    bundle: true,
    write: false
  })
  const port = await served(t, {
    '/': { type: 'text/html', text: `${icon}${html}<script type="module" src="/main.js"></script>` },
    '/main.js': { type: 'text/javascript', text: script?.text ?? '' }
  })
  await checkSync(t, `http://${host}:${port}`, () => node.store.counter('calls').value)
})

setUp('Angular', async (t, project, port) => {
  const options = {
    browser: 'main.ts',
    server: 'server.ts',
    index: 'index.html',
    tsConfig: 'tsconfig.json',
    outputPath: 'out',
    prerender: true
  }
  const architect = { build: { builder: '@angular/build:application', options } }
  project.write({
    'angular.json': JSON.stringify({ version: 1, projects: { app: { projectType: 'application', root: '', architect } } }),
    'tsconfig.json': JSON.stringify({
      compilerOptions: {
        strict: true,
        skipLibCheck: true,
        experimentalDecorators: true,
        target: 'es2022',
        module: 'preserve',
        types: []
      },
      files: ['main.ts', 'server.ts']
    }),
    'index.html': `<!doctype html><html><head><base href="/">${icon}</head><body><app-root></app-root></body></html>`,
    'calls.ts': blockWith('@Injectable'),
    'app.ts': `import { Component, inject } from '@angular/core'
      import { Calls } from './calls'
      @Component({ selector: 'app-root', template: '<button (click)="calls.counter?.increment()">{{ calls.value() }}</button>' })
      export class App { calls = inject(Calls) }`,
    'main.ts': `import { bootstrapApplication } from '@angular/platform-browser'
      import { App } from './app'
      bootstrapApplication(App)`,
    'server.ts': `import { bootstrapApplication, type BootstrapContext } from '@angular/platform-browser'
      import { provideServerRendering } from '@angular/ssr'
      import { App } from './app'
      export default (context: BootstrapContext) => bootstrapApplication(App, { providers: [provideServerRendering()] }, context)`
  })
  t.doesNotMatch(await project.run('ng build'), /warning/i, 'builds without a warning')
  const node = await nodeFor(t, project)
  await project.serve(`vite preview --outDir out/browser --host ${host} --port ${port} --strictPort`, port)
  const origin = await project.proxy(port)
  t.match(await (await fetch(origin)).text(), /<button>0</, 'renders on a server')
  await checkSync(t, origin, () => node.store.counter('calls').value)
})

setUp('Workers', async (t, project, port) => {
  project.write({
    'worker.js': `${blockWith('WebSocketPair')}
      import { createRooms } from 'pull-gossip/rooms'
      let atTop = 'works'
      try { createStore({ host: 'top' }) } catch (error) { atTop = String(error) }
      export default {
        async fetch(request, { calls }) {
          if (request.headers.has('upgrade')) return calls.get(calls.idFromName('one')).fetch(request)
          return Response.json([atTop, await createRooms({ host: 'edge', journal: 'rooms' }).catch(String)])
        }
      }`,
    'config.capnp': `using Workerd = import "/workerd/workerd.capnp";
      const config :Workerd.Config = (
        services = [(name = "main", worker = .worker), (name = "internet", network = (allow = []))],
        sockets = [(name = "http", address = "${host}:${port}", http = (), service = "main")]);
      const worker :Workerd.Worker = (
        modules = [(name = "worker.js", esModule = embed "bundle.js")],
        compatibilityDate = "2026-06-01",
        durableObjectNamespaces = [(className = "Calls", uniqueKey = "calls")],
        durableObjectStorage = (inMemory = void),
        bindings = [(name = "calls", durableObjectNamespace = "Calls")]);`
  })
  // These are the settings of wrangler.
  await build({
    entryPoints: [join(project.folder, 'worker.js')],
    outfile: join(project.folder, 'bundle.js'),
    conditions: ['workerd', 'worker', 'browser'],
    format: 'esm',
    bundle: true
  })
  await project.serve('workerd serve config.capnp', port)
  const [writer, reader] = ['writer', 'reader'].map((name) => {
    const node = createNode({ host: name, connect: `ws://${host}:${port}/` })
    t.teardown(() => closeAtEnd(node))
    return node.store.counter('calls')
  })
  writer?.increment(5)
  await eventually(() => reader?.value === 5)
  t.pass('a Durable Object relays a write')
  const [atTop = '', ofRooms = ''] = await (await fetch(`http://${host}:${port}/`)).json() as string[]
  t.match(atTop, /global scope/, 'refuses a store at the top of a module')
  t.match(ofRooms, /ERR_DISK.*no IndexedDB/, 'has no storage for rooms')
})

const metroConfigOf = (hasExports: boolean): string => `module.exports = {
    maxWorkers: 1,
    cacheStores: [],
    resolver: { useWatchman: false, unstable_conditionNames: ['react-native'], unstable_enablePackageExports: ${hasExports} },
    transformer: { babelTransformerPath: require.resolve('@react-native/metro-babel-transformer') }
  }`

/** The imports of each app, and code that sets `calls` to a counter that syncs with `connect`. */
const nativeApps = {
  'a client': ["import { createClient } from 'pull-gossip/client'", "const calls = createClient({ connect }).counter('calls')"],
  'a store': [
    `import { createStore, link } from 'pull-gossip'
    import { createNode } from 'pull-gossip/browser'
    import { records } from 'pull-gossip/records'`,
    `const store = createStore({ host: 'phone' })
    records(createStore({ host: 'own' }), 'row/').insert({ text: 'Soup' })
    link(store, createNode({ connect }).store)
    const calls = store.counter('calls')`
  ],
  'a signed store': [
    `import { createNode } from 'pull-gossip/browser'
    import { createKeys, signed } from 'pull-gossip/signed'`,
    `const me = await signed({ keys: await createKeys(), follow: 'all' })
    const calls = createNode({ signed: me, net: 'app', connect }).store.counter('calls')`
  ],
  rooms: [
    `import { MemoryLevel } from 'memory-level'
    import { createRooms, journalsInLevel } from 'pull-gossip/rooms'`,
    `const rooms = await createRooms({ host: 'phone', journal: journalsInLevel(new MemoryLevel()) })
    rooms.connect(connect)
    const calls = (await rooms.open('lunch')).counter('calls')`
  ]
} as const

/** Starts the server of such an app. Returns its counter and its port. */
async function serverOfApp(t: Test, name: string, project: Project): Promise<[Counter, number]> {
  if (name === 'rooms') {
    const rooms = await createRooms({ host: 'web', journal: join(project.folder, 'rooms') })
    t.teardown(() => rooms.close())
    const port = await served(t, {}, (socket) => replicate(rooms, socket, { allow: true }))
    return [(await rooms.open('lunch')).counter('calls'), port]
  }
  const identity = name === 'a signed store'
    ? { signed: await signed({ keys: await createKeys(), follow: 'all' }), net: 'app' }
    : { host: 'web' }
  const node = createNode({ ...identity, listen: `ws://${host}:${project.gossipPort}/gossip` })
  t.teardown(() => closeAtEnd(node))
  return [node.store.counter('calls'), project.gossipPort]
}

for (const [name, [imports, code]] of Object.entries(nativeApps)) {
  setUp(`Metro and Hermes with ${name}`, async (t, project) => {
    const [calls, port] = await serverOfApp(t, name, project)
    calls.increment(5)
    project.write({
      'metro.config.cjs': metroConfigOf(true),
      'package.json': '{ "name": "app" }',
      'index.js': `${imports}
        async function main(connect) {
          ${code}
          calls.subscribe(() => console.log('calls', calls.value))
          calls.increment()
        }
        main('ws://${host}:${port}/gossip')`
    })
    await project.run('metro build index.js --platform android --out app.js -c metro.config.cjs')
    const hermesc = `node_modules/hermes-compiler/hermesc/${process.platform === 'darwin' ? 'osx' : 'linux64'}-bin/hermesc`
    // hermesc replaces its output file, even if that is a device.
    await project.run(`${hermesc} -w -O -emit-binary -out app.hbc app.js`)
    t.ok(statSync(join(project.folder, 'app.hbc')).size > 0, 'compiles to bytecode')
    const app = project.start('node app.js')
    await eventually(() => !app.isRunning() || (app.output().includes('calls 6') && calls.value === 6))
    t.match(app.output(), /calls 6/, 'the bundle syncs under Node')
  })
}

setUp('Metro without package exports, or with groups', async (t, project) => {
  project.write({
    'with.config.cjs': metroConfigOf(true),
    'without.config.cjs': metroConfigOf(false),
    'package.json': '{ "name": "app" }',
    'client.js': "import 'pull-gossip/client'",
    'groups.js': "import 'pull-gossip/groups'"
  })
  const failureOf = (file: string, config: string): Promise<string> =>
    project.run(`metro build ${file} --platform android --out app.js -c ${config}`).catch(String)
  t.match(await failureOf('client.js', 'without.config.cjs'), /Unable to resolve module pull-gossip\/client/)
  t.match(await failureOf('groups.js', 'with.config.cjs'), /Unable to resolve module node:/)
})
