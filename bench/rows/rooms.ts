/**
 * Measures many small rooms at two hosts, beside corestore and automerge-repo.
 */
import type { Bench } from '../bench.js'
import { atMost, plain, ratio, type Outcome } from '../figures.js'
import { inFolder } from '../folder.js'
import type { Deeds, RoomSystem } from '../processes/rooms.js'

const parts = {
  heap: 'heap, MB',
  resident: 'resident memory, MB',
  start: 'CPU of the start, ms',
  bytes: 'reconnect, bytes a room',
  reconnect: 'reconnect, ms of CPU',
  loads: 'loads',
  open: 'a load, ms of CPU',
  write: 'a load with a write, ms of CPU'
}

const rivals = { 'corestore': 'corestore', 'automerge-repo': '@automerge/automerge-repo' }

export async function rooms(bench: Bench): Promise<Outcome> {
  const count = bench.size(1_000, 20)
  const present = Object.entries(rivals).filter(([name, needs]) => bench.canRun(name, needs)).map(([name]) => name as RoomSystem)
  const { figures, notes } = await bench.interleaved(['ours', ...present], '', (system) => measure(bench, system, count))
  const of = (system: RoomSystem, part: string) => figures.get(`${system}: ${part}`)
  const verdicts = [
    ...ratio('heap: ours / corestore', of('ours', parts.heap), of('corestore', parts.heap), atMost(1 / 20)),
    ...ratio('a load with a write / a mere load of corestore', of('ours', parts.write), of('corestore', parts.open), atMost(2)),
    ...plain('loads of a start and a reconnect', of('ours', parts.loads), atMost(0)),
    ...plain(parts.bytes, of('ours', parts.bytes), atMost(50))
  ]
  return { row: 'rooms', title: 'a phone and a pub follow many small rooms', figures: [...figures.values()], notes, verdicts }
}

/** Each step has a new process, which finds the rooms on its disk. */
function measure(bench: Bench, system: RoomSystem, count: number): Promise<Record<string, number>> {
  return inFolder(async (folder) => {
    const start = async () => Object.assign(await bench.fork<Deeds>('rooms', system, folder), { deadlineMs: 300_000 })
    const filler = await start()
    await filler.do('fill', count)
    await filler.end()

    const both = await start()
    const [first, again] = [await both.do('follow'), await both.do('reconnect')]
    await both.do('checkFollowing')
    await both.end()
    const measured = {
      [parts.heap]: first.heap / 1e6,
      [parts.resident]: first.resident / 1e6,
      [parts.start]: first.cpuMs,
      [parts.bytes]: again.bytes / count,
      [parts.reconnect]: again.cpuMs,
      ...again.loads === null ? {} : { [parts.loads]: again.loads }
    }

    const [visitor, visits] = [await start(), count / 4]
    await visitor.do('visit', 0, 2 * visits, true)
    const openMs = await visitor.do('visit', 2 * visits, visits, false)
    const writeMs = await visitor.do('visit', 3 * visits, visits, true)
    await visitor.end()
    return { ...measured, [parts.open]: openMs, [parts.write]: writeMs }
  })
}
