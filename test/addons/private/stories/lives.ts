/**
 * Stories in which a pub tries to make a member's writes count twice, after a restart or a backup.
 */
import pull from 'pull-stream'
import type { Store } from '../../../../index.js'
import { second, type Host } from '../../rooms/world.js'
import type { Circle, Lies } from '../world/circle.js'
import { forBoxes, recording, type Box, type Tap } from '../world/taps.js'
import type { Stories } from './story.js'

const countIn = (store: Store): number => store.counter('n').value

/** Ann has written 1, which the pub has, and after a restart 10, which no peer has confirmed. */
async function unconfirmed(circle: Circle, seen: Box[] = []): Promise<[Host, Host]> {
  const [ann, , pub] = await circle.three()
  await ann.add(1, circle.room)
  await circle.visit(ann, pub, { up: recording(seen) })
  await circle.restart(ann)
  await ann.add(10, circle.room)
  await circle.world.run(second)
  return [ann, pub]
}

/** Ann writes 100 more, and then comes back from a backup that has only 11. */
async function fromBackup(circle: Circle, restored: boolean, lies: Lies): Promise<unknown> {
  const [ann, pub] = await unconfirmed(circle)
  const backup = ann.disk.backup()
  await circle.visit(ann, pub)
  await ann.add(100, circle.room)
  await circle.visit(ann, pub)
  ann.kill()
  ann.disk.putBack(backup)
  await ann.start({ restored })
  await ann.add(1_000, circle.room)
  await circle.visit(ann, pub, lies)
  return circle.stored(ann, countIn)
}

const falseTimeline: Lies = { down: () => forBoxes((box) => [{ ...box, i: [['x', 1]] }]) }

async function exportOf(circle: Circle, host: Host): Promise<string[]> {
  const lines: string[] = []
  const store = await host.open(circle.room)
  await circle.world.wait(store.exportTo(pull.drain((line: string) => void lines.push(line))).then(() => store.close()))
  return lines
}

async function importAt(circle: Circle, host: Host, lines: string[]): Promise<void> {
  const store = await host.open(circle.room)
  await circle.world.wait(store.importFrom(lines).then(() => store.close()))
}

export const lifeStories = {
  'counts once when a pub asks for unconfirmed writes, and sends them back': {
    right: 11,
    async play(circle) {
      const seen: Box[] = []
      const [ann, pub] = await unconfirmed(circle, seen)
      const { id } = seen[0] as Box
      // The pub says that it holds more of Ann than she does, so that she cannot confirm her journal.
      const boast: Tap = (message) => ('a' in message ? [{ ...message, a: { ...message['a'] as object, [id]: 99 } }] : [message])
      const ask: Tap = (message) => ('a' in message ? [...boast(message), { w: { [id]: 0 } }] : [message])
      const keep = (): Tap => forBoxes((box) => [box].filter((one) => seen.push(one) === 0))
      await circle.visit(ann, pub, { up: keep, down: () => ask })
      const echoes = seen.map(({ seq, k, n, c }) => ({ s: [77, id], k, q: [seq], n: [n], c: [c], i: [['x', 1]] }))
      await circle.visit(ann, pub, { down: () => (message) => ('a' in message ? [...boast(message), ...echoes] : [message]) })
      return circle.stored(ann, countIn)
    }
  },

  'counts once when a pub shows a restored member a false timeline': {
    right: 1_111,
    play: (circle) => fromBackup(circle, true, falseTimeline)
  },

  'counts once when a member imports unconfirmed writes that a pub has sent with a false timeline': {
    right: 11,
    async play(circle) {
      const [[ann, pub], bob] = [await unconfirmed(circle), await circle.member('bob')]
      const lines = await exportOf(circle, ann)
      await circle.visit(ann, pub)
      await circle.visit(bob, pub, falseTimeline)
      await importAt(circle, bob, lines)
      return circle.stored(bob, countIn)
    }
  },

  'counts once when a pub sends a member its exported writes with a false timeline': {
    right: 11,
    async play(circle) {
      const [[ann, pub], bob] = [await unconfirmed(circle), await circle.member('bob')]
      await importAt(circle, bob, await exportOf(circle, ann))
      await circle.visit(bob, pub)
      await circle.visit(ann, pub, falseTimeline)
      return circle.stored(ann, countIn)
    }
  },

  'counts once when an honest pub reveals a backup that was started without restored': {
    right: 1_111,
    play: (circle) => fromBackup(circle, false, {})
  }
} satisfies Stories
