/**
 * Tests channels: their packets stay apart, `send` says what it did, and older peers get none.
 */
import net from 'node:net'
import test, { type Test } from 'tape'
import { memory, type Channel, type GossipNode, type NodeOptions } from '../../../addons/entries/node.js'
import { listening, loopback, memberOf, next, nodeOf, told, until } from '../../support/nodes.js'
import { codeOf } from '../../support/stores.js'
import { slow } from '../../support/slow.js'

async function pairOf(t: Test, options: Partial<NodeOptions> = {}): Promise<[GossipNode, GossipNode]> {
  const network = memory()
  const b = memberOf(t, network, 'b')
  await listening(b)
  const a = memberOf(t, network, 'a', { connect: 'memory://b', ...options })
  await a.ready()
  return [a, b]
}

function eventsOf(channel: Channel, event: 'message' | 'drain' | 'lost'): unknown[][] {
  const events: unknown[][] = []
  channel.on(event, (...args: unknown[]) => events.push(args))
  return events
}

/** Plays a peer with these features over TCP. */
function peerOf(t: Test, node: GossipNode, features: string[]): { say(frame: unknown): void; heard(): string } {
  const socket = net.connect(Number(node.info()?.split(':')[2]), '127.0.0.1').on('error', () => {})
  t.teardown(() => socket.destroy())
  let text = ''
  socket.on('data', (data) => {
    text += String(data)
  })
  const say = (frame: unknown): void => {
    socket.write(`${JSON.stringify(frame)}\n\n`)
  }
  say({ v: 1, h: 'a peer', i: '1', x: 'nothing', f: features })
  say({ l: 1, keep: true })
  return { say, heard: () => text }
}

test('delivers a packet only to the channel of its name', async (t) => {
  const [a, b] = await pairOf(t)
  const [chat, jobs, plain] = [eventsOf(b.channel('chat'), 'message'), eventsOf(b.channel('jobs'), 'message'), told(b, 'message')]
  t.equal(a.channel('chat'), a.channel('chat'))
  for (const name of ['chat', 'unused', 'jobs', 'chat']) t.equal(a.channel(name).send('b', { name }), 'queued')
  a.send('b', 'plain')
  await next(b, 'message')
  t.deepEqual(chat, [['a', { name: 'chat' }], ['a', { name: 'chat' }]])
  t.deepEqual([jobs, plain], [[['a', { name: 'jobs' }]], ['message a plain']])
})

test('says for each host whether it is away or full, and emits drain after full', async (t) => {
  const [a] = await pairOf(t, { limits: { packetsMax: 2 } })
  const channel = a.channel('chat')
  const drains = eventsOf(channel, 'drain')
  t.deepEqual(channel.send(['b', 'nobody', 'b', 'b'], 1), ['queued', 'away', 'queued', 'full'])
  t.deepEqual([a.send('b', 1), a.send(['b'], 1)], [false, 0])
  await until('there is room', () => drains.length > 0)
  t.deepEqual([drains, channel.send('b', 1)], [[['b']], 'queued'])
  await a.close()
  t.equal(channel.send('b', 1), 'away')
})

test('emits lost on the channel of the packet', async (t) => {
  const node = nodeOf(t, 'a')
  const [lost, plain] = [eventsOf(node.channel('chat'), 'lost'), told(node, 'lost')]
  node.keep('b')
  t.equal(node.channel('chat').send('b', 1), 'queued')
  await node.close()
  t.deepEqual([lost, plain], [[['b', 1, false]], []])
})

test('emits the error of a listener on the node when the channel has no listener for it', async (t) => {
  const [a, b] = await pairOf(t)
  const error = new Error('from a listener')
  b.channel('chat').on('message', () => {
    throw error
  })
  a.channel('chat').send('b', 1)
  t.deepEqual(await next(b, 'error'), [error])
})

test('refuses an invalid name, receiver or packet', (t) => {
  const node = nodeOf(t, 'a')
  for (const name of ['', 'x'.repeat(65), 5]) t.throws(() => node.channel(name as string), /ERR_OPTION.*name of a channel/)
  const channel = node.channel('x'.repeat(64))
  t.throws(() => channel.send(5 as never, 1), /ERR_OPTION.*receiver/)
  t.throws(() => channel.send('b', undefined as never), /ERR_OPTION/)
  t.end()
})

test('names the channel in the field ch when the peer has the feature', slow, async (t) => {
  const node = nodeOf(t, 'node', { listen: loopback })
  await listening(node)
  const heard = eventsOf(node.channel('chat'), 'message')
  const peer = peerOf(t, node, ['node', 'channels'])
  await next(node, 'connect')
  node.channel('chat').send('a peer', 1)
  peer.say({ m: 2, ch: 'chat' })
  await until('both packets came', () => heard.length > 0 && peer.heard().includes('{"m":1,"ch":"chat"}'))
  t.deepEqual(heard, [['a peer', 2]])
  t.match(peer.heard(), /"f":\[[^\]]*"channels"/)
})

for (const frame of [{ m: 1, ch: 5 }, { m: 1, ch: 'x'.repeat(65) }, { m: 1, ch: 'chat', q: 1 }]) {
  test(`ends the link when a peer sends ${JSON.stringify(frame).slice(0, 30)}`, async (t) => {
    const node = nodeOf(t, 'node', { listen: loopback })
    await listening(node)
    const peer = peerOf(t, node, ['node', 'channels'])
    await next(node, 'connect')
    peer.say(frame)
    t.equal(codeOf((await next(node, 'disconnect'))[1]), 'ERR_FRAME')
  })
}

test('sends no packet of a channel when the peer lacks the feature', slow, async (t) => {
  const node = nodeOf(t, 'node', { listen: loopback })
  await listening(node)
  const channel = node.channel('chat')
  const lost = eventsOf(channel, 'lost')
  node.keep('a peer')
  t.deepEqual([channel.send('a peer', 1), channel.send('a peer', 2), node.send('a peer', 3)], ['queued', 'queued', true])
  const peer = peerOf(t, node, ['node'])
  await until('the plain packet came', () => peer.heard().includes('{"m":3}'))
  t.deepEqual(lost, [['a peer', 1, false], ['a peer', 2, false]])
  t.equal(channel.send('a peer', 4), 'refused')
  t.notOk(peer.heard().includes('"ch"'))
})
