/**
 * Pages fetch a server's notes over slow, crowded and interrupted lines: the time against the line's own.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'
import type { Deeds, Scene } from '../processes/slow-line.js'

/** The characters of a note, and its bytes with its name and its timestamp. */
const [noteLength, noteBytes] = [250, 280]

/** A system is given up after this many times the line's own time. */
const patience = 3

const scenes: Record<string, Scene> = {
  '110 kB at 32 kbit/s': { kbit: 32, notes: 400, pages: 1 },
  '110 kB to 40 pages on 1 Mbit/s': { kbit: 1_000, notes: 400, pages: 40 },
  '110 kB at 24 kbit/s, cut every 20 s': { kbit: 24, notes: 400, pages: 1, cutMs: 20_000 }
}

export async function lines(bench: Bench): Promise<Outcome> {
  const systems = bench.canRun('yjs', 'y-websocket') ? ['ours', 'yjs'] : ['ours']
  const subjects = Object.keys(scenes).flatMap((name) => systems.map((system) => `${system}; ${name}`))
  const { figures, notes } = await bench.together(subjects, '', async (subject) => {
    const [system = '', name = ''] = subject.split('; ')
    const whole = scenes[name] as Scene
    const scene = { ...whole, notes: bench.size(whole.notes, whole.notes / 10) }
    const neededBytes = scene.pages * scene.notes * noteBytes
    const neededMs = 8 * neededBytes / scene.kbit
    const host = await bench.fork<Deeds>('slow-line', system, system)
    host.deadlineMs += patience * neededMs
    const { ms, firstMs, bytes, finished } = await host.do('play', scene, noteLength, patience * neededMs)
    const isDone = finished === scene.pages
    const remark =
      `${system} did not finish ${name}: ${finished} of ${scene.pages} had all after ${patience} times the line's time`
    if (!isDone && !bench.remarks.includes(remark)) bench.remarks.push(remark)
    if (!isDone && system === 'ours') throw new Error('it did not finish')
    return {
      'pages that finished': finished,
      ...firstMs !== null && { 'the first note, s': firstMs / 1_000 },
      ...isDone && { 'all notes, s': ms / 1_000, 'times the time': ms / neededMs, 'times the bytes': bytes / neededBytes }
    }
  })
  const verdicts = Object.entries(scenes).flatMap(([name, { cutMs }]) => {
    const of = (system: string, part: string) => figures.get(`${system}; ${name}: ${part}`)
    return [
      ...plain(`${name}: times the line's own time`, of('ours', 'times the time'), atMost(cutMs === undefined ? 1.2 : 1.5)),
      ...ratio(`${name}: ours / yjs`, of('ours', 'all notes, s'), of('yjs', 'all notes, s'))
    ]
  })
  return { row: 'lines', title: 'a first sync of pages over slow lines', figures: [...figures.values()], notes, verdicts }
}
