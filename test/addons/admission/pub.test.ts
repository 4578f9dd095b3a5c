/**
 * Tests what a pub admits, retires and refuses, by a member's requests and the operator's calls.
 */
import { inspect } from 'node:util'
import test from 'tape'
import { createToken, tokenIn } from '../../../addons/admission/token.js'
import { createSecret, pubOptions } from '../../../addons/entries/private.js'
import { eventually } from '../../support/deadline.js'
import { warningsIn } from '../../support/warnings.js'
import { admissionsInMemory } from './memory.js'
import { join, newKeys, outcomeOf, Town } from './town.js'

const story = (name: string, run: Parameters<typeof Town.play>[0]): void => void test(name, Town.play(run))

story('serves a waiting member when the holder of a token has the group admitted', async (t, town) => {
  const [[a, b], admissions] = [await newKeys(), admissionsInMemory()]
  const pub = await town.pub({ admissions })
  const token = await pub.issueToken('ann')
  const [ann, bob] = [await town.member(pub.createStream(), token), await town.member(pub.createStream(), createToken())]
  const store = await bob.rooms.open(a.room)
  store.counter('n').increment()
  await eventually(() => bob.isForbidden(a))
  t.deepEqual([await outcomeOf(bob.admit(a.ticket)), await bob.stateOf(a), pub.rooms.statistics().loads], ['token', 'unknown', 0])
  await ann.admit(a.ticket)
  const copy = await ann.rooms.open(a.room)
  await eventually(() => copy.counter('n').value === 1)
  await (await town.owner(pub, 'eve')).admit(a.ticket)
  t.deepEqual(await ann.check(a.room, a.room), { state: 'current', isOwner: true }, 'a second admission takes nothing over')
  t.deepEqual(await bob.check(a.room, a.room), { state: 'current', isOwner: false })
  t.notOk(admissions.records.join().includes(token.slice(7)))
  await pub.withdrawToken('ann')
  t.deepEqual([await outcomeOf(ann.admit(b.ticket)), await bob.stateOf(a)], ['token', 'current'])
  await (await town.owner(pub, 'ann')).end(a.room)
  t.deepEqual([await bob.stateOf(a), await outcomeOf(ann.admit(a.ticket))], ['ended', 'retired'])
  await eventually(() => bob.isForbidden(a) && !pub.rooms.has(a.room))
})

story('leaves a replaced room to the stream that has replaced it, until the release', async (t, town) => {
  const [[a, b, c], pub] = [await newKeys(), await town.pub()]
  const device = () => town.member(pub.createStream({ owner: 'ann' }))
  const [phone, laptop, eve] = [await device(), await device(), await town.owner(pub, 'eve')]
  await phone.admit(a.ticket)
  const [written, seen] = [await eve.rooms.open(a.room), await laptop.rooms.open(a.room)]
  written.counter('n').increment()
  await eventually(() => seen.counter('n').value === 1)
  const foreign = [eve.replace(a.room, c.ticket, 'move'), eve.end(a.room), eve.release(a.room), eve.end(c.room)]
  t.deepEqual(await Promise.all(foreign.map(outcomeOf)), ['owner', 'owner', 'owner', 'unknown'])
  t.equal(await outcomeOf(phone.release(a.room)), 'taken')
  await phone.replace(a.room, b.ticket, 'move')
  written.counter('n').increment(10)
  await eventually(() => eve.isForbidden(a) && laptop.isForbidden(a))
  const redialled = await device()
  const fetched = await redialled.rooms.open(a.room)
  await eventually(() => redialled.isForbidden(a))
  await redialled.replace(a.room, b.ticket, 'move')
  await eventually(() => redialled.wire.pending().length === 0)
  t.equal(fetched.counter('n').value, 1)
  const late = [laptop.replace(a.room, c.ticket, 'move'), laptop.replace(b.room, a.ticket, 'move'), laptop.end(a.room)]
  t.deepEqual(await Promise.all(late.map(outcomeOf)), ['retired', 'taken', 'retired'])
  t.deepEqual([await eve.stateOf(a), await eve.stateOf(a, b), await eve.stateOf(c, b)], ['moved', 'current', 'foreign'])
  await town.pass(3_000)
  t.ok(pub.rooms.has(a.room))
  await Promise.all([redialled.release(a.room), phone.release(a.room)])
  await eventually(() => redialled.isForbidden(a) && !pub.rooms.has(a.room))
  await phone.replace(b.room, c.ticket, 'renew')
  t.deepEqual([await eve.stateOf(a, b), await eve.stateOf(a, c), await eve.stateOf(c)], ['renewed', 'foreign', 'current'])
  t.deepEqual(town.errors, [])
})

story('bounds rooms with one spare for a move, and admissions within a day', async (t, town) => {
  let now = Date.now()
  const [[a, b, c, d, e], pub] = [await newKeys(), await town.pub({ quota: { roomsMax: 2, dailyMax: 4 }, now: () => now })]
  const ann = await town.owner(pub, 'ann')
  t.deepEqual(await Promise.all([a, b, c].map(({ ticket }) => outcomeOf(ann.admit(ticket)))), ['done', 'done', 'rooms'])
  await ann.replace(a.room, c.ticket, 'move')
  t.equal(await outcomeOf(ann.replace(b.room, d.ticket, 'move')), 'rooms')
  await pub.deleteRoom(a.room)
  await pub.setQuota('ann', { roomsMax: 1 })
  await ann.replace(b.room, d.ticket, 'move')
  await Promise.all([ann.end(d.room), pub.deleteRoom(c.room)])
  now += 86_399_999
  t.equal(await outcomeOf(ann.admit(e.ticket)), 'daily')
  now += 1
  await ann.admit(e.ticket)
  const quota = { roomsMax: 1, bytesMax: 32 << 20, dailyMax: 4 }
  t.deepEqual(await pub.owners(), [{
    name: 'ann',
    hasToken: true,
    quota,
    rooms: [e.room],
    replacedRooms: [],
    heldRooms: [],
    admissions: 1
  }])
})

story('admits only moves, and a tenth more, when the pub has reached its own bound', async (t, town) => {
  const [a, b, c, d] = await newKeys()
  const ann = await town.owner(await town.pub({ admittedMax: 2 }), 'ann')
  t.deepEqual(await Promise.all([a, b, c].map(({ ticket }) => outcomeOf(ann.admit(ticket)))), ['done', 'done', 'full'])
  await ann.replace(a.room, c.ticket, 'move')
  t.equal(await outcomeOf(ann.replace(b.room, d.ticket, 'move')), 'full')
})

story("refuses what a ticket's holder writes in clear, and goes on serving the members", async (t, town) => {
  const [[a], pub] = [await newKeys(), await town.pub()]
  const [ann, bob] = [await town.owner(pub, 'ann'), await town.member(pub.createStream())]
  await ann.admit(a.ticket)
  const eve = await town.rooms(() => pubOptions(a.ticket))
  join(eve.createStream({ want: true, onEnd: () => {} }), pub.createStream())
  const store = await eve.open(a.room)
  const refused = new Promise((resolve) => store.on('refused', ({ code }) => resolve(code)))
  store.set('tags').add('a')
  t.equal(await Promise.race([refused, store.settled()]), 'right')
  const [written, seen] = [await ann.rooms.open(a.room), await bob.rooms.open(a.room)]
  written.counter('n').increment()
  await eventually(() => seen.counter('n').value === 1)
  await ann.end(a.room)
  await town.pass(10_000)
  t.deepEqual(town.errors, [])
})

story("applies a change of an owner's bytes to a running room, and deletes nothing", async (t, town) => {
  const [[a], pub] = [await newKeys(), await town.pub({ quota: { bytesMax: 50_000 } })]
  const ann = await town.owner(pub, 'ann')
  await ann.admit(a.ticket)
  const store = await ann.rooms.open(a.room)
  const refused = new Promise((resolve) => store.on('refused', ({ by }) => resolve(by)))
  for (let i = 0; i < 100; i += 1) store.register(`r${i}`).write('x'.repeat(1_000))
  t.equal(await refused, 'peer')
  await pub.setQuota('ann', { bytesMax: 1 << 20 })
  await eventually(() => pub.rooms.statistics().bytes > 100_000 && ann.wire.pending().length === 0)
  await ann.rooms.close()
  await pub.setQuota('ann', { bytesMax: 50_000 })
  const copy = await (await town.member(pub.createStream())).rooms.open(a.room)
  await eventually(() => copy.names().length === 100 || town.errors.length > 0)
  t.deepEqual(town.errors, [])
})

story("leaves a listed ticket's room to the operator, until its new owner has moved it", async (t, town) => {
  const [a, b] = await newKeys()
  let isListed = true
  const pub = await town.pub({ tickets: (room) => (isListed && room === a.room ? a.ticket : undefined) })
  const ann = await town.owner(pub, 'ann')
  const changed = new Promise((resolve) => pub.rooms.on('change', resolve))
  const store = await ann.rooms.open(a.room)
  store.counter('n').increment()
  await Promise.all([changed, ann.admit(a.ticket)])
  t.equal(await outcomeOf(ann.replace(a.room, b.ticket, 'move')), 'owner')
  isListed = false
  t.deepEqual([await ann.stateOf(a), await outcomeOf(ann.admit(a.ticket))], ['unlisted', 'retired'])
  isListed = true
  await pub.reassign(a.room, 'ann')
  isListed = false
  t.equal(await outcomeOf(ann.replace(a.room, b.ticket, 'move')), 'retired')
  isListed = true
  await ann.replace(a.room, b.ticket, 'move')
  await pub.reassign(b.room, 'bob')
  await eventually(() => ann.isForbidden(a))
  t.deepEqual((await pub.owners()).map(({ rooms, replacedRooms }) => [...rooms, ...replacedRooms]), [[], [b.room, a.room]])
})

for (const none of [undefined, null, false, 0, '', true, 'revoked', [], Promise.resolve()]) {
  story(
    `shuts out a connected member, and admits other groups, when tickets answers ${inspect(none).slice(0, 9)}`,
    async (t, town) => {
      const [[a, b], warnings] = [await newKeys(), warningsIn(t)]
      const tickets = new Map([[a.room, a.ticket]])
      const pub = await town.pub({ tickets: (room) => tickets.get(room) ?? none as undefined })
      const ann = await town.owner(pub, 'ann')
      const changed = new Promise((resolve) => pub.rooms.on('change', resolve))
      ;(await ann.rooms.open(a.room)).counter('n').increment()
      await changed
      tickets.clear()
      pub.rooms.review()
      await eventually(() => ann.isForbidden(a))
      await ann.admit(b.ticket)
      t.deepEqual([await ann.stateOf(a), (await pub.owners())[0]?.rooms, town.errors], ['unlisted', [b.room], []])
      t.equal(warnings.filter((text) => text.includes('tickets')).length, none ? 1 : 0)
    }
  )
}

story("asks tickets only for a group's room, whatever name a visitor wants", async (t, town) => {
  const asked: string[] = []
  const visitor = await town.member((await town.pub({ tickets: (room) => void asked.push(room) })).createStream())
  await visitor.rooms.open('constructor')
  await eventually(() => visitor.isForbidden({ room: 'constructor', ticket: '' }))
  t.deepEqual(asked, [])
})

story('lets one of two moves win when they reach different servers at once', async (t, town) => {
  const [[a, b, c], shared] = [await newKeys(), admissionsInMemory(false)]
  const admissions = { ...shared, append: (i: number, record: string) => town.pass(500).then(() => shared.append(i, record)) }
  const device = async () => town.member((await town.pub({ admissions })).createStream({ owner: 'ann' }))
  const [phone, laptop] = [await device(), await device()]
  await phone.admit(a.ticket)
  t.equal(await laptop.stateOf(a), 'current')
  const moves = [phone.replace(a.room, b.ticket, 'move'), laptop.replace(a.room, c.ticket, 'move')]
  t.deepEqual((await Promise.all(moves.map(outcomeOf))).sort(), ['done', 'retired'])
  t.deepEqual([await phone.stateOf(a, b), await phone.stateOf(a, c)].sort(), ['current', 'unknown'])
})

story('takes no write for a moved room when a server cannot read the admissions', async (t, town) => {
  const [[a, b], admissions] = [await newKeys(), admissionsInMemory(false)]
  let hang = Promise.resolve()
  const near = await town.pub({ admissions })
  const far = await town.pub({ admissions: { ...admissions, read: (from) => hang.then(() => admissions.read(from)) } })
  const ann = await town.owner(near, 'ann')
  await ann.admit(a.ticket)
  let changes = 0
  far.rooms.on('change', () => void (changes += 1))
  const store = await (await town.member(far.createStream())).rooms.open(a.room)
  store.counter('n').increment()
  await eventually(() => changes === 1)
  let fail: (error: Error) => void = () => {}
  hang = new Promise((_, reject) => void (fail = reject))
  await ann.replace(a.room, b.ticket, 'move')
  store.counter('n').increment()
  await town.pass(1_000)
  fail(new Error('no database'))
  await eventually(() => far.rooms.statistics().streams === 0)
  t.deepEqual([changes, town.errors.map(String)], [1, ['Error: no database']])
})

story('keeps a move final when its answer is lost, and when the storage is restored', async (t, town) => {
  const [[a, b], memory] = [await newKeys(), admissionsInMemory()]
  let isFailing = false
  const append = async (index: number, record: string): Promise<void> => {
    await memory.append(index, record)
    if (isFailing) throw new Error('timeout')
  }
  const pub = await town.pub({ admissions: { ...memory, append } })
  const ann = await town.owner(pub, 'ann')
  await ann.admit(a.ticket)
  isFailing = true
  t.equal(await outcomeOf(ann.replace(a.room, b.ticket, 'move')), 'ERR_DISK')
  isFailing = false
  await ann.replace(a.room, b.ticket, 'move')
  const all = [...memory.records]
  memory.records.length = 1
  t.equal((await pub.owners())[0]?.admissions, 2)
  t.deepEqual(memory.records, all, 'a running pub stores the lost records again')
  memory.records.splice(1, Infinity, '{"format":1}')
  t.deepEqual((await pub.owners())[0]?.rooms, [b.room], 'also behind others')
  t.match(String(town.errors.at(-1)), /ERR_JOURNAL/)
  memory.records.push('{"format":3}')
  t.equal(await outcomeOf(town.pub({ admissions: memory })), 'ERR_JOURNAL')
})

story('gives a clear state when the peer takes no requests, or the stream ends', async (t, town) => {
  const [a] = await newKeys()
  const ann = await town.member((await town.rooms()).createStream({ allow: true }), createToken())
  t.deepEqual(
    [await ann.admits, await ann.stateOf(a), await outcomeOf(ann.admit(a.ticket))],
    [false, 'unsupported', 'unsupported']
  )
  const pub = await town.pub()
  const [bob, eve] = [await town.member(pub.createStream()), await town.member(pub.createStream({ onEnd: () => {} }))]
  eve.wire.say('ask', 0, null, 'a later verb')
  t.equal(await eve.stateOf(a), 'unknown')
  eve.wire.say('ask', 0, null, 'admit', 7)
  t.equal(await outcomeOf(eve.stateOf(a)), 'ERR_RESET')
  t.deepEqual([...new Set(await Promise.all(Array.from({ length: 500 }, () => bob.stateOf(a))))], ['unknown'])
})

test('finds a token when a chat, an editor or a mail has changed it', (t) => {
  const token = 'token1--ab_cd--efgh__ijklmnopqrstuvwxyz012345678-A'
  const changed = [
    token.replaceAll('--', '–'),
    `${token.replaceAll('--', '—')} is yours`,
    token.replaceAll('-', '\u2011'),
    token.replace(/[_-]/g, '\\$&'),
    token.replaceAll('-', '%2D'),
    `> ${token.slice(0, 30)}\r\n> ${token.slice(30)}\r\n> Regards`,
    `_${token}_`
  ]
  for (const text of changed) t.equal(tokenIn(text), token, JSON.stringify(text))
  t.throws(() => tokenIn(`${token}A`), /44 characters/)
  t.match(Array.from({ length: 50 }, () => createToken().slice(7)).join(''), /^[a-z\d]+$/i, 'new tokens have no such characters')
  t.end()
})

for (const [count, isAsked] of [[1, false], [100, false], [101, true]] as const) {
  story(
    `${isAsked ? 'asks' : 'spares'} a member with ${count} waiting groups when another group is admitted`,
    async (t, town) => {
      const [other, own] = await newKeys()
      const pub = await town.pub()
      const ann = await town.owner(pub, 'ann')
      const names = [...Array.from({ length: count - 1 }, (_, i) => `room${i}`), own.room]
      const unsent = [['hi', 1, 'member'], ['want', names, names.map(() => '')]]
      const stream = pub.createStream()
      stream.sink((abort, cb) => {
        if (abort) cb(abort)
        else if (unsent.length > 0) cb(null, { $: unsent.shift() })
      })
      let heard = ''
      const listen = (): void => stream.source(null, (end, frame) => {
        heard += JSON.stringify(frame)
        if (!end) listen()
      })
      listen()
      await eventually(() => heard.includes('seen'))
      await ann.admit(other.ticket)
      await town.pass(100)
      t.equal(heard.includes('again'), isAsked)
      await ann.admit(own.ticket)
      await eventually(() => heard.includes('again'))
    }
  )
}

story('takes a pasted token, and neither sends nor repeats a secret', async (t, town) => {
  const [[a], secret, token, pub] = [await newKeys(), await createSecret(), createToken(), await town.pub()]
  t.equal(tokenIn(`\ufeff "T${token.slice(1)}"\r\n`), token)
  const ann = await town.owner(pub, 'ann')
  const mistakes = [
    ...[secret, token.slice(0, -1), '', 7, `${token} ${createToken()}`].map(async (text) => tokenIn(text)),
    ann.admit(secret),
    ann.check(a.room, secret),
    pub.issueToken(token),
    pub.issueToken('bob', { roomsMax: 0 }),
    pub.withdrawToken('nobody'),
    pub.reassign(secret, 'ann'),
    pub.reassign(a.room, 'ann'),
    town.pub({ admissions: undefined })
  ]
  for (const text of await Promise.all(mistakes.map((call) => call.then(() => 'no error', String))))
    t.ok(text.includes('ERR_OPTION') && ![secret, token].some((one) => text.includes(one.slice(10, 30))), text)
})
