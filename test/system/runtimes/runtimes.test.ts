/**
 * Runs the installed package under Deno, Bun, zone.js and React. These are installed apart: `npm ci --prefix test/system/runtimes`.
 */
import { execFile } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build } from 'esbuild'
import test from 'tape'
import { createStore } from '../../../index.js'
import { duplexOf } from '../../../addons/transports/websocket.js'
import { doubleline } from '../../../lib/protocol/wire/codec.js'
import { profileOf } from '../../support/browser.js'
import { holds, host, inPage, pageOf, root, served, skip as noChromium } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { scratchFolder } from '../../support/scratch.js'

// Imported by URL, because the compiled test lies in another folder.
const { install, pack } = await import(
  new URL('../../support/package.mjs', import.meta.url).href
) as typeof import('../../support/package.mjs')

const here = join(root, 'test/system/runtimes')
const skip = lack(
  existsSync(join(here, 'node_modules'))
    ? null
    : 'Deno, Bun, React and zone.js are not installed: npm ci --prefix test/system/runtimes'
)
const project = scratchFolder()

if (!skip) {
  install(process.env['TARBALL'] ?? pack(project), project)
  for (const name of ['react', 'react-dom', 'zone.js'])
    symlinkSync(join(here, 'node_modules', name), join(project, 'node_modules', name), 'junction')
  for (const name of ['smoke.mjs', 'grow.mjs', 'zone.mjs']) copyFileSync(join(here, name), join(project, name))
}

/** Runs a command in a new folder of the project. Returns its output, and its error if it failed or did not end by itself. */
function run(command: string, ...words: string[]): Promise<string> {
  const cwd = mkdtempSync(join(project, 'run-'))
  const env = { ...process.env, NO_COLOR: '1', DO_NOT_TRACK: '1', DENO_NO_UPDATE_CHECK: '1', DENO_DIR: join(cwd, 'cache') }
  return new Promise((resolve) => {
    execFile(command, words, { cwd, env, timeout: deadlineMs }, (error, out, err) => resolve(out + (error?.message ?? err)))
  })
}

/** The first block of JavaScript on a page of the docs that contains `text`. */
function blockOf(page: string, text: string): string {
  const blocks = [...readFileSync(join(root, 'docs', page), 'utf8').matchAll(/^```js\n(.*?)^```$/gms)]
  return blocks.find(([, code]) => code?.includes(text))?.[1] ?? ''
}

/** Bundles `code` with an app that has the React component of the docs, and shows a bigint counter beside it. */
async function bundleApp(platform: 'node' | 'browser', code: string): Promise<string> {
  const folder = join(project, 'app')
  mkdirSync(folder, { recursive: true })
  const files = {
    'page-node.js': blockOf('addons/frameworks.md', 'keepNode('),
    'calls.js': blockOf('addons/frameworks.md', 'function Calls'),
    'app.js': `import { StrictMode } from 'react'
      import { bigint, createStore } from 'pull-gossip'
      import { Calls } from './calls.js'
      import { useValue } from 'pull-gossip/react'
      export const store = createStore({ host: 'own' })
      export const bytes = store.counter('bytes', bigint)
      const Bytes = () => <b>{String(useValue(bytes))}</b>
      export const app = <StrictMode><Calls /><Bytes /></StrictMode>`
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  const { outputFiles } = await build({
    stdin: { contents: `import { app, bytes } from './app.js'\n${code}`, resolveDir: folder },
    platform,
    format: platform === 'node' ? 'cjs' : 'esm',
    bundle: true,
    write: false,
    jsx: 'automatic',
    loader: { '.js': 'jsx' },
    define: { 'process.env.NODE_ENV': '"development"' },
    logLevel: 'error'
  })
  return outputFiles[0]?.text ?? ''
}

test('two nodes replicate over TCP and WebSockets, and keep a journal, under Deno and Bun', { skip }, async (t) => {
  const [bin, smoke] = [join(here, 'node_modules/.bin'), join(project, 'smoke.mjs')]
  const [deno, bun] = await Promise.all([
    run(join(bin, 'deno'), 'run', '--allow-all', smoke),
    run(join(bin, 'bun'), '--no-install', smoke)
  ])
  t.equal(deno, 'tcp 5 5\nws 10 10\njournal 10\n', 'Deno')
  t.equal(bun, 'tcp 5 5\nws 10 10\njournal 10\n', 'Bun')
})

test('a store grows under Deno without any permission', { skip }, async (t) => {
  t.equal(await run(join(here, 'node_modules/.bin/deno'), 'run', '--no-prompt', join(project, 'grow.mjs')), '2000\n')
})

test(
  'a zone of zone.js has no pending timer while stores are linked, and timers still call back in that zone',
  { skip },
  async (t) => {
    t.equal(await run(process.execPath, join(project, 'zone.mjs')), '{"hasTimers":false,"name":"app","peers":1}\n')
  }
)

test('the React code of the docs renders on a server, hydrates in StrictMode with one node, and shows a bigint', {
  skip: skip || noChromium
}, async (t) => {
  const server = join(project, 'server.cjs')
  writeFileSync(
    server,
    await bundleApp('node', "import { renderToString } from 'react-dom/server'\nprocess.stdout.write(renderToString(app))")
  )
  const html = await run(process.execPath, server)
  t.equal(html, '<button disabled="">…</button><b>0</b>')

  const site = createStore({ host: 'site' })
  t.teardown(() => site.close())
  site.counter('calls').increment(2)
  const script = await bundleApp(
    'browser',
    "import { hydrateRoot } from 'react-dom/client'\nhydrateRoot(document.querySelector('main'), app)\nglobalThis.bytes = bytes"
  )
  const pages = {
    '/': {
      type: 'text/html; charset=utf-8',
      text: `<!doctype html><main>${html}</main><script type="module" src="/page.js"></script>`
    },
    '/page.js': { type: 'text/javascript', text: script }
  }
  let connections = 0
  const port = await served(t, pages, (socket) => {
    connections += 1
    const [duplex, stream] = [duplexOf(socket), site.createStream()]
    stream.sink(doubleline.parse()(duplex.source))
    duplex.sink(doubleline.stringify()(stream.source))
  })
  // Fails the test if React reports a mismatch.
  const page = await pageOf(t, await profileOf(t))
  const shows = async (text: string): Promise<void> => {
    await holds(page, `document.querySelector('main').innerHTML === '${text}'`)
    t.pass(text)
  }
  await page.goto(`http://${host}:${port}`, { timeout: deadlineMs })
  await shows('<button>2</button><b>0</b>')
  await page.click('button')
  await inPage(page, 'void bytes.increment(2n ** 64n)')
  await shows(`<button>3</button><b>${2n ** 64n}</b>`)
  t.equal(connections, 1)
})
