/**
 * Runs pull-gossip, epidemic-broadcast-trees and Yjs on a virtual clock.
 */
import type * as Main from '../../index.js'
import type { Source, SourceCallback } from '../../lib/base/pull.js'
import type * as Codec from '../../lib/protocol/wire/codec.js'
import type { Chance } from '../../addons/sim/chance.js'
import type { VirtualClock } from '../../addons/sim/clock.js'
import { built } from '../built.js'
import { hostsOf } from './store-host.js'

type Duplex = { source: Source<Uint8Array>; sink(read: Source<Uint8Array>): void }

/** `confirm` asks the peers to acknowledge this host's writes. The rivals have no such call. */
export type MeshHost = {
  write(name: string, value: string): void
  confirm?(): void
  connect(peer: string, isClient: boolean): Duplex
}

/** `onChange` gets the name of each new change of another host. */
type HostOptions = { host: string; writers: string[]; clock: VirtualClock; chance: Chance; onChange: (name: string) => void }

export type CreateHost = (options: HostOptions) => Promise<MeshHost>

type Change = [name: string, value: string]

/** A rival's end of a connection. Each chunk is one message. */
class Chunks implements Duplex {
  private readonly queue: Uint8Array[] = []
  private openRead: SourceCallback<Uint8Array> | null = null

  constructor(private readonly onChunk: (chunk: Uint8Array) => void, private readonly onDrain = (): void => {}) {}

  get isFull(): boolean {
    return this.openRead === null
  }

  sendChunk(chunk: Uint8Array): void {
    const cb = this.openRead
    this.openRead = null
    if (cb === null) this.queue.push(chunk)
    else cb(null, chunk)
  }

  readonly source: Source<Uint8Array> = (_, cb) => {
    if (this.queue.length > 0) return cb(null, this.queue.shift())
    this.openRead = cb
    this.onDrain()
  }

  sink(read: Source<Uint8Array>): void {
    read(null, (end, chunk) => {
      if (end || chunk === undefined) return
      this.onChunk(chunk)
      this.sink(read)
    })
  }
}

class JsonLines<Message> extends Chunks {
  constructor(onMessage: (message: Message) => void, onDrain?: () => void) {
    super((chunk) => onMessage(JSON.parse(new TextDecoder().decode(chunk)) as Message), onDrain)
  }

  send(message: Message): void {
    this.sendChunk(Buffer.from(`${JSON.stringify(message)}\n`))
  }
}

const ours: CreateHost = async (options) => {
  const { createStore } = await built<typeof Main>('index')
  const { doubleline } = await built<typeof Codec>('codec')
  return hostsOf(createStore, doubleline)(options)
}

/** EBT has no option for its clock, so the globals of this process are replaced. */
function useGlobally(clock: VirtualClock): void {
  const setInterval = (run: () => void, ms: number): unknown =>
    clock.after(ms, () => {
      setInterval(run, ms)
      run()
    })
  Object.assign(globalThis, { setInterval })
  Date.now = clock.date
}

const ebt: CreateHost = async ({ host, writers, clock, onChange }) => {
  type Entry = { author: string; sequence: number; content: Change }
  const { default: createEbt } = await import('epidemic-broadcast-trees')
  const logs = new Map<string, Entry[]>(writers.map((writer) => [writer, []]))
  const append = (entry: Entry): null => {
    const log = logs.get(entry.author)
    if (log?.length !== entry.sequence - 1) return null
    log.push(entry)
    tree.onAppend(entry)
    if (entry.author !== host) onChange(entry.content[0])
    return null
  }
  useGlobally(clock)
  const tree = createEbt<Change>({
    id: host,
    getClock: (_, cb) => cb(null, {}),
    setClock() {},
    // Synchronous answers overflow the stack in a long catch-up.
    getAt: ({ id, sequence }, cb) => void clock.after(0, () => cb(null, logs.get(id)?.[sequence - 1])),
    append: (entry, cb) => cb(append(entry))
  })
  for (const writer of writers) tree.request(writer, true)
  return {
    write: (...content) => void append({ author: host, sequence: (logs.get(host)?.length ?? 0) + 1, content }),
    connect(peer, isClient) {
      const stream = tree.createStream(peer, 3, isClient)
      const lines = new JsonLines((frame) => stream.write(frame), () => stream.resume())
      stream.pipe({
        get paused() {
          return lines.isFull
        },
        ended: false,
        write: (frame) => lines.send(frame),
        end() {}
      })
      return lines
    }
  }
}

/** As in y-protocols, each end sends its state vector, and answers the other's with one update. */
const yjs: CreateHost = async ({ onChange }) => {
  const Y = await import('yjs')
  const [vector, update] = [0, 1]
  const doc = new Y.Doc()
  const values = doc.getMap<string>('values')
  const peers: Chunks[] = []
  const send = (peer: Chunks, type: number, body: Uint8Array): void => peer.sendChunk(Buffer.concat([Buffer.of(type), body]))
  values.observe(({ keysChanged }, { local }) => {
    for (const name of keysChanged) if (!local && name !== null) onChange(name)
  })
  doc.on('update', (bytes, from) => {
    for (const peer of peers) if (peer !== from) send(peer, update, bytes)
  })
  return {
    write: (name, value) => values.set(name, value),
    connect() {
      const peer: Chunks = new Chunks((chunk) => {
        if (chunk[0] === vector) send(peer, update, Y.encodeStateAsUpdate(doc, chunk.subarray(1)))
        else Y.applyUpdate(doc, chunk.subarray(1), peer)
      })
      peers.push(peer)
      send(peer, vector, Y.encodeStateVector(doc))
      return peer
    }
  }
}

export const systems = { ours, 'EBT': ebt, yjs }
