/**
 * Serves the apps of two guides as they are printed, with the packed package, for any browser.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { build } from 'esbuild'
import type { Test } from 'tape'
import { WebSocketServer } from 'ws'
import type { Pub } from '../../../addons/entries/pub.js'
import { replicate } from '../../../addons/entries/stream.js'
import { blockWith } from '../../docs/pages.js'
import { bundle, host, root, served } from '../../support/chromium.js'
import { linkFolder } from '../../support/link-folder.mjs'
import { freePort } from '../../support/loopback.js'
import { openToday } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import { installed } from './example.js'

/** Serves the page of docs/guide/social-app.md, and returns its address and a function that starts the guide's pub. */
export async function serveSocialGuide(t: Test): Promise<{ url: string; startPub: () => () => Promise<unknown> }> {
  const folder = scratchFolder()
  const address = `${host}:${await freePort()}`
  const [html = '', app = '', pub = ''] = ['<!doctype html>', 'keepNode', "listen: 'ws://"]
    .map((words) => blockWith('docs/guide/social-app.md', words).replace('localhost:8080', address))
  mkdirSync(join(folder, 'node_modules'))
  linkFolder(openToday().path(''), join(folder, 'node_modules/pull-gossip'))
  for (const name of ['ws', 'zod']) symlinkSync(join(root, 'node_modules', name), join(folder, 'node_modules', name), 'junction')
  writeFileSync(join(folder, 'app.js'), app)
  writeFileSync(join(folder, 'pub.mjs'), pub)
  const { code } = await bundle(join(folder, 'app.js'))
  const port = await served(t, { '/': { type: 'text/html', text: html }, '/app.js': { type: 'text/javascript', text: code } })

  function startPub(): () => Promise<unknown> {
    const child = spawn(process.execPath, ['pub.mjs'], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] })
    const ended = once(child, 'close')
    const stop = (): Promise<unknown> => {
      child.kill()
      return ended
    }
    t.teardown(stop)
    return stop
  }
  return { url: `http://${host}:${port}/`, startPub }
}

/** Resolves with the address of the page of docs/addons/private-groups.md, which connects to this pub. */
export async function serveGroupsGuide(t: Test, pub: Pub): Promise<string> {
  const sockets = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (socket) => replicate(pub, socket))
  t.teardown(() => pub.close().finally(() => sockets.close()))
  await once(sockets, 'listening')
  const app = blockWith('docs/addons/private-groups.md', 'function App')
  const contents = `${app.replace(':4000', `:${(sockets.address() as AddressInfo).port}`)}
    import { createRoot } from 'react-dom/client'
    createRoot(document.querySelector('div')).render(<App />)`
  const stdin = { contents, resolveDir: installed('groups'), loader: 'jsx' } as const
  const { outputFiles } = await build({ stdin, format: 'esm', bundle: true, write: false, jsx: 'automatic' })
  const html =
    '<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,"><div></div><script type="module" src="/page.js"></script>'
  const pages = {
    '/': { type: 'text/html', text: html },
    '/page.js': { type: 'text/javascript', text: outputFiles[0]?.text ?? '' }
  }
  return `http://${host}:${await served(t, pages)}/`
}
