/**
 * Tests a pub whose admissions or rooms come back from a backup.
 */
import { MemoryLevel } from 'memory-level'
import test from 'tape'
import { Admissions } from '../../../addons/admission/admissions.js'
import { Operator } from '../../../addons/admission/operator.js'
import { defaultQuota } from '../../../addons/admission/rules.js'
import { hashOf } from '../../../addons/admission/token.js'
import { pubOptions } from '../../../addons/entries/private.js'
import { createRooms, journalsInLevel } from '../../../addons/entries/rooms.js'
import { eventually } from '../../support/deadline.js'
import { admissionsInMemory } from './memory.js'
import { newKeys, Town, type Key } from './town.js'

const roomOf = (letter = ''): string => `group1-${letter.repeat(22)}`
const keyOf = (letter = '') => ({ room: roomOf(letter), ticket: letter, isStored: false })

/** Plays steps such as `move ann a b` on one storage. Tokens and rooms have short names. */
class Script {
  readonly storage = admissionsInMemory(false)
  readonly #tokens = new Map<string, string>()

  start(): Operator {
    return new Operator(new Admissions(this.storage, { quota: defaultQuota, listed: () => undefined, now: () => 0 }))
  }

  async play(server: Operator, steps: string): Promise<void> {
    const { admissions } = server
    for (const step of steps.split(', ')) {
      const [verb, owner = '', first = '', second] = step.split(' ')
      if (verb === 'issue') this.#tokens.set(first, await server.issueToken(owner))
      else if (verb === 'withdraw') await server.withdrawToken(owner)
      else if (verb === 'quota') await server.setQuota(owner, { [first]: 7 })
      else if (verb === 'reassign') await server.reassign(roomOf(first), owner)
      else if (verb === 'admit') await admissions.change((rules) => rules.admit(owner, keyOf(first)))
      else if (verb === 'end') await admissions.change((rules) => rules.end(owner, roomOf(first)))
      else await admissions.change((rules) => rules.replace(owner, roomOf(first), keyOf(second), verb as 'move' | 'renew'))
    }
  }

  /** Names the valid tokens, the current rooms and the changed bounds. */
  async stateAt(server: Operator): Promise<string> {
    const owners = await server.owners()
    const valid = [...this.#tokens].filter(([, token]) => server.admissions.rules.ledger.holderOf(hashOf(token)) !== null)
    const rooms = owners.flatMap((owner) => owner.rooms.map((room) => `${owner.name}:${room.at(-1)}`))
    const bounds = owners.flatMap(({ quota }) => Object.entries(quota).filter(([, bound]) => bound === 7))
    return [...valid.map(([name]) => name), ...rooms.sort(), ...bounds.map(([name]) => name)].join(' ')
  }
}

const backup = 'issue ann T1, admit ann a'

const merges: [lost: string, newer: string, state: string][] = [
  ['admit ann b, withdraw ann', 'issue cat T2', 'T2 ann:a ann:b'],
  ['withdraw ann', 'quota ann roomsMax', 'ann:a roomsMax'],
  ['quota ann roomsMax', 'withdraw ann', 'ann:a roomsMax'],
  ['issue ann T2, quota ann roomsMax', 'quota ann dailyMax', 'T2 ann:a roomsMax dailyMax'],
  ['issue ann T2', 'withdraw ann', 'ann:a'],
  ['withdraw ann', 'issue ann T2', 'T2 ann:a'],
  ['issue ann T2, issue ann T3', 'admit ann b', 'T3 ann:a ann:b'],
  ['issue bob T2, withdraw bob', 'admit ann b', 'T1 ann:a ann:b'],
  ['withdraw ann, issue ann T2, withdraw ann', 'admit ann b', 'ann:a ann:b'],
  ['admit ann b, withdraw ann', 'admit ann c, withdraw ann', 'ann:a ann:b ann:c'],
  ['move ann a b, move ann b c', 'issue cat T2', 'T1 T2 ann:c'],
  ['move ann a b', 'move ann a c, move ann c d', 'T1 ann:b'],
  ['admit ann d, move ann a b', 'move ann a b, move ann b c', 'T1 ann:c ann:d'],
  ['end ann a', 'move ann a b', 'T1'],
  ['end ann a', 'reassign bob a', 'T1'],
  ['move ann a b', 'end ann a', 'T1'],
  ['renew ann a b', 'end ann a', 'T1 ann:b'],
  ['reassign bob a', 'reassign cat a', 'T1 cat:a'],
  ['admit ann b', 'admit eve b, move eve b c', 'T1 ann:a ann:b'],
  ['admit ann b', 'admit eve b, end eve b', 'T1 ann:a ann:b']
]

for (const [lost, newer, state] of merges) {
  test(`has "${state}" when a restore loses "${lost}", and "${newer}" comes first`, async (t) => {
    for (const isLaggardFirst of [false, true]) {
      const script = new Script()
      const laggard = script.start()
      const server = script.start()
      const [first, ...others] = lost.split(', ')
      await script.play(laggard, `${backup}, ${first}`)
      for (const step of others) await script.play(server, step)
      await server.owners()
      script.storage.records.length = 2
      await script.play(script.start(), newer)
      for (const one of isLaggardFirst ? [laggard, server] : [server, laggard]) await one.owners()
      const states = await Promise.all([server, laggard, script.start()].map((one) => script.stateAt(one)))
      t.deepEqual(states, [state, state, state])
    }
  })
}

test('marks the room of the losing move as unfetched when a merge ends it', async (t) => {
  const script = new Script()
  const server = script.start()
  await script.play(server, `${backup}, move ann a b`)
  script.storage.records.length = 2
  await script.play(script.start(), 'move ann a c')
  await server.owners()
  const { ledger } = server.admissions.rules
  t.deepEqual(['a', 'b', 'c'].filter((letter) => ledger.room(roomOf(letter))?.isUnfetched), ['c'])
})

test(
  'deletes an ended room again when a backup brings it back',
  Town.play(async (t, town) => {
    const [a] = await newKeys()
    const admissions = admissionsInMemory()
    const level = new MemoryLevel()
    const before = await town.pub({ admissions, journal: journalsInLevel(level) })
    const ann = await town.owner(before, 'ann')
    await ann.admit(a.ticket)
    await ann.end(a.room)
    await eventually(() => admissions.records.length === 4)
    await before.close()
    await storeRoom(level, a)
    const pub = await town.pub({ admissions, journal: journalsInLevel(level) })
    await eventually(() => !pub.rooms.has(a.room))

    // A database's rooms return while the pub runs.
    const dropped: string[] = []
    pub.rooms.drop = async (room) => void dropped.push(room)
    admissions.records.length = 2
    await eventually(() => dropped.length === 1)
    await pub.deleteRoom(a.room)
    await eventually(() => dropped.length === 2)
    t.deepEqual([dropped, town.errors], [[a.room, a.room], []])
  })
)

test(
  'warns when it starts with rooms whose admissions are gone',
  Town.play(async (t, town) => {
    const [a] = await newKeys()
    const level = new MemoryLevel()
    await storeRoom(level, a)
    const warnings: string[] = []
    const hear = ({ message }: Error): void => void warnings.push(message)
    process.on('warning', hear)
    t.teardown(() => void process.off('warning', hear))
    const pub = await town.pub({ journal: journalsInLevel(level) })
    await eventually(() => warnings.some((text) => text.includes(a.room)))
    t.deepEqual(town.errors, [], 'a listener of errors may end the program')
    t.ok(pub.rooms.has(a.room))
  })
)

async function storeRoom(level: MemoryLevel, { room, ticket }: Key): Promise<void> {
  const rooms = await createRooms({ host: 'pub', journal: journalsInLevel(level), options: () => pubOptions(ticket) })
  const store = await rooms.open(room)
  store.counter('n').increment()
  await rooms.close()
}
