/**
 * Opens a page in a WebKit whose profile is on the disk, which WebDriver cannot do. The page takes
 * its commands from a WebSocket.
 */
import { once } from 'node:events'
import type { Test } from 'tape'
import type { WebSocket } from 'ws'
import { inTime } from '../../support/chromium.js'
import { until } from '../../support/deadline.js'
import { browserPath, consoleFlag, startWebKit } from './processes.js'
import { serve, type Modules } from './site.js'

const obey = `addEventListener('load', function dial() {
  const socket = new WebSocket('ws://' + location.host)
  socket.onclose = () => setTimeout(dial, 100)
  socket.onmessage = async ({ data }) => {
    const value = await (async () => (0, eval)(data))().catch((error) => ({ thrown: String(error) }))
    socket.send(JSON.stringify(value ?? null))
  }
})`

export type StoredPage = {
  /** The lines of the console so far. */
  lines: string[]
  /** Resolves with the value of an expression, or of its promise. Rejects if the page is left first. */
  run<Value>(expression: string): Promise<Value>
  /** Waits until an expression is true, also over a reload. */
  holds(expression: string): Promise<void>
  /** Kills the storage process, and resolves once the page has a network again. */
  loseStorage(): Promise<void>
}

export async function openStoredPage(t: Test, body: string, modules: Modules): Promise<StoredPage> {
  let newest: WebSocket | undefined
  const url = await serve(t, `${body}<script>${obey}</script>`, modules, (socket) => {
    newest = socket.on('error', () => {})
  })
  const webKit = await startWebKit(t, browserPath, [consoleFlag, url])
  const connected = (): Promise<WebSocket> => until('the page had connected', () => newest?.readyState === 1 && newest)

  async function run<Value>(expression: string): Promise<Value> {
    const socket = await connected()
    const answer = new Promise<Value>((resolve, reject) => {
      socket.removeAllListeners('message').once('message', (data: Buffer) => resolve(JSON.parse(String(data)) as Value))
      socket.setMaxListeners(0).once('close', () => reject(new Error(`the page was left during ${expression}`)))
    })
    socket.send(expression)
    return inTime(`the page had done ${expression}`, answer)
  }

  return {
    lines: webKit.lines,
    run,
    async holds(expression) {
      await until(`the page had ${expression}`, async () => await run(expression).catch(() => false) === true)
    },
    async loseStorage() {
      const socket = await connected()
      webKit.loseStorage()
      await inTime('the network had ended too', once(socket, 'close'))
      await connected()
    }
  }
}
