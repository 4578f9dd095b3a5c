/**
 * Serves rooms to real clients over real WebSockets, at `/NAME?USER`.
 */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import type { Test } from 'tape'
import { WebSocket, WebSocketServer } from 'ws'
import type { GossipError } from '../../../lib/base/errors.js'
import { createClient } from '../../../addons/entries/client.js'
import { createRooms, type AcceptOptions, type RoomsOptions } from '../../../addons/entries/rooms.js'
import { until } from '../../support/nodes.js'
import { scratchFolder } from '../../support/scratch.js'

type Client = ReturnType<typeof createClient>

export class Site {
  rooms!: Awaited<ReturnType<typeof createRooms>>
  accepting: AcceptOptions = { create: true }
  /** While true, clients' writes arrive, and their answers are lost. */
  isMute = false
  /** The events `refused` and `error`, as "name: message". */
  readonly refused: string[] = []
  readonly errors: string[] = []
  readonly sockets = new WebSocketServer({ port: 0, host: '127.0.0.1' })
  readonly #journal = scratchFolder()
  readonly #clients: Client[] = []

  private constructor(private readonly options: Partial<RoomsOptions>) {
    this.sockets.on('connection', (socket, { url = '' }) => {
      const [name = '', user] = url.slice(1).split('?')
      const send = socket.send.bind(socket)
      socket.send = (data: Uint8Array) => this.isMute || send(data)
      this.rooms.accept(decodeURIComponent(name), socket, { ...this.accepting, user })
    })
  }

  static async open(t: Test, options: Partial<RoomsOptions> = {}): Promise<Site> {
    const site = new Site(options)
    await Promise.all([site.start(), once(site.sockets, 'listening')])
    t.teardown(async () => {
      await Promise.all([site.rooms.close(), ...site.#clients.map((client) => client.close())])
      site.sockets.close()
    })
    return site
  }

  async start(): Promise<void> {
    this.rooms = await createRooms({ host: 'site', journal: this.#journal, ...this.options })
    this.rooms.on('refused', ({ message }, name) => this.refused.push(`${name}: ${message}`))
    this.rooms.on('error', (error, name) => this.errors.push(`${name}: ${(error as Error).message}`))
  }

  url(path: string): string {
    return `ws://127.0.0.1:${(this.sockets.address() as AddressInfo).port}/${path}`
  }

  /** `create` may be that of a release. */
  client(path: string, create = createClient): Client {
    const client = create({ connect: this.url(path), WebSocket })
    client.on('backoff', () => {})
    // A client dials at its first use.
    client.ready().catch(() => {})
    this.#clients.push(client)
    return client
  }

  async ready(path: string): Promise<Client> {
    const client = this.client(path)
    await client.ready()
    return client
  }

  /** Resolves with the code and cause of a new client's first failure. */
  async refusalOf(path: string): Promise<string> {
    const client = this.client(path)
    const { code, cause } = await new Promise<GossipError>((resolve) => {
      client.on('backoff', (_, { error }) => resolve(error as GossipError))
    })
    await client.close()
    return `${code} ${String(cause)}`
  }

  cut(): void {
    for (const socket of this.sockets.clients) socket.terminate()
  }

  async count(name: string): Promise<number> {
    const store = await this.rooms.open(name)
    const { value } = store.counter('n')
    await store.close()
    return value
  }

  until(expected: Partial<ReturnType<Site['rooms']['statistics']>>): Promise<unknown> {
    const isMet = (): boolean =>
      Object.entries(expected).every(([key, value]) => Reflect.get(this.rooms.statistics(), key) === value)
    return until(JSON.stringify(expected), isMet)
  }
}
