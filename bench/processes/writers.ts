/**
 * Counts the bytes of a reconnect between a server and a device that hold the notes of many writers.
 * Both live in this process, and nothing is timed.
 */
import type createEbt from 'epidemic-broadcast-trees'
import type * as Main from '../../index.js'
import type * as Codec from '../../addons/entries/codec.js'
import type * as Sim from '../../addons/entries/sim.js'
import { built } from '../built.js'
import { serve } from '../deeds.js'

interface Town {
  /** Lets each of these writers replace its note, and bring that to the server. */
  write(writers: readonly string[], text: string): void
  /** Connects the device until it has everything. Returns the bytes of both directions. */
  visit(): number
  /** A writer's note at the device. */
  read(writer: string): unknown
}

async function ours(): Promise<Town> {
  const [{ createStore }, { doubleline }] = [await built<typeof Main>('index'), await built<typeof Codec>('codec')]
  const clock = new (await built<typeof Sim>('sim')).VirtualClock()
  const stores = new Map<string, Main.Store>()
  const storeOf = (host: string): Main.Store => {
    const store = stores.get(host) ?? createStore({ host, time: clock, now: clock.date })
    stores.set(host, store)
    return store
  }
  const meet = (from: string, to: string, receive: boolean): number => {
    let bytes = 0
    const counted = (read: Main.Source<Uint8Array>): Main.Source<Uint8Array> => (abort, cb) =>
      read(abort, (end, chunk) => {
        bytes += chunk?.length ?? 0
        cb(end, chunk)
      })
    const [left, right] = [
      storeOf(from).createStream({ expected: false, receive }),
      storeOf(to).createStream({ expected: false })
    ]
    right.sink(doubleline.parse()(counted(doubleline.stringify()(left.source))))
    left.sink(doubleline.parse()(counted(doubleline.stringify()(right.source))))
    // The device stays long enough for acknowledgements, and too short for a ping.
    clock.run(receive ? 1_500 : 1)
    const carried = bytes
    for (const { source } of [left, right]) source(true, () => {})
    return carried
  }
  return {
    write(writers, text) {
      // A courier for every 50 writers spares each of them the server's long vector.
      for (let i = 0; i < writers.length; i += 50) {
        for (const writer of writers.slice(i, i + 50)) {
          storeOf(writer).register(writer).write(text)
          meet(writer, `courier-${i}`, false)
        }
        meet(`courier-${i}`, 'server', false)
      }
    },
    visit: () => meet('device', 'server', true),
    read: (writer) => storeOf('device').register(writer).value
  }
}

async function yjs(): Promise<Town> {
  const Y = await import('yjs')
  const [server, device] = [new Y.Doc(), new Y.Doc()]
  const nothing = Y.encodeStateVector(server)
  const docs = new Map<string, typeof server>()
  /** As in systems/yjs.ts, each message has a type and a length. */
  const headBytes = 5
  const fetch = (to: typeof server, from: typeof server): number => {
    const vector = Y.encodeStateVector(to)
    const update = Y.encodeStateAsUpdate(from, vector)
    Y.applyUpdate(to, update, from)
    return 2 * headBytes + vector.length + update.length
  }
  return {
    write(writers, text) {
      for (const writer of writers) {
        const doc = docs.get(writer) ?? new Y.Doc()
        docs.set(writer, doc)
        doc.getMap('notes').set(writer, text)
        Y.applyUpdate(server, Y.encodeStateAsUpdate(doc, nothing), doc)
      }
    },
    visit: () => fetch(server, device) + fetch(device, server),
    read: (writer) => device.getMap('notes').get(writer)
  }
}

type Entry = { author: string; sequence: number; content: string }

/**
 * A host that stores each peer's clock, so that it can leave out the logs that have not changed.
 * Its reads wait in `steps`, because synchronous answers overflow the stack.
 */
function ebtHost(create: typeof createEbt, id: string, steps: (() => void)[]) {
  const logs = new Map<string, Entry[]>()
  const clocks = new Map<string, Record<string, number>>()
  const append = (entry: Entry): void => {
    logs.set(entry.author, [...logs.get(entry.author) ?? [], entry])
    ebt.onAppend(entry)
  }
  const ebt = create<string>({
    id,
    getClock: (peer, cb) => cb(null, { ...clocks.get(peer) }),
    setClock: (peer, clock) => void clocks.set(peer, clock),
    getAt: ({ id: author, sequence }, cb) => void steps.push(() => cb(null, logs.get(author)?.[sequence - 1])),
    append(entry, cb) {
      append(entry)
      cb(null)
    }
  })
  return { ebt, logs, append }
}

async function ebt(): Promise<Town> {
  const { default: create } = await import('epidemic-broadcast-trees')
  const steps: (() => void)[] = []
  const [server, device] = [ebtHost(create, 'server', steps), ebtHost(create, 'device', steps)]
  return {
    write(writers, content) {
      for (const author of writers) {
        const sequence = (server.logs.get(author)?.length ?? 0) + 1
        if (sequence === 1) { for (const host of [server, device]) host.ebt.request(author, true) }
        server.append({ author, sequence, content })
      }
    },
    visit() {
      const streams = [device.ebt.createStream('server', 3, true), server.ebt.createStream('device', 3, false)]
      // As in systems/ebt.ts, each end first says its name.
      let bytes = '"server"\n"device"\n'.length
      streams.forEach((stream, i) => {
        const write = (frame: unknown): void => {
          const line = `${JSON.stringify(frame)}\n`
          bytes += line.length
          steps.push(() => streams[1 - i]?.write(JSON.parse(line)))
        }
        stream.pipe({ paused: false, ended: false, write, end() {} })
      })
      while (steps.length > 0) steps.shift()?.()
      for (const stream of streams) stream.end()
      return bytes
    },
    read: (writer) => device.logs.get(writer)?.at(-1)?.content
  }
}

const towns = { ours, yjs, EBT: ebt }

export type TownName = keyof typeof towns

const deeds = {
  /** The bytes of a reconnect for each number of writers that have written while the device was away. */
  async reconnect(name: TownName, count: number, changed: number[]): Promise<number[]> {
    const town = await towns[name]()
    const writers = Array.from({ length: count }, (_, i) => `writer-${String(i).padStart(4, '0')}`)
    const visitAfter = (some: readonly string[], text: string): number => {
      town.write(some, text)
      const bytes = town.visit()
      if (some.some((writer) => town.read(writer) !== text)) throw new Error('a note has not arrived')
      // A second visit lets stored clocks settle.
      town.visit()
      return bytes
    }
    visitAfter(writers, 'Hello')
    return changed.map((many, i) => visitAfter(writers.slice(0, many), `Soup at ${i}?`))
  }
}

export type Deeds = typeof deeds

serve(deeds)
