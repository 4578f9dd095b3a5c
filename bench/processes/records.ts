/**
 * Holds a long list under a window of its newest rows, in records or at a rival, and measures it.
 */
import { setImmediate as turn } from 'node:timers/promises'
import type * as Main from '../../index.js'
import type * as Records from '../../lib/records/index.js'
import type * as Signed from '../../lib/signed/index.js'
import { built } from '../built.js'
import { cpuMs, serve } from '../deeds.js'
import { median } from '../figures.js'
import { watchTurns } from '../longest-turn.js'

const { createStore } = await built<typeof Main>('index')
const { records } = await built<typeof Records>('records')
const { createKeys, signed } = await built<typeof Signed>('signed')

const windowRows = 50
const rowsPerAuthor = 30
const warmUpEdits = 20_000

type Todo = { title: string; votes: number }

type Subject = {
  /** Passes the window to `show` now, and after each change. The last row comes first. */
  open(show: (rows: readonly Todo[]) => void): unknown
  /** Edits the last row. */
  vote(votes: number): unknown
}

const todoOf = (i: number): Todo => ({ title: `the title of row ${i}`, votes: 0 })

/** Other stores write the rows, so that the measured store has no index yet. */
async function ours(size: number, isTimeline: boolean): Promise<Subject> {
  const start = async (host: string): Promise<Main.Store> => {
    const who = isTimeline ? { signed: await signed({ keys: await createKeys(), follow: 'all' }) } : { host }
    return createStore({ ...who, net: 'records' })
  }
  const store = await start('reader')
  const rowsEach = isTimeline ? rowsPerAuthor : size / 10
  for (let first = 0; first < size; first += rowsEach) {
    const writer = await start(`writer-${first}`)
    for (let i = first; i < first + rowsEach; i += 1) records<Todo>(writer, 'todo/').insert(todoOf(i))
    const up = writer.createStream({ receive: false })
    const down = store.createStream({ expected: false })
    up.sink(down.source)
    down.sink(up.source)
    await writer.settled({ peers: 1 })
    await writer.close()
  }
  if (store.statistics().cells !== size) throw new Error(`${store.statistics().cells} of ${size} rows have arrived`)
  let lastId = ''
  return {
    async open(show) {
      const list = records<Todo>(store, 'todo/')
      list.subscribe(() => show(list.newest(windowRows).value))
      await list.newest(windowRows).ready()
      // In a timeline, a host can edit only its own row.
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
  'ours': (size: number) => ours(size, false),
  'our timeline': (size: number) => ours(size, true),
  'TinyBase': tinyBase,
  'yjs': yjs
}

export type System = keyof typeof systems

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
  }
}

export type Deeds = typeof deeds

serve(deeds)
