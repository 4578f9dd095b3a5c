/**
 * Boxes are larger than their changes. Frames and rooms stay within their limits all the same.
 */
import { PassThrough } from 'node:stream'
import test from 'tape'
import { limits } from '../../../lib/base/limits.js'
import { pubOptions } from '../../../addons/entries/private.js'
import { boxBytesMax } from '../../../addons/private/frame-sizes.js'
import { doneIn } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { FakePeer, storeAt } from '../../support/stores.js'
import { Club, type Visit } from './groups.js'

function largest(...visits: Visit[]): number {
  return Math.max(...visits.flatMap(({ sent, received }) => [...sent, ...received].map((text) => Buffer.byteLength(text))))
}

test('keeps frames of the shortest changes, and of escaped names, within a small frameBytesMax', slow, async (t) => {
  const club = await Club.open()
  const frameBytesMax = 100_000
  const [ann, pub] = [club.member('ann', { limits: { frameBytesMax, removedBytesMax: 16_384 } }), club.pub()]
  for (let i = 0; i < 3_000; i += 1) ann.counter(String.fromCharCode(256 + i)).increment(1, { expire: club.clock.date() + 1e9 })
  for (let i = 0; i < 200; i += 1) ann.set(`${i}`.padEnd(250, '\u0001')).add('\u0001'.repeat(250))
  const { sent } = club.visit(ann, pub)
  t.equal(pub.statistics().cells, 3_201, 'with the anchor')
  t.ok(sent.every((text) => text.length <= frameBytesMax))
  t.throws(() => club.member('bob', { limits: { frameBytesMax } }), /ERR_OPTION.*frameBytesMax of \d+/)
})

test("passes a set's largest removal and the largest value, under names that JSON escapes", slow, async (t) => {
  const club = await Club.open()
  const name = '\u0001'.repeat(limits.nameBytesMax)
  // A plain store gets two clears of the largest size, and the member imports them.
  const plain = storeAt(club.clock, 'plain')
  const lives = Array.from({ length: Math.floor((limits.removedBytesMax - 8) / 100) }, (_, i) => {
    return [`${'é'.repeat(32)}~${String(i).padStart(30, '0')}`, 1] as const
  })
  const clears = {
    s: [1, 'eve~1'],
    k: 'set',
    q: [1, 1],
    n: [name, 'list'],
    c: [0, 1].map(() => [0, Object.fromEntries(lives), {}])
  }
  new FakePeer(plain.createStream()).hello().say(clears)
  club.clock.run(100)
  const [ann, bob, pub] = [club.member('ann'), club.member('bob'), club.pub()]
  const file = new PassThrough()
  const copying = Promise.all([plain.exportTo(file), ann.importFrom(file)])
  while (!await doneIn(club.clock, 10, copying)) await new Promise(setImmediate)
  ann.register(name).write('x'.repeat(limits.bodyBytesMax - 2))
  const visits = [club.visit(ann, pub), club.visit(bob, pub)]
  t.deepEqual([bob.statistics().cells, bob.register(name).value], [4, ann.register(name).value])
  t.ok(largest(...visits) > 350_000 && largest(...visits) <= limits.frameBytesMax, `${largest(...visits)} bytes`)
  t.ok(boxBytesMax(limits) <= (pubOptions(club.group.ticket).limits.bodyBytesMax ?? 0))
})

test('refuses boxes and clear changes beyond the bound of a room, and tells the writer', async (t) => {
  const club = await Club.open()
  const bounded = pubOptions(club.group.ticket, { bytesMax: 100_000 })
  const holder = storeAt(club.clock, 'holder', { net: club.group.room, key: club.group.ticket })
  for (const writer of [club.member('ann'), holder]) {
    const pub = club.pub(bounded)
    for (const store of [pub, writer]) store.on('filling', () => {})
    for (let i = 0; i < 300; i += 1) writer.register(`chat/${i}`).write('hello')
    club.connect(writer, pub)
    club.clock.run(500)
    t.ok(pub.statistics().bytes > 99_000 && pub.statistics().bytes <= 100_000)
    t.deepEqual([writer.peers()[0]?.obstacle, writer.names('chat/').length], ['refused', 300])
  }
  t.throws(() => pubOptions(club.group.ticket, { bytesMax: 0 }), /ERR_OPTION/)
})

test('lets one member fill a whole room of the default size', slow, async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub()]
  for (const store of [pub, ann]) store.on('filling', () => {})
  for (let i = 0; i < 1_800; i += 1) ann.register(`page/${i}`).write('x'.repeat(15_000))
  club.connect(ann, pub)
  club.clock.run(5_000)
  t.deepEqual([Math.round(pub.statistics().bytes / 2 ** 20), ann.peers()[0]?.obstacle], [32, 'refused'])
})

test('raises the share of an author for a room that is too large to fill in a test', async (t) => {
  const club = await Club.open()
  const bytesMax = 2 * limits.authorBytesMax
  const { authorBytesMax, unknownBytesMax } = pubOptions(club.group.ticket, { bytesMax }).limits
  t.deepEqual([authorBytesMax, unknownBytesMax], [bytesMax, bytesMax])
})
