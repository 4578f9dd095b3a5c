/**
 * The option `newestFirst`: what a host that catches up holds after each frame.
 */
import test from 'tape'
import { slow } from '../../../support/slow.js'
import { namesAfterAsk, namesThatOvertake } from '../../../sim/frame-stories.js'
import { Chat, eventsAfterJoin, framesOfSync, messagesBeforeFlag, repeatsAfterCuts, sorts } from '../../../sim/newest-stories.js'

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

for (const sort of sorts) {
  test(`gets a new write before the rest of its first sync, in a ${sort} store`, slow, async (t) => {
    const count = messagesBeforeFlag(await Chat.open(sort, 1), true)
    t.ok(count < 300, `after ${count} of 600 messages`)
  })
}

test('gets a new write after all earlier ones of its writer without the option', (t) => {
  t.equal(messagesBeforeFlag(new Chat('plain', 1), false), 600)
  t.end()
})

test('gets its own changes only in their order, by which it notices an old journal', (t) => {
  t.deepEqual(namesThatOvertake(), ['of another'])
  t.end()
})

test('gets the newest changes of an author first, and each once, when it asks for that author later', (t) => {
  const names = namesAfterAsk()
  t.ok(names.indexOf('n50') < 25, names.join())
  t.deepEqual([names.length, new Set(names).size], [50, 50])
  t.end()
})

test('gives the first sync every second frame when new writes fill the line', (t) => {
  const [quiet, busy] = [framesOfSync(0), framesOfSync(10)]
  t.ok(quiet < 30 && busy <= 2 * quiet, `${busy} frames instead of ${quiet}`)
  t.end()
})

test('confirms nothing when only a new write has arrived, and sends the rest after a reconnect', async (t) => {
  const chat = new Chat('plain', 0)
  const { pub, clock } = chat
  for (let i = 0; i < 600; i += 1) pub.register(`note/${i}`).write('x'.repeat(100))
  const reader = chat.host('reader', { newestFirst: true, limits: { haveMs: 1 } })
  let outcomes: Promise<PromiseSettledResult<unknown>[]> = Promise.resolve([])
  chat.join(reader, 8, (_, frames) => {
    if (frames !== 2) return
    pub.register('done').write(true)
    outcomes = Promise.allSettled([pub.settled({ timeoutMs: 100 }), reader.ready({ timeoutMs: 100 })])
  })
  clock.run(1_000)
  t.deepEqual([reader.register('done').value, reader.coherent], [true, false])
  t.deepEqual((await outcomes).map(({ status }) => status), ['rejected', 'rejected'])
  chat.join(reader)
  t.deepEqual([reader.names().length, reader.coherent], [601, true])
})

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
    const all = Array.from({ length: 310 }, (_, i) => i)
    t.deepEqual(heard, all)
    t.deepEqual(kept, all.slice(-20))
  })
}
