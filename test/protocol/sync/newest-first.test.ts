/**
 * The option `newestFirst`: what a host that catches up holds after each frame.
 */
import test from 'tape'
import { slow } from '../../support/slow.js'
import { Chat, eventsAfterJoin, repeatsAfterCuts, sorts } from '../../sim/newest-stories.js'

/** One full frame of these messages has just over 60 kB. */
function hasNewestEarly(steps: ReturnType<Chat['join']>): boolean {
  return steps.some(({ hasNewest, bytes }) => hasNewest && bytes <= 60_000)
}

for (const sort of sorts) {
  test(`has the newest 30 messages within the first 60 kB, and each message once, in a ${sort} store`, slow, async (t) => {
    const chat = await Chat.open(sort, 3)
    chat.talk(1_800)
    const reader = chat.host('reader', { newestFirst: true })
    const steps = chat.join(reader)
    t.ok(hasNewestEarly(steps))
    t.ok(steps.length > 2 && steps.every(({ isCoherent, count }) => !isCoherent || count === 1_800), 'a part is not coherent')
    t.deepEqual([steps.at(-1)?.count, reader.coherent, reader.statistics().duplicates], [1_800, true, 0])
  })
}

test('gets the oldest changes first without the option', async (t) => {
  const chat = await Chat.open('plain', 1)
  const elements = Array.from({ length: 5_000 }, (_, i) => `element ${i}`)
  for (const element of elements) chat.pub.set('list').add(element)
  const reader = chat.host('reader')
  chat.join(reader)
  t.deepEqual(reader.set('list').values(), elements)
})

test('has the newest 30 messages within the first 60 kB when 50 authors have written', slow, async (t) => {
  const chat = await Chat.open('plain', 50)
  chat.talk(3_000)
  t.ok(hasNewestEarly(chat.join(chat.host('reader', { newestFirst: true }))))
})

test('has the newest 30 messages within the first 60 kB when the relay got them author by author', async (t) => {
  const chat = await Chat.open('plain', 3)
  chat.talk(3_000, { turnMessages: Infinity })
  t.ok(hasNewestEarly(chat.join(chat.host('reader', { newestFirst: true }))))
})

test('gets every change once when its sessions are cut', slow, (t) => {
  for (const overwriteEvery of [1, 20]) {
    for (const framesMax of [1, 3]) t.equal(repeatsAfterCuts(overwriteEvery, framesMax), 0)
  }
  t.end()
})

for (const sort of ['plain', 'private'] as const) {
  test(`keeps the latest events in order when more arrive than fit, in a ${sort} store`, slow, async (t) => {
    const { heard, kept } = eventsAfterJoin(await Chat.open(sort, 0))
    const all = Array.from({ length: 300 }, (_, i) => i)
    t.deepEqual(heard, all)
    t.deepEqual(kept, all.slice(-20))
  })
}
