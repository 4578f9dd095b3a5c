/**
 * Members of a group, and an honest pub.
 */
import pull from 'pull-stream'
import test from 'tape'
import { pubOptions } from '../../../addons/entries/private.js'
import { link } from '../../../index.js'
import { doneIn } from '../../support/clock.js'
import { heapAfterGc } from '../../support/gc.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'
import { Club, type Tap, type Wired } from './groups.js'

test('replicates all kinds through a pub that holds only boxes', async (t) => {
  const club = await Club.open()
  const [ann, bob, pub] = [club.member('ann'), club.member('bob'), club.pub()]
  ann.counter('soup').increment(2)
  ann.register('título').write({ text: 'mañana 🌅' })
  for (const item of ['tea', 'milk']) ann.set('list').add(item)
  club.visit(ann, pub)
  club.visit(bob, pub)
  bob.counter('soup').increment()
  bob.set('list').delete('tea')
  club.visit(bob, pub)
  club.visit(ann, pub)
  for (const member of [ann, bob]) {
    t.deepEqual(
      [member.counter('soup').value, member.register('título').value, member.set('list').values()],
      [3, {
        text: 'mañana 🌅'
      }, ['milk']]
    )
  }
  t.deepEqual([pub.counter('soup').value, pub.register('título').value, pub.set('list').values()], [0, undefined, []])
})

test('replicates between two members without a pub', async (t) => {
  const club = await Club.open()
  const [ann, bob] = [club.member('ann'), club.member('bob')]
  link(ann, bob)
  ann.counter('n').increment()
  club.clock.run(500)
  t.deepEqual([bob.counter('n').value, ann.coherent, bob.coherent], [1, true, true])
})

test('remembers no overwritten values when members connect without a pub', slow, async (t) => {
  const club = await Club.open()
  const [ann, bob] = [club.member('ann'), club.member('bob')]
  for (let i = 0; i < 10; i += 1) link(ann, bob)
  const heapAfter = (rounds: number): number => {
    for (let round = 0; round < rounds; round += 1) {
      for (let i = 0; i < 100; i += 1) (round % 2 === 0 ? ann : bob).register(`r${i}`).write(round)
      club.clock.run(300)
    }
    return heapAfterGc()
  }
  const before = heapAfter(10)
  const grownBytes = heapAfter(40) - before
  t.ok(grownBytes < 2e6, `the heap has grown by ${grownBytes} bytes`)
  t.equal(ann.register('r0').value, 39)
})

test('ends with a coded error, and loses nothing, when the secret or the ticket is wrong', async (t) => {
  const [club, other] = [await Club.open(), await Club.open('other')]
  const ann = club.member('ann')
  ann.counter('n').increment(5)
  const keyless = storeAt(club.clock, 'pub', { net: club.group.room })
  const wrong = [club.pub({ net: other.group.room }), club.pub({ key: other.group.ticket }), keyless]
  ann.on('error', () => {})
  for (const pub of wrong) pub.on('error', () => {})
  t.deepEqual(wrong.map((pub) => club.visit(ann, pub).errors[0]?.code), ['ERR_NET', 'ERR_KEY', 'ERR_KEY'])
  t.deepEqual(wrong.map((pub) => pub.statistics().cells), [0, 0, 0])
  const [bob, pub] = [club.member('bob'), club.pub()]
  for (const member of [ann, bob]) club.visit(member, pub)
  t.equal(bob.counter('n').value, 5)
})

const forgeries: Record<string, Tap> = {
  'is altered': (message) => ({ ...message, c: message.c?.map((box) => `AAAA${(box as string).slice(4)}`) }),
  'is no text': (message) => ({ ...message, c: message.c?.map(() => 7) }),
  'has another seq': (message) => ({ ...message, q: message.q?.map((step) => step + 1) }),
  'has another expiry': (message) => ({ ...message, e: message.c?.map(() => 0) }),
  'has another author': (message) => ({ ...message, s: [99, 'eve~1'] }),
  'is replaced by a clear change': (message) => ({
    ...message,
    k: 'counter',
    n: message.c?.map(() => 'n'),
    c: message.c?.map(() => 9)
  })
}

for (const [how, forge] of Object.entries(forgeries)) {
  test(`refuses a box that ${how}, and gets the real one in the next session`, async (t) => {
    const club = await Club.open()
    const [ann, bob, pub] = [club.member('ann'), club.member('bob'), club.pub()]
    ann.counter('n').increment(5)
    club.visit(ann, pub)
    const refused: unknown[] = []
    bob.on('refused', ({ code, count, by }) => refused.push([code, count, by]))
    const visit = club.connect(bob, pub, { down: (message) => (message.c === undefined ? message : forge(message)) })
    club.clock.run(500)
    // The second box is the anchor.
    t.deepEqual([refused, bob.doubts().map(({ why }) => why), bob.statistics().cells], [[['signature', 2, 'us']], ['refused'], 0])
    visit.cut()
    club.visit(bob, pub)
    t.equal(bob.counter('n').value, 5)
  })
}

test('ends only the session, with a coded error, when a frame is malformed', async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann', { limits: { authorsMax: 2 } }), club.pub()]
  const change = { k: 'box', q: [1], n: ['x'], c: ['x'] }
  const cases: [Wired, string][] = [
    [{ ...change, s: 7 }, 'ERR_FRAME'],
    [{ ...change, s: [7, 'x'.repeat(200)] }, 'ERR_FRAME'],
    [{ ...change, s: [7, 'eve~1'], e: [[]] }, 'ERR_FRAME'],
    [{ w: { [`${'7'.repeat(200)}~eve~1`]: 0 } }, 'ERR_FRAME'],
    [{ w: Object.fromEntries([1, 2, 3, 4, 5].map((number) => [`${number}~eve~${number}`, 0])) }, 'ERR_SIZE']
  ]
  for (const [frame, code] of cases) {
    t.equal(club.visit(ann, pub, { down: (message) => ('a' in message ? frame : message) }).errors[0]?.code, code)
  }
  t.deepEqual(club.visit(ann, pub).errors, [null])
})

test('stays incoherent when the pub says that it leaves', async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub()]
  club.connect(ann, pub)
  club.clock.run(500)
  void pub.close({ leave: true })
  club.clock.run(5_000)
  t.deepEqual([ann.statistics().peers, ann.coherent], [0, false])
})

test('sends an absent member only the last of many writes, and an anchor', async (t) => {
  const club = await Club.open()
  const [ann, bob, pub] = [club.member('ann'), club.member('bob'), club.pub()]
  club.connect(ann, pub)
  for (let i = 1; i <= 300; i += 1) {
    ann.register('place').write(i)
    club.clock.run(10)
  }
  club.visit(bob, pub)
  t.deepEqual([pub.statistics().recvChanges, bob.statistics().recvChanges, bob.register('place').value], [301, 2, 300])
})

test('gives a newcomer the names that another member has extended, and drops the expired ones at the pub', slow, async (t) => {
  const club = await Club.open()
  const [ann, bob, pub] = [club.member('ann'), club.member('bob'), club.pub()]
  for (let i = 0; i < 600; i += 1) ann.counter(`n${i}`).increment(7, { expire: club.clock.date() + 60_000 })
  for (const member of [ann, bob]) club.visit(member, pub)
  for (let i = 0; i < 500; i += 1) bob.counter(`n${i}`).extend(club.clock.date() + 1e8)
  club.visit(bob, pub)
  club.clock.run(3_600_000)
  const cyd = club.member('cyd')
  club.visit(cyd, pub)
  t.equal(cyd.names('n').filter(({ name }) => cyd.counter(name).value === 7).length, 500)
  t.equal(pub.statistics().cells, 1_002, 'with two anchors')
})

test("shows the obstacle when the pub's clock takes a write for expired", async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub({ now: () => club.clock.date() + 86_400_000 })]
  club.connect(ann, pub)
  ann.counter('n').increment(1, { expire: club.clock.date() + 60_000 })
  club.clock.run(500)
  t.equal(ann.peers()[0]?.obstacle, 'expired')
})

test('refuses rekey, and goes on with its ticket', async (t) => {
  const club = await Club.open()
  const ann = club.member('ann')
  t.throws(() => ann.rekey('another key that is long enough to be one'), /ERR_OPTION.*move the group/)
  t.deepEqual(club.visit(ann, club.pub()).errors, [null])
})

test("refuses a pub's export at a member, which gets the values from a pub that imports it", async (t) => {
  const club = await Club.open()
  const [ann, bob, pub, next] = [club.member('ann'), club.member('bob'), club.pub(), club.pub()]
  ann.set('list').add('tea')
  club.visit(ann, pub)
  const lines: string[] = []
  await doneIn(club.clock, 100, pub.exportTo(pull.drain((line: string) => void lines.push(line))))
  t.match(await bob.importFrom(lines).then(() => '', String), /ERR_IMPORT.*a pub's export/)
  await next.importFrom(lines)
  club.visit(bob, next)
  t.deepEqual(bob.set('list').values(), ['tea'])
})

test("refuses a member's export at its pub, and takes it at a member and at an ordinary store", async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub()]
  ann.set('list').add('tea')
  const lines: string[] = []
  await doneIn(club.clock, 100, ann.exportTo(pull.drain((line: string) => void lines.push(line))))
  t.match(await pub.importFrom(lines).then(() => '', String), /ERR_IMPORT.*not at a pub/)
  t.equal(pub.statistics().cells, 0)
  for (const store of [club.member('bob'), storeAt(club.clock, 'plain')]) {
    await store.importFrom(lines)
    t.deepEqual(store.set('list').values(), ['tea'])
  }
})

test('compacts a set that keeps one element before its tombstones fill the pub', async (t) => {
  const club = await Club.open()
  const [ann, pub] = [club.member('ann'), club.pub(pubOptions(club.group.ticket, { bytesMax: 200_000 }))]
  const refused: string[] = []
  for (const store of [ann, pub]) store.on('filling', () => {}).on('refused', ({ code }) => refused.push(code))
  club.connect(ann, pub)
  ann.set('online').add('stays')
  for (let i = 0; i < 600; i += 1) {
    ann.set('online').add(`passes ${i}`)
    ann.set('online').delete(`passes ${i}`)
    if (i % 10 === 0) club.clock.run(500)
  }
  club.clock.run(500)
  const bob = club.member('bob')
  club.visit(bob, pub)
  t.deepEqual([bob.set('online').values(), refused], [['stays'], []])
})
