/**
 * Serves pages that are bundled with the packed package, and starts the hub that they dial.
 */
import type { Test } from 'tape'
import type { WebSocket } from 'ws'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { pageOf } from '../../docs/pages.js'
import { bundle, host, served } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import { installed } from '../page/example.js'

/** The first block of a text of the manual that contains these words. */
export function blockOf(path: string, words: string): string {
  const block = pageOf(path).blocks.find(({ text }) => text.includes(words))
  if (block === undefined) throw new Error(`${path} has no code with "${words}"`)
  return block.text
}

/** The page of the offline guide, which dials this port. It needs `offlineBody`. */
export const offlineApp = (port: number): string =>
  blockOf('docs/addons/offline.md', "keepNode('calls'").replace("'/gossip'", `'ws://${host}:${port}'`)

export const offlineBody = '<button disabled></button><output></output>'

/** The source of each module, which is served as `/NAME.js`. */
export type Modules = { page: string; [name: string]: string }

/** Resolves with the address of a page that runs the module `page`. */
export async function serve(t: Test, body: string, modules: Modules, onSocket?: (socket: WebSocket) => void): Promise<string> {
  const html = `<!doctype html><meta charset="utf-8">${body}<script type="module" src="/page.js"></script>`
  const pages = { '/': { type: 'text/html', text: html } }
  for (const [name, contents] of Object.entries(modules)) {
    const { code } = await bundle({ contents, resolveDir: installed('friends') })
    Object.assign(pages, { [`/${name}.js`]: { type: 'text/javascript', text: code } })
  }
  return `http://${host}:${await served(t, pages, onSocket)}/`
}

/** Starts an empty hub. */
export async function startHub(t: Test, port: number): Promise<GossipNode> {
  const hub = createNode({ host: 'hub', listen: `ws://${host}:${port}`, journal: scratchFolder() })
  t.teardown(() => hub.close())
  await hub.ready()
  return hub
}
