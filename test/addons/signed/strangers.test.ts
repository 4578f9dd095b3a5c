/**
 * Tests what a stranger must not achieve at a signed host, beyond the stories.
 */
import test from 'tape'
import { once } from 'node:events'
import { WebSocket } from 'ws'
import { createNode } from '../../../addons/entries/node.js'
import { forwardingChannel } from '../../../addons/client/messages.js'
import { signed } from '../../../addons/entries/signed.js'
import { Clock } from '../../support/clock.js'
import { listening } from '../../support/nodes.js'
import { ann, bob, eve, give, Hand, hostOf, link, net, record, refusalsOf, seal } from './hosts.js'

const evil = `${eve.id}/e~1`

test('keeps no name or part of a refused change when that is over its limit', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, ann, { limits: { nameBytesMax: 100, partBytesMax: 100 } })
  const refusals = refusalsOf(host)
  const forged = (seq: number, name: number, part: number) =>
    seal(eve, `${bob.id}/b~1`, 'set', [{ seq, name: 'n'.repeat(name), part: '='.repeat(part), body: [seq, {}] }])
  new Hand(clock, host, eve).send(forged(1, 100, 100), forged(2, 101, 1), forged(3, 1, 101))
  t.deepEqual(refusals, { signature: 1, name: 1, part: 1 })
  t.deepEqual([...host.replica.sessions].flatMap((session) => session.refusals.all().map(({ seq }) => seq)), [1])
  t.end()
})

test('keeps nothing of an identity when a listener blocks it in the middle of a message', (t) => {
  const clock = new Clock()
  const host = hostOf(clock, ann)
  const rows = [1, 2, 3].map((seq) => ({ seq, name: `n${seq}`, body: 1 }))
  const block = (): void => host.me.block(eve.id)
  host.on('change', block)
  const hand = new Hand(clock, host, eve).send(seal(eve, evil, 'counter', rows))
  t.deepEqual([...host.me.usage()], [])
  host.off('change', block)
  host.me.follow(eve.id)
  hand.send(seal(eve, evil, 'counter', rows))
  t.deepEqual(rows.map(({ name }) => host.counter(name).value), [1, 1, 1])
  t.end()
})

// A relay that reaches two devices can forward their proofs, and then send packets as one of them.
test('signs no write that a peer passes on, also when the peer has its identity', async (t) => {
  const deviceOf = async (options: object) =>
    createNode({ ...options, signed: await signed({ keys: ann.keys, follow: [] }), net })
  const server = await deviceOf({ listen: 'ws://127.0.0.1:0' })
  await listening(server)
  const other = await deviceOf({ connect: server.info() })
  const socket = new WebSocket(server.info() ?? '', 'pull-gossip.client.1')
  t.teardown(async () => {
    socket.terminate()
    await Promise.all([other.close(), server.close()])
  })
  const [[first]] = await Promise.all([once(socket, 'message'), new Promise((resolve) => other.store.once('sync', resolve))])
  const { visit, server: table } = JSON.parse(String(first)) as { visit: string; server: string }
  const arrived = new Promise((resolve) => server.on('message', resolve))
  other.channel(forwardingChannel).send(server.store.host, { id: 1, do: [visit, table, 0, 1, [['counter', 'n', 7]]] })
  other.send(server.store.host, 'last')
  await arrived
  t.equal(server.store.counter('n').value, 0)
})

test('keeps and sends no value of a register when another device has overwritten it', (t) => {
  const clock = new Clock()
  const [laptop, phone, pub] = [hostOf(clock, ann), hostOf(clock, ann), hostOf(clock, bob)]
  for (const name of ['edited', 'cleared']) laptop.register(name).write('old')
  pub.register('edited').write('his')
  const old = record(clock, laptop)
  link(laptop, pub)
  link(phone, pub)
  clock.run(100)
  phone.register('edited').write('new')
  phone.register('cleared').clear()
  clock.run(100)
  for (const host of [laptop, phone, pub]) {
    give(clock, host, old)
    const values = record(clock, host).flatMap(({ c }) => c.flatMap((body) => (body as unknown[]).slice(1)))
    t.deepEqual(values.sort(), ['his', 'new'])
  }
  t.end()
})
