/**
 * Counts what sessions cost: bytes of JSON, and changes.
 */
import type { Host } from './host.js'
import { World } from './world.js'

const fast = { latencyMs: 1, bytesPerMs: 100_000 }

/** Two hosts that know `lives` authors, in step: what does it take to connect again? */
export function reconnect(lives: number): { changes: number; bytesEachWay: [number, number] } {
  const world = new World()
  const [left, right] = [world.host('left'), world.host('right')]
  for (let i = 0; i < lives - 2; i += 1) {
    left.restart()
    left.increment(`name-of-16-bytes${i % 10}`.slice(-16), 1)
    const link = world.link(left, right, fast)
    world.run(300)
    link.cut([0, 0])
  }
  for (const host of [left, right]) host.increment('name-of-16-bytes', 1)
  const before = world.link(left, right, fast)
  world.run(1_000)
  before.cut([0, 0])
  world.run(10)
  const again = world.link(left, right, fast)
  world.run(1_000)
  return { changes: again.changes(), bytesEachWay: [again.bytes(left), again.bytes(right)] }
}

/** Bytes that one frame of `writes` changes takes, in a session that has introduced its author. */
export function frame(writes: number): { bytes: number; bytesEach: number } {
  const world = new World()
  const [left, right] = [world.host('left'), world.host('right')]
  left.increment('first', 1)
  const link = world.link(left, right, fast)
  world.run(1_000)
  const before = link.sent.length
  for (let i = 0; i < writes; i += 1) left.increment(`name-${String(i).padStart(11, '0')}`, 1)
  world.run(2_000)
  // Two more than the JSON: the codec ends each frame so.
  const bytes = link.sent.slice(before).reduce(
    (sum, { from, frame, length }) => sum + (from === 'left' && Array.isArray(frame) ? length + 2 : 0),
    0
  )
  return { bytes, bytesEach: bytes / writes }
}

/** Eight hosts in a ring, each linked to the third on too: how often is one write sent, of all hosts writing in turn, apart or at once? */
export function flood(together: boolean): { perWrite: number; most: number } {
  // Without audits, whose words would make one link slower than another for a moment.
  const world = new World({ hosts: { audit: false } })
  const hosts = Array.from({ length: 8 }, (_, i) => world.host(`h${i}`))
  const links = hosts.flatMap((host, i) =>
    [1, 3].map((step) => world.link(host, hosts[(i + step) % 8] as Host, { latencyMs: 5, bytesPerMs: 1_000 }))
  )
  // Until both ends know how long a round trip takes: hosts hold nothing back before that.
  world.run(12_000)
  const writes = 160
  for (let i = 0; i < writes; i += 1) {
    ;(hosts[i % 8] as Host).increment(`name${i}`, 1)
    if (!together) world.run(200)
  }
  world.run(2_000)
  const sent = links.reduce((sum, link) => sum + link.changes(), 0)
  return { perWrite: sent / writes, most: 2 * links.length - (hosts.length - 1) }
}
