/**
 * Serves pages, and forwards their WebSockets to hosts in turn, like a load balancer without sticky
 * sessions. Tests make it drop data.
 */
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { build } from 'esbuild'
import type { Test } from 'tape'
import { host } from '../../support/chromium.js'
import type { Project } from '../../support/released.js'
import { tokenHeaderFor } from '../../support/requests.js'

/** Bundles a script with the package that is installed in a project. Rejects on a warning. */
export async function bundled(contents: string, { folder }: Project, alias: Record<string, string> = {}): Promise<string> {
  const { outputFiles, warnings } = await build({
    stdin: { contents, resolveDir: folder },
    alias,
    bundle: true,
    minify: true,
    format: 'esm',
    write: false,
    logLevel: 'silent'
  })
  if (warnings.length > 0) throw new Error(`bundlers complain: ${warnings.map(({ text }) => text).join()}`)
  return outputFiles[0]?.text ?? ''
}

export class Front {
  url = ''
  /** The ports of the hosts. Without one, WebSockets are refused. */
  ports: number[] = []
  /** What open connections lose, without being closed. */
  drops: 'nothing' | 'answers' | 'all' = 'nothing'
  /** The number of WebSockets that were forwarded. */
  dials = 0
  private readonly sockets = new Set<Duplex>()

  /** Starts a front until the test ends. The page `/x` has a button, and runs `scripts['/x.js']`. */
  static async open(t: Test, scripts: Record<string, string>): Promise<Front> {
    const front = new Front()
    const server = createServer(({ url = '' }, response) => {
      const [path = ''] = url.split('?')
      const script = scripts[path]
      const tag = `${path}.js` in scripts ? `<script type="module" src="${path}.js"></script>` : ''
      response.writeHead(200, { 'content-type': script === undefined ? 'text/html' : 'text/javascript' })
      response.end(script ?? `<!doctype html><link rel="icon" href="data:,"><button></button>${tag}`)
    })
    server.on('upgrade', (request, socket) => front.forward(request, socket))
    t.teardown(() => {
      front.ports = []
      front.cut()
      server.close().closeAllConnections()
    })
    await once(server.listen(0, host), 'listening')
    front.url = `http://${host}:${(server.address() as AddressInfo).port}`
    return front
  }

  /** Breaks the open connections. New ones lose nothing. */
  cut(): void {
    for (const socket of this.sockets) socket.destroy()
    this.drops = 'nothing'
  }

  private forward({ url = '', headers }: IncomingMessage, near: Duplex): void {
    const port = this.ports[this.dials % this.ports.length]
    if (port === undefined) return void near.destroy()
    this.dials += 1
    const far = connect(port, host).setNoDelay()
    const lines = Object.entries({ ...headers, ...tokenHeaderFor(port) }).map(([name, value]) => `${name}: ${String(value)}\r\n`)
    far.write(`GET ${url} HTTP/1.1\r\n${lines.join('')}\r\n`)
    this.pass(near, far, () => this.drops === 'all')
    this.pass(far, near, () => this.drops !== 'nothing')
  }

  private pass(from: Duplex, to: Duplex, isDropping: () => boolean): void {
    // A stream with a gap would be invalid, so a connection never recovers.
    let isBroken = false
    this.sockets.add(from)
    from.on('data', (chunk) => {
      isBroken ||= isDropping()
      if (!isBroken) to.write(chunk)
    })
    from.on('error', () => to.destroy()).on('end', () => to.end()).on('close', () => this.sockets.delete(from))
  }
}
