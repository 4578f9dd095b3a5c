/**
 * Holds a long list under a window of its newest rows, or under views by a field, in records or at a rival, and measures it.
 */
import { setImmediate as turn } from 'node:timers/promises'
import type * as Main from '../../index.js'
import type * as Records from '../../addons/entries/records.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { median } from '../figures.js'
import { watchTurns } from '../longest-turn.js'

const { createStore } = await built<typeof Main>('index')
const { records } = await built<typeof Records>('records')

const windowRows = 50
const warmUpEdits = 20_000
const repliesPerThread = 10
const openThreads = 20

type Todo = { title: string; votes: number }

type Subject = {
  /** Passes the window to `show` now, and after each change. The last row comes first. */
  open(show: (rows: readonly Todo[]) => void): unknown
  /** Edits the last row. */
  vote(votes: number): unknown
}

const todoOf = (i: number): Todo => ({ title: `the title of row ${i}`, votes: 0 })

/** Other stores write the rows, so that the measured store has no index yet. */
async function filledStore(size: number, rowOf: (i: number) => Todo): Promise<Main.Store> {
  const store = createStore({ host: 'reader', net: 'records' })
  const rowsEach = size / 10
  for (let first = 0; first < size; first += rowsEach) {
    const writer = createStore({ host: `writer-${first}`, net: 'records' })
    for (let i = first; i < first + rowsEach; i += 1) records<Todo>(writer, 'todo/').insert(rowOf(i))
    const up = writer.createStream({ receive: false })
    const down = store.createStream({ expected: false })
    up.sink(down.source)
    down.sink(up.source)
    await writer.settled({ peers: 1 })
    await writer.close()
  }
  if (store.statistics().cells !== size) throw new Error(`${store.statistics().cells} of ${size} rows have arrived`)
  return store
}

async function ours(size: number): Promise<Subject> {
  const store = await filledStore(size, todoOf)
  let lastId = ''
  return {
    async open(show) {
      const list = records<Todo>(store, 'todo/')
      list.subscribe(() => show(list.newest(windowRows).value))
      await list.newest(windowRows).ready()
      lastId = list.insert(todoOf(size))
    },
    vote: (votes) => records<Todo>(store, 'todo/').update(lastId, { votes })
  }
}

/** A table that is sorted by a cell. TinyBase sorts it again only when that cell changes. */
async function tinyBase(size: number): Promise<Subject> {
  const store = (await import('tinybase')).createMergeableStore()
  store.transaction(() => {
    for (let at = 0; at < size; at += 1) store.setRow('todo', String(at), { ...todoOf(at), at })
  })
  return {
    open(show) {
      const ids = store.getSortedRowIds('todo', 'at', true, 0, windowRows)
      const rows = ids.map((id) => store.getRow('todo', id) as Todo)
      for (const [i, id] of ids.entries())
        store.addRowListener('todo', id, () => show(rows.with(i, store.getRow('todo', id) as Todo)))
      show(rows)
    },
    vote: (votes) => store.setCell('todo', String(size - 1), 'votes', votes)
  }
}

/** An array of maps. `get` remembers its place, while `slice` would walk from the start. */
async function yjs(size: number): Promise<Subject> {
  const Y = await import('yjs')
  const list = new Y.Doc().getArray<InstanceType<typeof Y.Map>>('todo')
  list.push(Array.from({ length: size }, (_, i) => new Y.Map(Object.entries(todoOf(i)))))
  return {
    open(show) {
      const read = (): void => show(Array.from({ length: windowRows }, (_, i) => list.get(size - 1 - i).toJSON() as Todo))
      list.observeDeep(read)
      read()
    },
    vote: (votes) => list.get(size - 1).set('votes', votes)
  }
}

const systems = {
  ours,
  'TinyBase': tinyBase,
  'yjs': yjs
}

export type System = keyof typeof systems

type Reply = Todo & { thread: string }

type Threads = {
  /** Indexes the rows by thread. Passes each of the open threads to `show` now, and after each of its changes. */
  open(show: (rows: readonly Reply[]) => void): unknown
  insert(reply: Reply): unknown
}

const threadOf = (i: number): string => `thread ${i}`
const replyOf = (i: number): Reply => ({ ...todoOf(i), thread: threadOf(Math.floor(i / repliesPerThread)) })
const shownThreads = Array.from({ length: openThreads }, (_, i) => threadOf(i))

async function ourThreads(size: number): Promise<Threads> {
  const store = await filledStore(size, replyOf)
  return {
    async open(show) {
      for (const thread of shownThreads) {
        const view = records<Reply>(store, 'todo/').where('thread', thread)
        show(await view.ready())
        view.subscribe(() => show(view.value))
      }
    },
    insert: (reply) => records<Reply>(store, 'todo/').insert(reply)
  }
}

async function tinyBaseThreads(size: number): Promise<Threads> {
  const store = (await import('tinybase')).createMergeableStore()
  const indexes = (await import('tinybase/indexes')).createIndexes(store)
  let count = 0
  const insert = (reply: Reply): void => {
    store.setRow('todo', String(count), { ...reply, at: count })
    count += 1
  }
  store.transaction(() => {
    for (let i = 0; i < size; i += 1) insert(replyOf(i))
  })
  return {
    open(show) {
      indexes.setIndexDefinition('threads', 'todo', 'thread', 'at')
      for (const thread of shownThreads) {
        const read = (): void => show(indexes.getSliceRowIds('threads', thread).map((id) => store.getRow('todo', id) as Reply))
        indexes.addSliceRowIdsListener('threads', thread, read)
        read()
      }
    },
    insert
  }
}

const threadSystems = {
  'our views': ourThreads,
  "TinyBase's indexes": tinyBaseThreads
}

export type ThreadSystem = keyof typeof threadSystems

/** Returns the median CPU of an edit over several rounds, in µs. */
async function measureEdits(edit: (votes: number) => void): Promise<number> {
  const costsUs: number[] = []
  let votes = 0
  while (votes < warmUpEdits) {
    votes += 1
    edit(votes)
    await turn()
  }
  for (let round = 0; round < 15; round += 1) {
    const startMs = cpuMs()
    const first = votes
    while (cpuMs() - startMs < 100) {
      votes += 1
      edit(votes)
      await turn()
    }
    costsUs.push((cpuMs() - startMs) * 1_000 / (votes - first))
  }
  return median(costsUs)
}

async function cpuMsOf(work: () => unknown): Promise<number> {
  const startMs = cpuMs()
  await work()
  return cpuMs() - startMs
}

function heapBytes(): number {
  for (let i = 0; i < 2; i += 1) globalThis.gc?.()
  const { heapUsed, arrayBuffers } = process.memoryUsage()
  return heapUsed + arrayBuffers
}

const deeds = {
  async measure(system: System, size: number): Promise<{ openMs: number; editUs: number; turnMs: number; rowBytes: number }> {
    const emptyBytes = heapBytes()
    const subject = await systems[system](size)
    let shown: readonly Todo[] = []
    heapBytes()
    const longestTurn = watchTurns()
    const startMs = cpuMs()
    await subject.open((rows) => shown = rows)
    const openMs = cpuMs() - startMs
    const openTurnMs = await longestTurn()
    // This collects the garbage of opening, which counts neither as a turn nor toward the edits.
    const rowBytes = (heapBytes() - emptyBytes) / size
    await longestTurn()
    const editUs = await measureEdits((votes) => {
      subject.vote(votes)
      if (shown.length !== windowRows || shown[0]?.votes !== votes) throw new Error('the window does not show an edit')
    })
    return { openMs, editUs, turnMs: Math.max(openTurnMs, await longestTurn()), rowBytes }
  },

  /** The inserts make each open thread grow from 10 to 60 rows. */
  async measureViews(
    system: ThreadSystem,
    size: number
  ): Promise<{ openMs: number; insertUs: number; turnMs: number; rowBytes: number }> {
    const threads = await threadSystems[system](size)
    let shown: readonly Reply[] = []
    const filledBytes = heapBytes()
    const longestTurn = watchTurns()
    const openMs = await cpuMsOf(() => threads.open((rows) => shown = rows))
    const turnMs = await longestTurn()
    const rowBytes = (heapBytes() - filledBytes) / size
    const costsUs: number[] = []
    for (let votes = 1; votes <= 50; votes += 1) {
      const roundMs = await cpuMsOf(async () => {
        for (const thread of shownThreads) {
          threads.insert({ title: 'a reply', votes, thread })
          if (shown.at(-1)?.thread !== thread || shown.at(-1)?.votes !== votes) throw new Error('a view does not show an insert')
          await turn()
        }
      })
      costsUs.push(roundMs * 1_000 / openThreads)
    }
    return { openMs, insertUs: median(costsUs), turnMs, rowBytes }
  }
}

export type Deeds = typeof deeds

serve(deeds)
