/**
 * Runs one node of a mesh, and tells when it holds a counter.
 */
import type * as Nodes from '../../addons/entries/node.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { traffic } from '../sockets.js'

const { createNode } = await built<typeof Nodes>('node')
const [port = '', seedPort = '', host = ''] = process.argv.slice(2)
const connect = port === seedPort ? [] : [`tcp://127.0.0.1:${seedPort}`]
const { store } = createNode({ host, listen: `tcp://127.0.0.1:${port}`, connect, mesh: true })

const deeds = {
  write: (name: string) => {
    store.counter(name).increment()
  },
  hold: (name: string) => new Promise<void>((resolve) => {
    const counter = store.counter(name)
    if (counter.value > 0) resolve()
    else counter.on('change', () => resolve())
  }),
  spent: () => ({ cpuMs: cpuMs(), bytes: traffic().written })
}

export type Deeds = typeof deeds

serve(deeds)
