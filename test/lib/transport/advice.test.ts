/**
 * Tests that the advice for a refused page, and for the wrong import in a page, leads to a working program.
 */
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { runInNewContext } from 'node:vm'
import { build, type BuildFailure, type BuildOptions, type Plugin } from 'esbuild'
import test from 'tape'
import { WebSocket } from 'ws'
import { startPub, type ClubPubOptions } from '../../../addons/entries/club-server.js'
import { createNode, ws } from '../../../addons/entries/node.js'
import { listening, next, nodeOf } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'

test('lets a page in when the advice for its refusal is followed', async (t) => {
  const [origin, listen, advice] = ['http://shop.lan', 'ws://127.0.0.1:0', /transports: \{ ws: ws\(\{/]
  const strict = nodeOf(t, 'strict', { listen })
  await listening(strict)
  const warned = once(process, 'warning')
  await once(new WebSocket(String(strict.info()), { origin }), 'close')
  t.match(String(await warned), advice)
  for (const key of ['origins', 'admit', 'clients']) t.throws(() => createNode({ host: 'hub', [key]: origin }), advice, key)

  const hub = nodeOf(t, 'hub', { listen, authorize: () => true, transports: { ws: ws({ origins: origin }) } })
  await listening(hub)
  const page = new WebSocket(String(hub.info()), { origin })
  t.teardown(() => page.terminate())
  page.once('open', () => page.send('{"v":1,"h":"page","i":"1","x":"none"}\n\n'))
  await next(hub, 'connect')
  t.deepEqual(hub.peers().map(({ host }) => host), ['page'])
})

test("names the option origin when a club's pub is given origins", async (t) => {
  const start = async (): Promise<unknown> => startPub({ net: 'club', origins: [] } as unknown as ClubPubOptions)
  t.match(await start().then(String, String), /did you mean "origin"/)
})

function pageWith(names: string) {
  const contents = `import { ${names} } from './addons/entries/node.ts'; globalThis.used = [${names}]`
  const resolveDir = fileURLToPath(new URL('../../..', import.meta.url))
  return { stdin: { contents, resolveDir }, bundle: true, write: false, logLevel: 'silent' } satisfies BuildOptions
}

test('names the right import when esbuild refuses to bundle pull-gossip/node into a page', slow, async (t) => {
  const { errors } = await build(pageWith('createNode')).catch((failure: BuildFailure) => failure)
  t.ok(errors.some(({ location }) => location?.lineText.includes("'pull-gossip/browser'")))
})

test("names the right import when a bundler has replaced Node's modules with empty ones, as Vite does", slow, async (t) => {
  const empty: Plugin = {
    name: 'empty',
    setup(bundler) {
      bundler.onResolve({ filter: /^node:/ }, ({ path }) => ({ path, namespace: 'empty' }))
      bundler.onLoad({ filter: /^/, namespace: 'empty' }, () => ({ contents: 'module.exports = {}' }))
    }
  }
  for (const names of ['createNode', 'createBus, ws']) {
    const { outputFiles: [script] } = await build({ ...pageWith(names), plugins: [empty] })
    t.throws(
      () => runInNewContext(script?.text ?? '', { TextEncoder, TextDecoder, queueMicrotask }),
      /'pull-gossip\/browser'/,
      names
    )
  }
})
