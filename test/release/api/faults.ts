/**
 * Injects the faults other than broken links: exports that are imported elsewhere, truncated
 * journals, full disks, wrong clocks, and a lying peer.
 */
import { spans, type Host } from './host.js'
import { type World } from './world.js'

const fullMs = 3_000
/** What a host that holds nothing says in its hello: spec/protocol.md. */
const digestOfNothing = '47DEQpj8HBSa+/TImW+5JC'

/** Takes an export of one host into another; not while its journal cannot be written: docs/guide/storage.md says what that may cost. */
export async function copy(world: World, host: Host, other: Host): Promise<void> {
  if (other.state !== 'up' || host.disk?.isSound === false) return
  const lines: string[] = []
  const [ids, { starts }] = [world.model.heldBy(host.name), other]
  const sink = (read: (abort: null, next: (end: unknown, line?: string | Uint8Array) => void) => void): void => {
    const next = (): void => read(null, (end, line) => {
      if (end !== null && end !== false) return
      lines.push(Buffer.from(line as Uint8Array).toString())
      next()
    })
    next()
  }
  let left = 20
  host.store.exportTo(sink as never).then(() => other.store.importFrom([lines.join('')])).then(({ refused }) => {
    left = 0
    if (other.starts === starts && other.state === 'up' && Object.keys(refused).length === 0)
      world.model.confirm(other.name, ids, other.at, false)
  }).catch(() => {
    left = 0
  })
  for (; left > 0; left -= 1) await world.pass(5)
}

/** The last batch of a journal is there in part: as after a snapshot of the disk, or on a disk that lied. The peers that have it give it back if they are met first. */
export async function tear(world: World, host: Host, isBack: boolean): Promise<void> {
  const { disk } = host
  if (disk === null) return
  world.strange = true
  const write = (by: number): void => {
    for (const name of ['a', 'b', 'c', 'd']) host.write({ do: 'count', name, by }, 0)
  }
  write(1)
  world.store(host)
  await world.pass(500)
  if (host.state !== 'up') return
  const { at } = host
  write(10)
  world.settle(host)
  await world.pass(500)
  if (host.state !== 'up') return
  const peers = world.healthy(host)
  world.crash(host, 'crash')
  disk.tear()
  world.model.lose(host.name, at)
  host.start()
  if (isBack) {
    for (const peer of peers) world.link(host, peer)
  } else world.lossy = true
  await world.pass(500)
}

/** A disk has no room for a while. */
export function fill(world: World, { disk }: Host): void {
  if (disk === null) return
  disk.full = true
  disk.isSound = false
  world.clock.after(fullMs, () => {
    disk.full = false
  })
  world.clock.after(fullMs + 2_000, () => {
    disk.isSound = !disk.full
  })
}

/** Somebody comes who tells two hosts two things as one change, and goes. */
export function lie(world: World, host: Host, other: Host, place: number): void {
  const life = `0loyw3v2${String(place).padStart(10, '0')}`
  const about = { s: [1, `foe~${life}`], k: 'counter', q: [1], n: ['junk'] }
  for (const [i, victim] of [host, other].entries()) {
    if (victim.core === null || victim.state !== 'up') continue
    const { source, sink } = victim.core.createStream({ expected: false })
    const frames: object[] = [{ v: 1, h: 'foe', i: life, x: digestOfNothing }, { a: {} }, { ...about, c: [i + 1] }]
    sink((abort, next) => {
      const frame = abort === null || abort === false ? frames.shift() : undefined
      if (frame !== undefined) next(null, frame)
      else world.clock.after(200, () => next(true))
    })
    const read = (): void =>
      source(null, (end) => {
        if (end === null || end === false) read()
      })
    read()
  }
}

/** A clock is wrong for a second, from the start of its host on if that has a journal. */
export async function jump(world: World, host: Host, aheadMs: number): Promise<void> {
  world.strange = true
  world.store(host)
  world.settle(host)
  await world.pass(300)
  if (host.state !== 'up') return
  // What has ended by a clock that is further ahead than clocks may be is dropped: it is there if somebody else surely holds it. `settled` counts it as held by
  // everybody from then on, so nobody is taken to have confirmed it later.
  const drop = (): void => {
    if (aheadMs <= 60_000) return
    world.model.release(host.name, (name) => name in spans)
    host.mine = host.mine.filter((id) => !((world.model.writes[id - 1]?.name ?? '') in spans))
  }
  drop()
  if (host.disk !== null) {
    world.crash(host, 'crash')
    host.aheadMs = aheadMs
    host.start()
  }
  host.aheadMs = aheadMs
  await world.pass(1_000)
  host.aheadMs = 0
  drop()
  if (host.state === 'up') host.write({ do: 'count', name: 'hourly', by: 1 }, 0)
}
