/**
 * Tests that a user's function may fail with any value. Journals, PostgreSQL and the adapters have
 * such tests in their own folders.
 */
import pull from 'pull-stream'
import { WebSocket } from 'ws'
import { createStore, integer, link } from '../../index.js'
import { createClient } from '../../addons/entries/client.js'
import { startPub } from '../../addons/entries/club-server.js'
import { createGroups } from '../../addons/entries/groups.js'
import { memory, ws } from '../../addons/entries/node.js'
import { createRooms } from '../../addons/entries/rooms.js'
import { stayConnected } from '../../addons/entries/stream.js'
import { Club } from '../addons/private/groups.js'
import { Clock } from '../support/clock.js'
import { until } from '../support/deadline.js'
import { listening, memberOf, next, nodeOf } from '../support/nodes.js'
import { withOddFailures } from '../support/odd-failures.js'
import { scratchFolder } from '../support/scratch.js'
import { slow } from '../support/slow.js'
import { codeOf } from '../support/thrown.js'

const limits = { backoffMsMin: 1, backoffMsMax: 2, helloMs: 5, closeMs: 10 }
const listen = 'ws://127.0.0.1:0'

withOddFailures("ends the session, and emits what was thrown, when a number type's encode fails", async (t, odd) => {
  const [time, errors] = [new Clock(), [] as unknown[]]
  const sound = { ...integer, name: 'own' }
  let isBroken = false
  const broken = { ...sound, encode: (value: number) => (isBroken ? odd.throws() : integer.encode(value)) }
  const alpha = createStore({ host: 'alpha', time, numbers: [broken] }).on('error', (error) => errors.push(error))
  const beta = createStore({ host: 'beta', time, numbers: [sound] })
  alpha.counter('n', broken).increment()
  beta.counter('n', sound).increment()
  isBroken = true
  link(alpha, beta)
  const settled = alpha.settled({ peers: 2, timeoutMs: 1_000 }).catch(codeOf)
  time.run(1_000)
  t.deepEqual([await settled, errors.map((error) => error === odd.value), alpha.statistics().peers], ['ERR_TIMEOUT', [true], 0])
})

for (const sort of ['plain', 'private'] as const) {
  withOddFailures(`ends the session of a ${sort} store, and emits what was thrown, when a lazy decoder fails`, async (t, odd) => {
    const club = await Club.open()
    const store = sort === 'private' ? club.member('ann') : createStore({ host: 'ann', time: club.clock })
    const errors: unknown[] = []
    let ends = 0
    store.on('error', (error) => errors.push(error))
    const frames = [Object.defineProperty({}, 't', { get: odd.throws, enumerable: true })]
    // The source stays open, so only the failure can end the session.
    const source: pull.Source<unknown> = (abort, done) => {
      if (abort) done(abort)
      else if (frames.length > 0) done(null, frames.pop())
    }
    pull(source, store.createStream({ onEnd: () => void (ends += 1) }), pull.onEnd(() => {}))
    club.clock.run(1_000)
    t.deepEqual([errors.includes(odd.value), ends], [true, 1])
  })
}

for (const sort of ['node', 'rooms', 'groups', 'stayConnected'] as const) {
  for (const part of ['dial', 'source', 'end'] as const) {
    withOddFailures(`dials again when the ${part} of a connection of ${sort} fails`, async (t, odd) => {
      let dials = 0
      const source = (abort: unknown, done: (end: Error | true) => void): void =>
        abort || part === 'end' ? done(odd.value ?? true) : odd.throws()
      const connect = async () => {
        dials += 1
        return part === 'dial' ? odd.throws() : { source, sink: () => {}, destroy: () => {} }
      }
      const transports = { own: { connect, listen: odd.rejects } }
      if (sort === 'node') nodeOf(t, 'a', { limits, transports, connect: 'own://b' })
      else if (sort === 'stayConnected') stayConnected(nodeOf(t, 'a', { limits }).store, connect)
      else if (sort === 'groups') {
        const groups = await createGroups({ folder: scratchFolder(), limits, connect: 'own://b', transports })
        t.teardown(() => groups.close())
      } else {
        const rooms = await createRooms({ host: 'a', journal: scratchFolder(), limits })
        t.teardown(() => rooms.close())
        t.equal(await rooms.connect('own://b', { transports }).ready({ timeoutMs: 5 }).catch(codeOf), 'ERR_TIMEOUT')
      }
      await until('the dials had gone on', () => dials > 9)
    })
  }
}

withOddFailures('warns when the functions of groups fail', async (t, { rejects, throws, warnings }) => {
  const groups = await createGroups({ folder: scratchFolder(), connect: rejects, options: rejects, debug: throws })
  t.teardown(() => groups.close())
  await groups.create().catch((error: unknown) => t.notOk(error instanceof TypeError))
  await until(
    'both had warned',
    () => [/option debug/, /^(the group|groups:)/].every((one) => warnings.some((text) => one.test(text)))
  )
})

withOddFailures('answers with ERR_ANSWER, and warns, when the handler of questions fails', async (t, { rejects, warnings }) => {
  const network = memory()
  memberOf(t, network, 'b').answer(rejects)
  const asker = memberOf(t, network, 'a', { connect: 'memory://b' })
  await asker.ready()
  t.deepEqual([await asker.ask('b', 1).catch(codeOf), warnings.length], ['ERR_ANSWER', 1])
})

withOddFailures('refuses a WebSocket when admit fails', async (t, { rejects }) => {
  const hub = nodeOf(t, 'hub', { listen, transports: { ws: ws({ admit: rejects }) } })
  await listening(hub)
  const [, { error }] = await next(nodeOf(t, 'a', { connect: String(hub.info()) }), 'backoff')
  t.equal(codeOf(error), 'ERR_RIGHT')
})

withOddFailures('refuses a client, and warns, when authorize fails', async (t, { throws, warnings }) => {
  const hub = nodeOf(t, 'hub', { listen, authorize: throws })
  await listening(hub)
  const client = createClient({ connect: String(hub.info()), WebSocket })
  t.teardown(() => client.close())
  client.counter('n').subscribe(() => {})
  await until('the hub had warned', () => warnings.some((text) => text.includes('authorize')))
})

withOddFailures("answers 500, and warns, when a club's route or its stream fails", async (t, { rejects, warnings }) => {
  const publicRoutes = { 'GET /route': rejects, 'GET /stream': () => new Response(new ReadableStream({ pull: rejects })) }
  const pub = await startPub({ net: 'club', port: 0, folder: scratchFolder(), publicRoutes })
  t.teardown(() => pub.close())
  for (const path of ['/route', '/stream']) t.equal((await fetch(new URL(path, pub.invitationLink()))).status, 500)
  t.equal(warnings.filter((text) => text.includes('A request')).length, 2)
}, slow)
