/**
 * Runs the function `logOut` of docs/addons/offline.md as it is printed, in a headless Chromium.
 */
import test from 'tape'
import { createStore } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { profileOf } from '../../support/browser.js'
import { bundle, holds, host, inPage, pageOf, root, served, skip } from '../../support/chromium.js'
import { blockOf } from '../webkit/site.js'

const contents = `import { keepNode } from './addons/entries/browser.js'
  const tab = keepNode('calls', () => ({}))
  const confirm = () => (globalThis.wasAsked = true, false)
  ${blockOf('docs/addons/offline.md', 'function logOut')}
  Object.assign(globalThis, { tab, logOut, wasAsked: false })`

test("asks before the guide's logout destroys an unsent write, and logs out when the server has it", { skip }, async (t) => {
  const server = createStore({ host: 'server' })
  t.teardown(() => server.close())
  const port = await served(t, {
    '/': { type: 'text/html', text: '<!doctype html><script type="module" src="/app.js"></script>' },
    '/app.js': { type: 'text/javascript', text: (await bundle({ contents, resolveDir: root })).code }
  }, (socket) => replicate(server, socket, { onEnd() {} }))
  const page = await pageOf(t, await profileOf(t))
  await page.goto(`http://${host}:${port}/`)
  await holds(page, 'globalThis.tab?.value')
  const logOut = 'logOut().then((isOut) => [isOut, wasAsked])'
  t.deepEqual(await inPage(page, `tab.value.store.counter('calls').increment(); ${logOut}`), [false, true])

  await inPage(page, "wasAsked = false; void tab.value.connect('/gossip')")
  await holds(page, 'tab.status.value.saved')
  t.deepEqual([await inPage(page, logOut), server.counter('calls').value], [[true, false], 1])
  await holds(page, 'indexedDB.databases().then(({ length }) => length === 0)')
})
