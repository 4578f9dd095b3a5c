/**
 * Runs one host process of the demo: counts words into a store, and replicates it to neighbours.
 *
 * The store has a counter for each word, and one for all words. Two sets list the counted and the
 * remaining files. Registers hold the longest word of each host, and the file counted last.
 * child.ts starts this process and sends it commands.
 */
import { addedKinds } from '../http/routes/added-kinds.js'
import { setTimeout as wait } from 'node:timers/promises'
import { isGossipError } from '../../lib/base/errors.js'
import type { Json } from '../../lib/base/json.js'
import { createNode } from '../../addons/node/create.js'
import type { GossipNode } from '../../addons/node/node.js'
import type { Register } from '../../lib/host/store/handles/register.js'
import type { PeerView } from '../../lib/host/core/peer-view.js'
import type { Connection } from '../../lib/transport/connection.js'
import { tcp } from '../../lib/transport/tcp.js'
import type { Listener, Transport } from '../../lib/transport/transport.js'
import { ServedNode } from '../host/endpoints.js'
import type { HostCommand, HostMessage, Progress, Report, Traffic } from './messages.js'
import { elementOf, isFoundWord, longer, wordsOf, type FoundWord } from './words.js'

const turnMs = 20
const progressMs = 100

/** Two hosts that dial each other end one connection. The other one is greeted within this time. */
const handoverMs = 500

/** No word contains a slash, so this name cannot collide with a word. */
const totalName = 'words/counted'

const cutReason = 'the link is cut'

export type WorkerOptions = {
  name: string
  hosts: readonly string[]
  expect: readonly string[]
  pace: number
  port: number
  socket: string
}

export class Worker {
  private readonly transport = new CuttableTcp()
  private readonly node: GossipNode
  private readonly host: ServedNode
  private readonly pastTraffic = new Map<string, Traffic>()
  private readonly counted = { files: 0, words: 0, done: false }
  private isPausing = false
  private isHeld = false
  private counting: Promise<void> = Promise.resolve()
  private readonly progressTimer: NodeJS.Timeout

  constructor(private readonly options: WorkerOptions) {
    const { name, expect, port } = options
    const transports = { tcp: this.transport }
    this.node = createNode({ host: name, mesh: true, expect, listen: addressOf(port), transports, kinds: addedKinds })
    this.host = new ServedNode(this.node)
    this.node.on('listening', (uri) => void this.listening(Number(uri.split(':')[2])))
    this.node.on('error', (error) => {
      throw error
    })
    this.watchLinks()
    // The mesh rightly warns that it cannot dial a link which the demo has cut on purpose.
    process.removeAllListeners('warning').on('warning', ({ message }) => {
      if (!message.includes(cutReason)) this.send({ type: 'note', text: message })
    })
    this.progressTimer = setInterval(() => this.sendProgress(), progressMs)
    process.on('message', (command: HostCommand) => void this.execute(command))
    // A host must not outlive the demo.
    process.on('disconnect', () => process.exit(1))
    // Ctrl-C reaches the whole process group. The parent ends this process.
    process.on('SIGINT', () => {})
  }

  private get store(): GossipNode['store'] {
    return this.node.store
  }

  private async listening(port: number): Promise<void> {
    await this.host.open({ socket: [this.options.socket], http: null }, null)
    this.send({ type: 'listening', port })
  }

  private async execute(command: HostCommand): Promise<void> {
    switch (command.type) {
      case 'dial':
        return this.node.connect(addressOf(command.port))
      case 'count':
        this.counting = this.count(command.folder, command.files, command.forever)
        return this.counting
      case 'hold':
        this.isHeld = command.on
        return
      case 'pause':
        return this.pause()
      case 'cut':
        return this.transport.cut(addressOf(command.port))
      case 'heal':
        return this.transport.heal(addressOf(command.port))
      case 'settle':
        return this.settle()
      case 'report':
        return this.send({ type: 'report', report: this.report() })
      case 'close':
        return this.close()
    }
  }

  private async count(folder: string, paths: readonly string[], forever: boolean): Promise<void> {
    const [todo, files] = [this.store.set('todo'), this.store.set('files')]
    const last = this.store.register('last')
    for (let rounds = forever ? Infinity : 1; rounds > 0; rounds -= 1) {
      const { words } = this.counted
      for (const path of paths) todo.add(elementOf(folder, path))
      for (const path of paths) {
        if (this.isPausing) return
        const file = elementOf(folder, path)
        files.add(file)
        if (await this.countWords(wordsOf(path), file)) last.write(file)
        else files.delete(file)
        todo.delete(file)
        this.counted.files += 1
      }
      // A round without words never waits. Repeating it would keep this host from the network.
      if (this.counted.words === words) break
    }
    this.counted.done = true
    this.sendProgress()
  }

  /** Counts at the configured pace, and yields to the network. Returns whether there was a word. */
  private async countWords(words: readonly string[], file: string): Promise<boolean> {
    const { name, pace } = this.options
    const wordsPerTurn = Math.max(1, Math.round((pace * turnMs) / 1_000))
    const pauseMs = Math.max(turnMs, 1_000 / pace)
    const register = this.longestOf(name)
    const total = this.store.counter(totalName)
    let longest = register.value
    for (const word of words) {
      this.store.counter(word).increment()
      const found = longer(longest, { word, file })
      if (found !== longest) register.write(found)
      longest = found
      total.increment()
      this.counted.words += 1
      if (this.counted.words % wordsPerTurn === 0) await wait(pauseMs)
      while (this.isHeld) await wait(turnMs)
    }
    return words.length > 0
  }

  /** Each host has its own register: a shared one would keep the latest word, not the longest. */
  private longestOf(host: string): Register<FoundWord> {
    return this.store.register(`longest/${host}`, { check: isFoundWord })
  }

  /** Stops counting, and answers when a peer has acknowledged all writes. */
  private async pause(): Promise<void> {
    this.isPausing = true
    await this.counting
    this.send({ type: 'paused', counted: this.counted.files, claimedBy: await this.store.settled({ peers: 1 }) })
  }

  private async settle(): Promise<void> {
    await this.store.settled()
    while (!this.store.coherent || this.lag() > 0) await wait(turnMs)
    this.sendProgress()
    this.send({ type: 'settled' })
  }

  private lag(): number {
    return Math.max(0, ...this.store.peers().map(({ connected, lag }) => connected ? lag : 0))
  }

  private progress(): Progress {
    const peers = this.store.peers().map((peer) => {
      const { host, connected, silent, synced, lag, rttMs, changesIn, changesOut, bytesIn, bytesOut } = peer
      return { host, connected, silent, synced, lag, rttMs, changesIn, changesOut, bytesIn, bytesOut }
    })
    return { ...this.counted, lag: this.lag(), coherent: this.store.coherent, total: this.store.counter(totalName).value, peers }
  }

  private report(): Report {
    const { store } = this
    const counters = store.names().filter(({ kind, name }) => kind === 'counter' && name !== totalName)
    const longest = this.options.hosts.flatMap((host): [string, FoundWord][] => {
      const found = this.longestOf(host).value
      return found === undefined ? [] : [[host, found]]
    })
    const links = new Map(this.pastTraffic)
    for (const peer of store.peers()) if (peer.connected) links.set(peer.host, addTraffic(links.get(peer.host), peer))
    return {
      host: this.options.name,
      coherent: store.coherent,
      counts: counters.map(({ name }): [string, number] => [name, store.counter(name).value]),
      total: store.counter(totalName).value,
      files: store.set('files').values(),
      todo: store.set('todo').values(),
      longest,
      last: store.register('last', { check: isString }).value,
      links: [...links.values()]
    }
  }

  private watchLinks(): void {
    const { name } = this.options
    const linked = new Set<string>()
    const noteLoss = (host: string, why: string): void => {
      if (!process.connected || this.store.peers().some((peer) => peer.host === host && peer.connected)) return
      if (linked.delete(host)) this.send({ type: 'note', text: `${name} lost ${host} (${why})`, isDetail: true })
    }
    this.store.on('disconnect', (peer, error) => {
      this.pastTraffic.set(peer.host, addTraffic(this.pastTraffic.get(peer.host), peer))
      if (error === null) setTimeout(noteLoss, handoverMs, peer.host, 'its connection ended').unref()
      else noteLoss(peer.host, isGossipError(error) ? error.code : error.message)
    })
    this.store.on('sync', ({ host }) => {
      if (!linked.has(host)) this.send({ type: 'note', text: `${name} is in sync with ${host}`, isDetail: true })
      linked.add(host)
    })
    this.store.on('refused', ({ peer, code, count, by }) => {
      this.send({ type: 'note', text: `${count} changes were refused between ${name} and ${peer.host}: ${code}, by ${by}` })
    })
  }

  private sendProgress(): void {
    this.send({ type: 'progress', progress: this.progress() })
  }

  private send(message: HostMessage): void {
    process.send?.(message)
  }

  private async close(): Promise<void> {
    clearInterval(this.progressTimer)
    await this.host.close()
    process.removeAllListeners('disconnect')
    process.disconnect?.()
  }
}

/** TCP whose links can be cut. The node is not notified, so it must back off and reconnect. */
class CuttableTcp implements Transport {
  private readonly tcp = tcp()
  private readonly dialled = new Map<string, Connection>()
  private readonly down = new Set<string>()

  listen(uri: string, accept: (connection: Connection, from: string | null) => void): Promise<Listener> {
    return this.tcp.listen(uri, accept)
  }

  async connect(uri: string, signal: AbortSignal): Promise<Connection> {
    if (this.down.has(uri)) throw new Error(cutReason)
    const connection = await this.tcp.connect(uri, signal)
    // A node keeps one link to each host, so only the latest connection can be open.
    this.dialled.set(uri, connection)
    return connection
  }

  /** Destroys the connection to an address, and blocks new ones until `heal`. */
  cut(uri: string): void {
    this.down.add(uri)
    this.dialled.get(uri)?.destroy()
    this.dialled.delete(uri)
  }

  heal(uri: string): void {
    this.down.delete(uri)
  }
}

function addressOf(port: number): string {
  return `tcp://127.0.0.1:${port}`
}

function isString(value: Json): value is string {
  return typeof value === 'string'
}

/** Adds one connection's traffic to the sum of earlier connections. */
function addTraffic(sum: Traffic | undefined, peer: PeerView): Traffic {
  return {
    peer: peer.host,
    connections: (sum?.connections ?? 0) + 1,
    bytesIn: (sum?.bytesIn ?? 0) + (peer.bytesIn ?? 0),
    bytesOut: (sum?.bytesOut ?? 0) + (peer.bytesOut ?? 0),
    changesIn: (sum?.changesIn ?? 0) + peer.changesIn,
    changesOut: (sum?.changesOut ?? 0) + peer.changesOut,
    duplicates: (sum?.duplicates ?? 0) + peer.duplicates
  }
}
