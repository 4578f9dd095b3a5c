/**
 * Stories in which a pub alters what it sends.
 */
import type { Store } from '../../../../index.js'
import { hour, minute, second } from '../../rooms/world.js'
import type { Circle } from '../world/circle.js'
import { forBoxes, recording, type Box, type Tap } from '../world/taps.js'
import type { Stories, Story } from './story.js'

/** Ann counts 5. Bob meets the lying pub, and an hour later the honest one. */
function afterLie(down: (circle: Circle) => Tap): Story {
  return {
    right: [5, ['n']],
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      await ann.add(5, circle.room)
      await circle.visit(ann, pub)
      await circle.visit(bob, pub, { down: () => down(circle) })
      await circle.world.run(hour)
      await bob.add(0, circle.room)
      const wire = circle.connect(bob, pub)
      // Anchors would repair some damage, but only after a second.
      await circle.world.run(second / 2)
      wire.cut()
      return circle.use(bob, (store) => [store.counter('n').value, store.names().map(({ name }) => name)])
    }
  }
}

function adding(forged: (box: Box) => Box): Story {
  return afterLie(() => forBoxes((box) => [box, forged(box)]))
}

/** Returns what Bob's store says while the pub lies. */
async function during(circle: Circle, down: () => Tap, read: (store: Store) => unknown): Promise<unknown> {
  const [ann, bob, pub] = await circle.three()
  await ann.add(5, circle.room)
  await circle.visit(ann, pub)
  const store = await bob.open(circle.room)
  store.expect('pub')
  circle.connect(bob, pub, { down })
  await circle.world.run(second / 2)
  return read(store)
}

export const forgeryStories = {
  'counts a box once when a pub repeats it under another author': adding((box) => ({ ...box, id: 'mallory~1' })),

  'stores no change that a pub sends in clear': adding((box) => ({ ...box, id: 'mallory~1', k: 'counter', n: 'n', c: [9, 0] })),

  'keeps a value when a pub gives its box an expiry': afterLie(({ world: { clock } }) => {
    return forBoxes((box) => [box.seq === 1 ? { ...box, e: Math.ceil(clock.date()) + 2 * minute } : box])
  }),

  'keeps a value when a pub says that its name is known to expire': afterLie(({ world: { clock } }) => {
    return forBoxes((box) => [box.seq === 1 ? { ...box, e: [null, Math.ceil(clock.date()) + 2 * minute] } : box])
  }),

  "counts a box once when a pub gives its author's number to a second author": afterLie(() => {
    const tap = forBoxes((box) => [box])
    return (message) => {
      return tap(message).flatMap((one) => {
        return 'c' in one ? [{ w: { '77~mallory~1': 0 } }, { ...one, s: [77, (one['s'] as unknown[])[1]] }] : [one]
      })
    }
  }),

  'keeps the newer value when a pub repeats an older box under a higher seq': {
    right: 'new',
    async play(circle) {
      const [ann, bob, pub] = await circle.three()
      const seen: Box[] = []
      for (const value of ['old', 'new']) {
        await circle.use(ann, (store) => store.register('door').write(value))
        await circle.visit(ann, pub, { up: recording(seen) })
      }
      await circle.visit(bob, pub, { down: () => forBoxes((box) => [box, { ...seen[0] as Box, seq: 99 }]) })
      return circle.stored(bob, (store) => store.register('door').value)
    }
  },

  'stays connected, and is in doubt, when a box is damaged': {
    right: ['refused'],
    play: (circle) =>
      during(circle, () => forBoxes((box) => [box.seq === 1 ? { ...box, c: 'AAAA' } : box]), (store) => {
        return store.doubts().map(({ why }) => why)
      })
  },

  'is not coherent when its pub says that it leaves': {
    right: false,
    play: (circle) =>
      during(
        circle,
        () => (message) => [message['y'] === true ? { b: 'close', leave: true } : message],
        (store) => store.coherent
      )
  },

  'answers no request for a name, which would confirm a guess': {
    right: 0,
    async play(circle) {
      const [ann, , pub] = await circle.three()
      await ann.add(5, circle.room)
      await circle.visit(ann, pub)
      await ann.open(circle.room)
      const guess: Tap = (message) => ('t' in message ? [message, { w: {}, n: [['counter', 'n']] }] : [message])
      const seen: Box[] = []
      await circle.visit(ann, pub, { down: () => guess, up: recording(seen) })
      return seen.length
    }
  }
} satisfies Stories
