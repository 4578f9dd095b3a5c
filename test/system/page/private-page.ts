/**
 * The page of private.test.ts: a member of a group, with WebCrypto.
 */
import { replicate } from '../../../addons/entries/stream.js'
import { access, createStore, values } from '../../../addons/entries/browser.js'
import { createSecret, openGroup } from '../../../addons/entries/private.js'
import { webCipher } from '../../../addons/private/web-cipher.js'
import { wronglyOpened } from '../../addons/private/many-boxes.js'
import { recomputed } from '../../addons/private/vectors.js'

declare const location: { href: string; host: string }
declare const WebSocket: new(url: string) => Parameters<typeof replicate>[1]

/** Joins the group of the page's link, counts, and resolves with the total once the peer has acknowledged it. */
async function join(): Promise<number> {
  const store = createStore({ group: await openGroup(location), parts: { access, values } })
  for (let i = 0; i < 500; i += 1) store.counter(`née ${i}`).increment()
  void replicate(store, new WebSocket(`ws://${location.host}`))
  for await (const value of store.counter('née 0').changes()) if (value > 1) break
  await store.settled()
  await store.close()
  return store.counter('née 0').value
}

Object.assign(globalThis, {
  createSecret,
  join,
  wronglyOpened: () => wronglyOpened(webCipher),
  vectorsOf: (text: string) => recomputed(text, webCipher)
})
