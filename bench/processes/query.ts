/**
 * Holds many counters and some rooms of 20 users, in a store or in Redis, and measures their queries.
 */
import { readFileSync } from 'node:fs'
import { setImmediate as turn } from 'node:timers/promises'
import type * as Main from '../../index.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { median } from '../figures.js'

const [system = '', port = ''] = process.argv.slice(2)
const [roomsCount, roomSize, batchSize] = [50, 20, 1_000]

/** What is measured of both systems. */
type Subject = {
  /** Adds 1 to each counter. With `isRanked`, they are in a top ten. */
  add(names: string[], isRanked: boolean): Promise<unknown>
  /** Creates counters, both plain and ranked. */
  create(names: string[]): Promise<unknown>
  join(room: string, user: string): unknown
  /** Returns the number of users that it has read. */
  readRoom(room: string): Promise<number>
  /** Reads the top ten, and keeps it current. */
  rank(): Promise<unknown>
  /** Sorts all counters by name, and reads the first 20. */
  index(): Promise<unknown>
  bytes(): Promise<number>
}

async function ours(): Promise<Subject> {
  const { createStore } = await built<typeof Main>('index')
  // Two stores, so that writes with and without a ranking can take turns.
  const [plain, store] = ['plain', 'ranked'].map((host) => createStore({ host })) as [Main.Store, Main.Store]
  return {
    add: (names, isRanked) => {
      for (const name of names) (isRanked ? store : plain).counter(name).increment()
      return turn()
    },
    create: (names) => {
      for (const one of [plain, store]) for (const name of names) one.counter(name).increment()
      return turn()
    },
    join: (room, user) => plain.register(room + user).write('here'),
    readRoom: async (prefix) => (await plain.query({ prefix, limit: roomSize }).ready()).rows.length,
    rank: () => {
      const top = store.query({ kind: 'counter', prefix: 'votes/', order: 'value', descending: true, limit: 10 })
      top.subscribe(() => top.value)
      return top.ready()
    },
    index: () => plain.query({ prefix: 'votes/', limit: roomSize }).ready(),
    bytes: () => {
      for (let i = 0; i < 2; i += 1) globalThis.gc?.()
      const { heapUsed, arrayBuffers } = process.memoryUsage()
      return Promise.resolve(heapUsed + arrayBuffers)
    }
  }
}

/** A room is a hash, and a top ten or an order of names is a sorted set. */
async function redis(): Promise<Subject> {
  const client = (await import('redis')).createClient({ url: `redis://127.0.0.1:${port}` })
  await client.on('error', () => {}).connect()
  const send = (...words: string[]): Promise<unknown> => client.sendCommand(words)
  return {
    add: (names, isRanked) =>
      Promise.all(names.map((name) => (isRanked ? send('ZINCRBY', 'top', '1', name) : send('INCR', name)))),
    create: (names) => Promise.all([
      send('MSET', ...names.flatMap((name) => [name, '1'])),
      send('ZADD', 'top', ...names.flatMap((name) => ['1', name]))
    ]),
    join: (room, user) => send('HSET', room, user, 'here'),
    readRoom: async (room) => (await send('HVALS', room) as unknown[]).length,
    rank: () => send('ZRANGE', 'top', '0', '9', 'REV', 'WITHSCORES'),
    index: () => send('ZUNIONSTORE', 'names', '1', 'top', 'WEIGHTS', '0'),
    bytes: async () => Number(/used_memory:(\d+)/.exec(String(await send('INFO', 'memory')))?.[1])
  }
}

const subject = await (system === 'ours' ? ours() : redis())
let size = 0

/** Distinct names in no order. */
const nameOf = (i: number): string => `votes/${(Math.imul(i % size, 2654435761) >>> 0).toString(36)}`
const batchAt = (at: number): string[] => Array.from({ length: batchSize }, (_, i) => nameOf(at + i))
const roomOf = (i: number): string => `rooms/${i % roomsCount}/`

/** Adds 1 to `count` counters. */
async function add(from: number, count: number, isRanked: boolean): Promise<void> {
  for (let at = from; at < from + count; at += batchSize) {
    await subject.add(batchAt(at), isRanked)
  }
}

/** The CPU of the main thread in ms. That of the process includes the garbage collector's helpers. */
const threadMs = (): number => parseInt(readFileSync('/proc/thread-self/schedstat', 'utf8')) / 1e6

/** The most CPU in one turn of the event loop while `work` runs, in ms. */
async function longestTurnMs(work: () => Promise<unknown>): Promise<number> {
  let [longestMs, lastMs, isDone] = [0, threadMs(), false]
  const done = work().finally(() => (isDone = true))
  for (let isLast = false; !isLast; lastMs = threadMs()) {
    isLast = isDone
    await turn()
    longestMs = Math.max(longestMs, threadMs() - lastMs)
  }
  await done
  return longestMs
}

const deeds = {
  cpuMs,
  bytes: () => subject.bytes(),
  async fill(count: number): Promise<void> {
    size = count
    for (let at = 0; at < count; at += batchSize) await subject.create(batchAt(at))
    for (let i = 0; i < roomsCount * roomSize; i += 1) await subject.join(roomOf(i), `user${i}`)
  },
  add,
  /** The median time to read a room, in µs. */
  async readRooms(times: number): Promise<number> {
    const spans: number[] = []
    for (let i = 0; i < times; i += 1) {
      const startedAt = performance.now()
      const count = await subject.readRoom(roomOf(i))
      spans.push((performance.now() - startedAt) * 1_000)
      if (count !== roomSize) throw new Error(`a room has ${count} users`)
    }
    return median(spans)
  },
  /** Returns the longest turn in ms. For Redis, that is the command's duration: it blocks other clients. */
  async first(what: 'rank' | 'index'): Promise<number> {
    if (system === 'ours') return longestTurnMs(() => subject[what]())
    const startedAt = performance.now()
    await subject[what]()
    return performance.now() - startedAt
  }
}

export type Deeds = typeof deeds

serve(deeds)
