/**
 * Scripted histories of full passes during which the writes go on.
 */
import { distinct } from '../../addons/entries/kinds.js'
import { Network, type SimHost } from '../../addons/entries/sim.js'
import { namesIn, relay } from './copy-stories.js'
import type { Host } from './host.js'
import type { Link, Message } from './link.js'
import { made, World } from './world.js'

const isPassClaim = ({ y }: Message): boolean => y === 'these'

/** Runs `write` and passes one small frame in each of 300 steps. Acknowledgements never return. */
function overload(write: (host: Host, step: number) => void): { link: Link; passes: number } {
  const world = new World({ hosts: { audit: false } })
  const [a, b] = [world.host('a', { limits: { batchBytes: 150 } }), world.host('b')]
  const link = world.link(a, b)
  world.run(100)
  link.free = false
  for (let step = 0; step < 300; step += 1) {
    write(a, step)
    link.pass(link.left)
    world.run(20)
  }
  while (link.pass(link.left));
  return { link, passes: link.messages(a).filter(isPassClaim).length }
}

/** Returns how many changes arrive twice while 400 cells are overwritten; `Infinity` if no pass has ended. */
export function duplicatesOfPasses(): number {
  const { link, passes } = overload((host, step) => {
    for (let i = 0; i < 4; i += 1) host.increment(`cell ${(4 * step + i) % 400}`)
  })
  return passes > 0 ? link.right.counts.duplicates : Infinity
}

/** Returns how many passes end while new rows overload the link. */
export function passesUnderInserts(): number {
  return overload((host, step) => {
    host.increment('status')
    for (let i = 0; i < 6; i += 1) host.increment(`row ${step} ${i}`)
  }).passes
}

/** Overwrites overload a link, so that a pass takes ten seconds. Returns how late new values are on average. */
export function lateMsBesideOverwrites(): number {
  const network = new Network({ links: { bytesPerMs: 32, windowBytes: 16_000 } })
  const [writer, reader] = [network.add('a').store, network.add('b').store]
  network.link('a', 'b')
  let lateMs = 0
  for (let step = 0; step < 600; step += 1) {
    for (let i = 0; i < 10; i += 1) writer.register(`cell ${(10 * step + i) % 300}`).write('x'.repeat(1_000))
    writer.counter(`message ${step}`).increment()
    network.run(100)
    if (step >= 300) lateMs += 100 * (step - reader.names('message').length) / 300
  }
  return lateMs
}

/** A relay that has just begun a pass over twenty cells of an unknown kind. `write` lets another author write one. */
function inPass() {
  const { world, reader, feed } = relay()
  const seqs = new Map<string, number>()
  const write = (author: number, name: string, body: unknown = 'x'.repeat(100), kind = 'box', part?: string): void => {
    const id = `writer${author}~1`
    seqs.set(id, (seqs.get(id) ?? 0) + 1)
    feed({ ...made([10 + author, id], [seqs.get(id) as number], [name], [body], kind), ...part && { p: [part] } })
  }
  const pull = (): Message[] => [reader.session.pull(world.now) ?? []].flat() as Message[]
  for (let i = 0; i < 20; i += 1) write(1, `cell ${i}`)
  return {
    write,
    pull,
    stamp: () => world.run(1).now * 1_024,
    begin() {
      for (const ms of [150, 0]) {
        for (let i = 0; i < 3; i += 1) pull()
        world.run(ms)
      }
    }
  }
}

/**
 * Two authors replace a box of one name before each frame, and a frame has room for one of them. Any box may
 * be a removal. Returns whether the pass ends.
 */
export function claimsUnderEndlessRemovals(): boolean {
  const { write, pull, begin } = inPass()
  const clear = (): void => [1, 2].forEach((author) => write(author, 'n'.repeat(100)))
  clear()
  begin()
  return Array.from({ length: 200 }).some(() => {
    clear()
    return pull().some(isPassClaim)
  })
}

/** A set is cleared and refilled faster than the link carries it. Returns whether a pass ends. */
export function claimsUnderEndlessRefills(): boolean {
  const world = new World({ hosts: { audit: false } })
  const [a, b] = [world.host('a', { limits: { batchBytes: 150 } }), world.host('b')]
  const link = world.link(a, b)
  world.run(100)
  link.free = false
  for (let step = 0; step < 120; step += 1) {
    if (step % 20 === 0) a.clear('set')
    for (let i = 0; i < (step % 20 === 0 ? 300 : 0); i += 1) a.add('set', `${i}`)
    link.pass(link.left)
    world.run(20)
  }
  return link.messages(a).some(isPassClaim)
}

/**
 * During a pass, an unsent counter is deleted and written again. In a group, the relay sees only boxes.
 * Returns whether the marker precedes the claim.
 */
export function sendsMarkerBeforeClaim(isGroup: boolean): boolean {
  const { write, pull, begin } = inPass()
  const count = (total: number): void => write(1, 'visits', [total, 0], isGroup ? 'box' : 'counter')
  count(10)
  begin()
  for (let i = 0; i < 10; i += 1) write(2, `later ${i}`, [1, 0], 'counter')
  if (isGroup) write(1, 'marker')
  else write(1, 'visits', [10, 0], '-counter', 'writer1~1')
  count(11)
  const messages = Array.from({ length: 100 }, pull).flat()
  const marker = messages.findIndex((message) => message['k'] === '-counter' || namesIn([message]).includes('marker'))
  return marker >= 0 && marker < messages.findIndex(({ y }) => y !== undefined)
}

/**
 * During a pass, a relay replaces so many unsent adds of another host by its own. Returns how many of
 * those elements the reader lacks at the first claim.
 */
export function lostAfterLargeRemoval(count: number): number {
  const world = new World({ hosts: { audit: false } })
  const [a, b, c] = [world.host('a'), world.host('b'), world.host('c')]
  const link = world.link(a, b, { records: false })
  world.link(a, c, { records: false })
  world.run(100)
  link.free = false
  const elements = Array.from({ length: count }, (_, i) => String(i))
  for (let i = 0; i < 10_000; i += 1) c.increment(`row ${i}`)
  for (const element of elements) c.add('set', element)
  c.increment('last')
  for (const ms of [100, 1_000]) {
    world.run(ms)
    for (let i = 0; i < 2; i += 1) link.pass(link.left)
  }
  for (const element of elements) {
    a.delete('set', element)
    a.add('set', element)
  }
  for (let i = 0; i < 10_000; i += 1) a.increment(`later ${i}`)
  const claim = c.have(c.id)
  for (let step = 0; step < 2_000 && b.have(c.id) < claim; step += 1) {
    world.run(1)
    link.pass(link.left)
  }
  return b.have(c.id) < claim ? Infinity : count - b.elements('set').length
}

/** The sketches of six hosts keep superseding each other for 300 steps. Returns how far another value lags on a narrow link. */
export function stepsBehindBesideSketches(): number {
  const network = new Network({ hosts: { audit: false, kinds: [distinct], limits: { batchBytes: 2_000 } } })
  const [hub, reader] = [network.add('hub'), network.add('reader')]
  const writers = Array.from({ length: 6 }, (_, i) => network.add(`writer${i}`))
  for (const { name } of writers) network.link(name, 'hub')
  let count = 0
  const add = ({ store }: SimHost): unknown => store.use(distinct, 'seen').add(`${count += 1}`)
  for (let i = 0; i < 3_000; i += 1) add(hub)
  network.link('hub', 'reader', { bytesPerMs: 8, windowBytes: 2_000 })
  for (let step = 0; step < 300; step += 1) {
    for (const writer of writers) if (network.chance.odds(0.5)) { for (let i = 0; i < 3; i += 1) add(writer) }
    hub.store.register('step').write(step)
    network.run(50)
  }
  return 299 - Number(reader.store.register('step').value)
}
