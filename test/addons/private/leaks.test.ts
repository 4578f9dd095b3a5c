/**
 * Searches every byte that leaves a member, and the pub's disk, for the names and values of all kinds.
 */
import { Duplex } from 'node:stream'
import { format } from 'node:util'
import pull from 'pull-stream'
import test from 'tape'
import { createGossip, createStore, type Frame, type Store } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { limits } from '../../../lib/base/limits.js'
import type { Core } from '../../../lib/host/core/core.js'
import type { CoreOptions } from '../../../lib/host/core/options.js'
import { Boxes } from '../../../addons/private/boxes.js'
import { openGroup, pubOptions } from '../../../addons/entries/private.js'
import { Encryptor } from '../../../addons/private/encryptor.js'
import { Secret } from '../../../addons/private/secret.js'
import { webCipher } from '../../../addons/private/web-cipher.js'
import type { Ask } from '../../../lib/protocol/wire/message.js'
import { slow } from '../../support/slow.js'
import { kinds, marksIn, writeAllKinds } from './clear-text.js'
import { Club, secretOf, type Wired } from './groups.js'
import { Town } from './town.js'

const secret = secretOf('family')

/** A store that has written all kinds. Its host's name is not ASCII, so that all its frames get packed on request. */
function writer(options: Omit<CoreOptions, 'host'>): Store & { gossip: Core } {
  const gossip = createGossip({ host: 'Zoë', kinds, ...options })
  const store = createStore({ gossip })
  writeAllKinds(store, gossip)
  return Object.assign(store, { gossip })
}

/** What a store sends to a pub that asks for ASCII, and for all names again. */
function sentPacked(club: Club, store: Store): string {
  const [ours, theirs] = [store.createStream(), club.pub({ audit: true }).createStream()]
  let sent = ''
  const ask = { w: {}, n: store.names().map(({ kind, name }) => [kind, name]) }
  pull(ours.source, pull.through((frame: unknown) => void (sent += JSON.stringify(frame))), theirs.sink)
  pull(
    theirs.source,
    pull.map((frame: Frame) => ('a' in frame ? [frame, ask] : JSON.parse(JSON.stringify(frame)) as unknown)),
    ours.sink
  )
  club.clock.run(60_000)
  return sent
}

test('finds all marks when a plain store sends them, so the search works', async (t) => {
  const club = await Club.open()
  const { clock, group } = club
  const sent = sentPacked(club, writer({ net: group.room, key: group.ticket, time: clock, now: clock.date }))
  t.notOk(sent.includes('CLEARTEXT'))
  t.deepEqual(marksIn(Buffer.from(sent)).sort(), [
    '"counter',
    '"event"',
    '"register',
    '"set"',
    '918273645546',
    'CLEARTEXT',
    'тайный'
  ])
})

test('sends and logs no name, value or checksum when the pub asks for ASCII, audits and names', async (t) => {
  const club = await Club.open()
  const { clock, group } = club
  let log = ''
  const sent = sentPacked(
    club,
    writer({
      group,
      time: clock,
      now: clock.date,
      debug: (...all) => {
        if (all[2] === '>') log += format(...all)
      }
    })
  )
  t.deepEqual([marksIn(Buffer.from(sent)), marksIn(Buffer.from(log))], [[], []])
  t.deepEqual(
    [sent.includes('{"ascii":"'), sent.includes('"g":'), /[^ -~]/.test(sent.slice(sent.indexOf('}')))],
    [true, false, false]
  )
})

test('sends no name or value through replicate, also in a second session', async (t) => {
  const group = await openGroup(secret)
  const store = writer({ group })
  const chunks: Buffer[] = []
  for (const host of ['pub', 'next']) {
    const pub = createStore({ host, net: group.room, ...pubOptions(group.ticket) })
    const endOf = (other: () => Duplex): Duplex => new Duplex({
      read() {},
      write(chunk: Buffer, _, done) {
        chunks.push(chunk)
        other().push(chunk)
        done()
      },
      final(done) {
        other().push(null)
        done()
      }
    })
    const near: Duplex = endOf(() => far)
    const far = endOf(() => near)
    replicate(store, near)
    replicate(pub, far)
    t.deepEqual([await store.settled({ peers: 1 }), pub.statistics().cells > 10], [[host], true])
    await pub.close()
  }
  await store.gossip.close()
  t.deepEqual(marksIn(Buffer.concat(chunks)), [])
})

test("has no name, value or secret on the wire or on the pub's disk when rooms are loaded again", async (t) => {
  const { town, group } = await Town.open(secret)
  const [ann, bob] = [await town.phone('ann', [group], { kinds }), await town.phone('bob', [group], { kinds })]
  let sent = ''
  const toServer = pull.through((frame: unknown) => void (sent += JSON.stringify(frame)))
  for (const phone of [ann, bob, ann]) {
    const store = await town.world.wait(phone.rooms.open(group.room))
    writeAllKinds(store, store.gossip)
    await town.world.wait(store.close())
    await town.visit(phone, { toServer: (read) => toServer(read) })
  }
  const diskOf = ({ disk }: typeof town.pub): Buffer =>
    Buffer.concat([...disk.backup().values()].flatMap(({ bytes }) => bytes ?? []))
  t.deepEqual([marksIn(Buffer.from(sent)), marksIn(diskOf(town.pub))], [[], []])
  t.ok(marksIn(diskOf(bob)).includes('CLEARTEXT') && town.pub.disk.contains('"box"') && sent.includes('"box"'))
  for (const text of [secret.slice(8, 51), group.ticket.slice(8)]) {
    t.notOk(sent.includes(text) || [ann, town.pub].some(({ disk }) => disk.contains(text)))
  }
})

test('sends the same for a register as for a counter when the pub tells a wrong time', async (t) => {
  const shapes = []
  for (const write of [(store: Store) => store.register('n').write(1), (store: Store) => store.counter('n').increment()]) {
    const club = await Club.open()
    const [ann, pub] = [club.member('ann'), club.pub()]
    const sent: unknown[] = []
    const up = (message: Wired): void => void sent.push([Object.keys(message), message.q])
    const down = (message: Wired): Wired => ('gauge' in message ? { ...message, gauge: [0, 0, 1] } : message)
    write(ann)
    club.visit(ann, pub, { up, down })
    // Another digest makes the hosts exchange their vectors.
    ann.counter('other').increment()
    club.visit(ann, pub, { up, down })
    shapes.push(sent)
  }
  t.deepEqual(shapes[0], shapes[1])
})

test('names in a repair only boxes that the pub holds, also when the member filters', slow, async (t) => {
  for (const isFiltered of [false, true]) {
    const club = await Club.open()
    const [ann, pub] = [club.member('ann'), club.pub()]
    const read = !isFiltered || (({ name }: { name: string }): boolean => name !== 'own')
    const bob = club.member('bob', { authorize: () => ({ server: true, write: true, read }) })
    const countFor = (store: Store, name: string, minutes: number): void => {
      store.counter(name).increment(1, { expire: store.now() + minutes * 60_000 })
    }
    // Bob drops Cyd's count while he is away. He would keep one of his own, and need no repair.
    const cyd = club.member('cyd')
    countFor(cyd, 'guests', 60)
    for (const member of [cyd, bob]) club.visit(member, pub)
    countFor(ann, 'guests', 600)
    club.connect(ann, pub)
    club.clock.run(2 * 3_600_000)
    countFor(bob, 'own', 60)
    const asked: string[] = []
    const up = (message: Wired): void => {
      if ('w' in message) asked.push(...(message as Ask).n?.map(([, name]) => name) ?? [])
    }
    club.connect(bob, pub, { up })
    club.clock.run(10_000)
    const unknown = asked.filter((name) => pub.explain(name).length === 0)
    t.deepEqual([bob.counter('guests').value, asked.length > 0, unknown], [2, !isFiltered, []])
  }
})

test('drops the fields and messages that a later version may add', async (t) => {
  const encryptor = new Encryptor(new Boxes(await webCipher(await (await Secret.read(secret)).cipherKeys())), limits)
  const change = { s: [1, 'ann~1'], k: 'counter', q: [1], n: ['n'], c: [1] }
  const known = [{ v: 1 }, { a: {} }, { t: [1, 0, 0] }, { w: {} }, { b: 'close' }, { proof: [] }, change]
  const others = [{ m: 'CLEARTEXT' }, { w: {}, n: [['set', 'CLEARTEXT']] }, { t: [1, 0, 0], g: [0, 'CLEARTEXT'] }]
  const sealed = await encryptor.encrypt(
    [...[...known, {}].map((message) => ({ ...message, later: 'CLEARTEXT' })), ...others] as Frame
  )
  t.deepEqual([marksIn(Buffer.from(JSON.stringify(sealed))), [sealed].flat().length], [[], known.length + 2])
})
