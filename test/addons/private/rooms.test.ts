/**
 * Groups in rooms: idle reconnects, invitations, moves, and lookups that fail.
 */
import test from 'tape'
import type { Store } from '../../../index.js'
import { openGroup, pubOptions, type Group } from '../../../addons/entries/private.js'
import type { RoomOptions } from '../../../addons/entries/rooms.js'
import { minute } from '../rooms/world.js'
import { codeOf } from '../../support/thrown.js'
import { secretOf } from './groups.js'
import { Town, type Phone } from './town.js'

const secret = secretOf('family')
const listOf = (store: Store): string[] => store.set('list').values().sort()

function add(phone: Phone, { room }: Group, item: string): Promise<unknown> {
  return phone.use((store) => store.set('list').add(item), room)
}

test('loads no room at an idle reconnect after a clear', async (t) => {
  const { town, group } = await Town.open(secret)
  const [ann, bob] = [await town.phone('ann', [group]), await town.phone('bob', [group])]
  await add(ann, group, 'tea')
  await add(bob, group, 'milk')
  for (const phone of [ann, bob]) await town.visit(phone)
  await bob.use((store) => store.set('list').clear(), group.room)
  for (const phone of [bob, ann]) await town.visit(phone)
  const cells = await Promise.all([ann, town.pub].map((host) => host.stored((store) => store.statistics().cells, group.room)))
  t.equal(cells[0], cells[1])
  for (const host of [ann, bob, town.pub]) await host.start()
  const wires = [await town.visit(ann), await town.visit(bob)]
  t.deepEqual(wires.flatMap(({ sessions }) => sessions), [])
  t.deepEqual([ann, bob, town.pub].map(({ rooms, errors }) => [rooms.statistics().loads, errors]), [[0, []], [0, []], [0, []]])
})

test('has a session at the next connect when a member was killed before its anchor', async (t) => {
  const { town, group } = await Town.open(secret)
  const ann = await town.phone('ann', [group])
  town.world.connect(ann, town.pub)
  for (const item of ['milk', 'tea']) {
    await add(ann, group, item)
    await town.world.run(600)
  }
  await ann.start()
  await town.world.run(minute)
  t.deepEqual([(await town.visit(ann)).sessions, (await town.visit(ann)).sessions], [[group.room], []])
})

test('has a session at the next connect when a member equals the pub, but no anchor covers what it holds', async (t) => {
  const { town, group } = await Town.open(secret)
  const [ann, bob] = [await town.phone('ann', [group]), await town.phone('bob', [group])]
  await bob.use(() => {}, group.room)
  for (const phone of [ann, bob]) town.world.connect(phone, town.pub)
  await add(ann, group, 'milk')
  await town.world.run(600)
  // Only the first write after quiet takes an anchor along.
  await add(ann, group, 'tea')
  await town.world.run(600)
  town.world.cut()
  await town.world.run(minute)
  t.deepEqual(await bob.stored(listOf, group.room), ['milk', 'tea'])
  t.deepEqual([(await town.visit(bob)).sessions, (await town.visit(bob)).sessions], [[group.room], []])
})

test('gives a newcomer the past when it opens the link', async (t) => {
  const { town, group } = await Town.open(secret)
  const ann = await town.phone('ann', [group])
  await add(ann, group, 'tea')
  await town.visit(ann)

  const joined = await openGroup(`https://example.org/#${secret}`)
  const bob = await town.phone('bob', [joined])
  await bob.use(() => {}, joined.room)
  await town.visit(bob)
  t.deepEqual(await bob.stored(listOf, joined.room), ['tea'])
})

test('keeps offline writes, and gives the removed member nothing new, when the group moves', async (t) => {
  const { town, group } = await Town.open(secret)
  const [ann, bob, eve] = [await town.phone('ann', [group]), await town.phone('bob', [group]), await town.phone('eve', [group])]
  for (const phone of [ann, bob, eve]) {
    await add(phone, group, `by ${phone.name}`)
    await phone.add(1, group.room)
  }
  for (const phone of [ann, bob, eve, ann, bob]) await town.visit(phone)
  await add(bob, group, 'offline')
  await bob.add(10, group.room)

  const fresh = await openGroup(secretOf('fresh'))
  const move = async (phone: Phone): Promise<void> => {
    phone.groups.set(fresh.room, fresh)
    await town.world.wait(phone.rooms.rename(group.room, fresh.room))
    await town.visit(phone)
  }
  town.tickets.delete(group.room)
  await town.admit(fresh.ticket)
  town.pub.rooms.review()
  await move(ann)
  await add(ann, fresh, 'after the move')
  await eve.use((store) => store.set('list').clear(), group.room)
  for (const phone of [ann, eve, bob]) await town.visit(phone)
  t.deepEqual([eve, bob].map(({ obstacles }) => obstacles.map(({ reason }) => reason)), [['forbidden'], ['forbidden']])
  await move(bob)
  await town.visit(ann)

  for (const phone of [ann, bob]) {
    t.deepEqual(await phone.stored(listOf, fresh.room), ['after the move', 'by ann', 'by bob', 'by eve', 'offline'])
    t.deepEqual([await phone.storedCount(fresh.room), phone.rooms.names(), phone.errors], [13, [fresh.room], []])
  }
  t.deepEqual([await eve.stored(listOf, group.room), await eve.storedCount(group.room)], [[], 3])

  // Even with the new ticket, the removed member gets only boxes.
  const spy = await town.world.start({ host: 'spy', options: town.pub.options.options })
  await spy.use(() => {}, fresh.room)
  await town.visit(spy)
  t.deepEqual(await spy.stored((store) => [store.statistics().cells > 0, listOf(store)], fresh.room), [true, []])
})

test('opens no room, and replicates nothing, while the map lacks its group', async (t) => {
  const { town, group } = await Town.open(secret)
  const ann = await town.phone('ann', [])
  t.deepEqual([await ann.open(group.room).catch(codeOf), ann.rooms.names()], ['ERR_OPTION', []])
  ann.groups.set(group.room, group)
  await add(ann, group, 'tea')
  await town.world.run(minute)
  ann.groups.clear()
  t.equal(await ann.open(group.room).catch(codeOf), 'ERR_OPTION')
  await town.visit(ann)
  t.deepEqual([town.pub.rooms.names(), [...new Set(ann.errors.map(codeOf))]], [[], ['ERR_OPTION']])
  ann.groups.set(group.room, group)
  await town.visit(ann)
  t.ok(town.pub.rooms.has(group.room))
  t.deepEqual(await ann.stored(listOf, group.room), ['tea'])
})

test("refuses a group's room when its options have no group, or another room's", async (t) => {
  const { town, group } = await Town.open(secret)
  const other = await openGroup(secretOf('other'))
  const ann = await town.phone('ann', [group])
  await add(ann, group, 'tea')
  await town.world.run(minute)
  const backup = ann.disk.backup()
  const codes: unknown[] = []
  for (const options of [undefined, {}, pubOptions(group.ticket), { group: other }, { group: other, net: other.room }]) {
    const copy = await town.world.start({ host: 'ann', options: () => options }, { backup })
    codes.push(await copy.open(group.room).catch(codeOf))
  }
  t.deepEqual(codes, ['ERR_OPTION', 'ERR_OPTION', 'ERR_JOURNAL', 'ERR_OPTION', 'ERR_OPTION'])
})

test('creates no room at a pub that allows it but lacks its ticket, or has a wrong one', async (t) => {
  const { town, group } = await Town.open(secret)
  const ann = await town.phone('ann', [group])
  await add(ann, group, 'tea')
  town.tickets.clear()
  await town.visit(ann, { server: { allow: true } })
  t.deepEqual([town.pub.rooms.names(), [...new Set(town.pub.errors.map(codeOf))]], [[], ['ERR_OPTION']])
  town.tickets.set(group.room, (await openGroup(secretOf('other'))).ticket)
  await town.visit(ann)
  t.deepEqual([town.pub.rooms.names(), [...new Set(ann.errors.map(codeOf))]], [[], ['ERR_KEY']])
  await town.admit(group.ticket)
  await town.visit(ann)
  t.deepEqual(town.pub.rooms.names(), [group.room])
})

test("refuses a group's new room when its options have no group", async (t) => {
  const { town, group } = await Town.open(secret)
  const inherited = Object.create({ group }) as RoomOptions
  for (const options of [undefined, {}, { key: group.ticket }, { roomDigest: 'vector' }, inherited] as const) {
    const ann = await town.world.start({ host: 'ann', options: () => options })
    t.deepEqual([await ann.open(group.room).catch(codeOf), ann.rooms.names()], ['ERR_OPTION', []])
  }
})

test("renames no ordinary room to a group's, nor the other way", async (t) => {
  const { town, group } = await Town.open(secret)
  const ann = await town.world.start({ host: 'ann', options: (name) => (name === group.room ? { group } : {}) })
  const rename = (from: string, to: string): Promise<unknown> => town.world.wait(ann.rooms.rename(from, to).catch(codeOf))
  await ann.add(1, 'group1-secrets')
  t.deepEqual([await rename('group1-secrets', group.room), ann.rooms.names()], ['ERR_OPTION', ['group1-secrets']])
  await ann.add(1, group.room)
  t.deepEqual([await rename(group.room, 'plain'), ann.rooms.has(group.room)], ['ERR_OPTION', true])
})

test("refuses a secret or a ticket as a room's name, which peers would learn", async (t) => {
  const { town, group } = await Town.open(secret)
  const ann = await town.phone('ann', [group])
  await add(ann, group, 'tea')
  const plain = await town.world.start('bob')
  for (const name of [secret, `#${secret}`, group.ticket, `https://example.org/#${secret}`]) {
    for (const call of [() => ann.rooms.rename(group.room, name), () => plain.rooms.open(name)]) {
      const error = await town.world.wait(call().then(() => null, (thrown: unknown) => thrown))
      t.deepEqual([codeOf(error), String(error).includes(name.slice(-40, -30))], ['ERR_OPTION', false])
    }
  }
  t.deepEqual([ann.rooms.names(), plain.rooms.names()], [[group.room], []])
})
