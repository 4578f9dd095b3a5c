/**
 * Runs the interactive demo: the hosts count endlessly, and a page cuts links and kills hosts.
 */
import { basename, resolve } from 'node:path'
import { http } from '../../addons/transports/lazy-builtins.js'
import { viewMs } from '../common/limits.js'
import { messageOf } from '../common/exit-codes.js'
import { throughSocket } from '../common/windows-named-pipe.js'
import { atPath, fields, Refusal, writing, type Answer, type Request, type Route } from '../http/answer.js'
import { assetRoute, isAsset } from '../http/routes/assets.js'
import { EventStream } from '../http/event-stream.js'
import { HttpServer } from '../http/server.js'
import { links, names, DemoNetwork, type Name } from './network.js'
import type { DemoScreen } from './report.js'
import type { DemoHost, DemoView } from './state-types.js'
import { deal, listCorpus } from './words.js'

type LiveOptions = { corpus: string; pace: number; address: string; port: number }

/** The request headers that are forwarded to a host. */
const forwardedHeaders = ['content-type', 'content-length', 'last-event-id']

const hostDown = 'this host is down.'

export class LiveDemo {
  private readonly network: DemoNetwork
  private readonly server: HttpServer
  private readonly shares: string[][]
  /** The number of files that each host counted before it was killed. A restart continues there. */
  private readonly counted = new Map<Name, number>()
  private isCounting = true

  constructor(private readonly screen: DemoScreen, private readonly options: LiveOptions) {
    this.shares = deal(listCorpus(options.corpus), names.length)
    this.network = new DemoNetwork({
      pace: options.pace,
      onNote: (text) => screen.say(text),
      onLoss: (error) => screen.say(error.message)
    })
    this.server = new HttpServer({ routes: this.routes(), writer: true, guard: {}, open: isAsset })
  }

  async open(): Promise<void> {
    await this.network.open()
    for (const name of names) this.count(name)
    const { address, port } = this.options
    const boundPort = await this.server.listen(address, port).catch((error: unknown) => {
      throw new Error(`the page cannot be served at ${address}:${port}: ${messageOf(error)}; pass --http 0 for any free port.`)
    })
    this.screen.say(`the page is http://${address}:${boundPort}`)
  }

  async close(): Promise<void> {
    await this.server.close()
    await this.network.end()
  }

  private routes(): Route[] {
    return [
      atPath('mode', () => ({ json: { demo: true, hosts: names } })),
      (request) => {
        const { path } = request
        if (path.length !== 2 || path[0] !== 'demo') return null
        if (path[1] !== 'view') return this.act(request)
        return { stream: (response) => this.watch(new EventStream(response, () => {}, () => {})) }
      },
      (request) => (request.path[0] === 'hosts' ? this.proxy(request) : null),
      assetRoute()
    ]
  }

  private watch(stream: EventStream): void {
    const sendView = (): void => {
      if (stream.ended) clearInterval(timer)
      else if (stream.hasSpace) stream.tell('view', this.view())
    }
    const timer = setInterval(sendView, viewMs)
    sendView()
  }

  private view(): DemoView {
    const hosts = names.map((name): DemoHost => {
      const child = this.network.child(name)
      if (child === undefined) return { name, pid: null, coherent: false, lag: 0, words: 0, total: 0, peers: [] }
      const { coherent, lag, words, total, peers } = child.progress
      return { name, pid: child.pid, coherent, lag, words, total, peers }
    })
    const corpus = { folder: basename(resolve(this.options.corpus)), files: this.shares.flat().length }
    return { hosts, corpus, cables: links.map(([a, b]) => ({ a, b, cut: this.network.isCut(a, b) })), working: this.isCounting }
  }

  private async act(request: Request): Promise<Answer> {
    if (!writing(request)) throw new Refusal(405, 'this action needs POST.')
    const body = await fields(request, ['a', 'b', 'host', 'on'])
    const [, action] = request.path
    if (action === 'cut' || action === 'heal') {
      const link = links.find(([a, b]) => a === body.get('a') && b === body.get('b'))
      if (link === undefined) throw new Refusal(400, 'there is no such link.')
      this.network[action](...link)
      this.screen.say(`${action === 'cut' ? 'CUT' : 'HEALED'} the link from ${link[0]} to ${link[1]}`)
    } else if (action === 'kill' || action === 'restart') {
      const name = names.find((one) => one === body.get('host'))
      if (name === undefined) throw new Refusal(400, 'there is no such host.')
      await this[action](name)
    } else if (action === 'work') {
      this.isCounting = body.get('on') === true
      for (const child of this.network.running) child.send({ type: 'hold', on: !this.isCounting })
    } else {
      throw new Refusal(404, 'there is no such action.')
    }
    return { json: this.view() }
  }

  private async kill(name: Name): Promise<void> {
    this.counted.set(name, (this.counted.get(name) ?? 0) + (this.network.child(name)?.progress.files ?? 0))
    this.screen.say(`KILLED ${name}`)
    await this.network.kill(name)
  }

  private async restart(name: Name): Promise<void> {
    if (this.network.child(name) !== undefined) throw new Refusal(409, `${name} is already running.`)
    const child = await this.network.start(name)
    this.network.connect(name)
    this.screen.say(`RESTARTED ${name} without memory`)
    // Waits for a sync. Otherwise a shorter word could overwrite the longest word in its register.
    await child.until(({ peers }) => peers.some(({ synced }) => synced))
    this.count(name)
  }

  private count(name: Name): void {
    const share = this.shares[names.indexOf(name)] ?? []
    const from = (this.counted.get(name) ?? 0) % Math.max(1, share.length)
    const child = this.network.child(name)
    child?.send({ type: 'hold', on: !this.isCounting })
    const files = [...share.slice(from), ...share.slice(0, from)]
    child?.send({ type: 'count', folder: this.options.corpus, files, forever: true })
  }

  /** Proxies a request to a host's Unix socket, with backpressure. */
  private proxy({ path, raw }: Request): Answer {
    const name = names.find((one) => one === path[1])
    if (name === undefined || this.network.child(name) === undefined) throw new Refusal(503, hostDown)
    const socketPath = this.network.socket(name)
    return {
      stream: (response) => {
        const { url = '/', method } = raw
        const at = url.split('/').slice(3).join('/')
        const headers = Object.fromEntries(Object.entries(raw.headers).filter(([header]) => forwardedHeaders.includes(header)))
        const forwarded = http().request({ ...throughSocket(socketPath), path: `/${at}`, method, headers }, (answer) => {
          response.writeHead(answer.statusCode ?? 502, { 'content-type': answer.headers['content-type'] ?? 'text/plain' })
          response.flushHeaders()
          answer.pipe(response)
          answer.on('error', () => response.destroy())
        })
        forwarded.on('error', () => {
          if (response.headersSent) response.destroy()
          else response.writeHead(503, { 'content-type': 'application/json' }).end(`{"code":"refused","message":"${hostDown}"}`)
        })
        response.on('close', () => forwarded.destroy())
        raw.pipe(forwarded)
      }
    }
  }
}
