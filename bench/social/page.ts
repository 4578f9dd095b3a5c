/**
 * Measures a page in Chromium that fetches the network of the row `social`, and reloads it offline.
 */
import { fileURLToPath } from 'node:url'
import type { Bench } from '../bench.js'
import { browse } from '../browser.js'
import { root } from '../built.js'
import { screen, type Thread } from './network.js'

/** A running pub. The page is a new device of the person with these `keys`. */
export type Pub = { url: string; net: string; cells: number; keys: object }

/** Defines `sync()`, `reload()` and `read(thread)`. They reject if the page lacks anything. */
function scriptOf(pub: Pub): string {
  const entry = (name: string): string => JSON.stringify(fileURLToPath(new URL(`dist/esm/addons/entries/${name}.js`, root)))
  return `
    import * as Browser from ${entry('browser')}
    import * as Signed from ${entry('signed')}
    import { register, set } from ${entry('kinds')}
    import { records } from ${entry('records')}
    const pub = ${JSON.stringify(pub)}
    const graph = Signed.followGraph({ hops: 2 })
    const open = (options) => new Promise((resolve) => {
      const tab = Browser.keepNode('social', async () => ({ ...options, signed: await Signed.signed({ keys: pub.keys, follow: graph }) }))
      tab.subscribe(() => tab.value && graph.ready.then(() => resolve(tab.value.store)))
    })
    const wait = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
    function check(what, found, wanted) {
      if (found !== wanted) throw new Error('the page has ' + found + ' ' + what + ' instead of ' + wanted)
    }
    async function show(view) {
      view.subscribe(() => view.valueSoFar)
      return (await view.ready()).length
    }
    async function start(connect) {
      const store = await open({ net: pub.net, connect, kinds: [register, set], newestFirst: true })
      const posts = records(store, 'post/')
      return { store, posts, rows: await show(posts.newest(${screen})) }
    }
    globalThis.sync = async () => {
      const { store } = await start(pub.url)
      while (!store.coherent || store.statistics().cells < pub.cells) await wait(200)
      await store.settled({ disk: true })
    }
    globalThis.reload = async () => {
      const { store, posts, rows } = await start()
      check('cells', store.statistics().cells, pub.cells)
      check('posts', rows, ${screen})
      globalThis.posts = posts
    }
    globalThis.read = async ({ id, replies }) => {
      await reload()
      await wait(1000)
      alert('reloaded')
      check('replies', await show(posts.where('parent', id)), replies)
      alert('thread')
      check('tagged posts', await show(posts.where('tags', 'tag0').newest(${screen})), ${screen})
      // No search can find null, so these wait for the indexes.
      await Promise.all(['parent', 'tags'].map((field) => posts.where(field, null).count.ready()))
    }`
}

/** Measures three visits. The last one opens the thread and a hashtag, and builds their indexes. */
export function measurePage(bench: Bench, pub: Pub, thread: Thread): Promise<Record<string, number>> {
  const script = scriptOf(pub)
  const site = { script, accept: () => {}, close: () => {} } // The page dials the pub itself.
  return browse(bench, () => Promise.resolve(site), async (visit, weigh) => {
    const synced = await visit('sync()')
    const reloaded = await visit('reload()')
    const figures = { 'a first sync, ms': synced.cpuMs, 'a reload, ms': reloaded.cpuMs }
    const { cpuMs, marks: [before, after] } = await visit(`read(${JSON.stringify(thread)})`)
    const views = {
      'the first thread, ms': (after?.pageCpuMs ?? NaN) - (before?.pageCpuMs ?? NaN),
      'a reload with a thread and a hashtag, ms': cpuMs
    }
    return { ...figures, ...views, 'heap, MB': await weigh() / 1e6 }
  })
}
