/**
 * Tests lists of addresses and hosts as they come from the environment.
 */
import test from 'tape'
import type { NodeOptions } from '../../../addons/entries/node.js'
import { Fleet, uriOf } from './mesh/fleet.js'

const never = (): Promise<never> => new Promise(() => {})

function awaited(options: Partial<NodeOptions>): string[] {
  return new Fleet(1, {}).start('a', options).store.doubts().map(({ host }) => host)
}

test('skips blank entries, and splits at commas between addresses', (t) => {
  const [b, c] = [uriOf(2), uriOf(3)]
  for (const connect of ['', ' ', ',', [''], [['']]]) t.deepEqual(awaited({ connect }), [], JSON.stringify(connect))
  for (const connect of [`${b},${c}`, `${b}, ${c},`, [b, '', c, ' '], [[b, ''], c], '10.0.0.2,10.0.0.3:4000']) {
    t.deepEqual(awaited({ connect }).map((uri) => uri.replace(/(\.\d)$/, '$1:4000')), [b, c], JSON.stringify(connect))
  }
  const transports = { ws: { listen: never, connect: never } }
  t.deepEqual(awaited({ connect: 'ws://b/gossip,ws://c/gossip,', transports, listen: [] }), ['ws://b/gossip', 'ws://c/gossip'])
  t.end()
})

/** Returns the addresses that a node dials. */
async function dialled(connect: string): Promise<string[]> {
  const [fleet, uris] = [new Fleet(1, {}), new Set<string>()]
  const transport = { listen: never, connect: (uri: string) => (uris.add(uri), never()) }
  fleet.start('a', { connect, listen: [], transports: { ws: transport, wss: transport, unix: transport } })
  await fleet.run(1_000)
  return [...uris].sort()
}

test('splits at a comma before another address, also after a query or the path of a socket', async (t) => {
  const lists = [
    ['wss://a/?t=1', 'wss://b/?t=2'],
    ['unix:///run/a.sock', 'unix:///run/b.sock', 'ws://c/'],
    ['wss://a/?t=1,2', 'wss://b/?t=3,4']
  ]
  for (const list of lists) for (const text of [list.join(), `${list.join(', ')},`]) t.deepEqual(await dialled(text), list, text)
})

test('dials one address when its token, its path or a list in its query has a comma', async (t) => {
  const uris = ['wss://a/?t=1,2,', 'unix:///run/a,b.sock', 'wss://a/?to=wss://b,wss://c', 'wss://a/?scope=id,https://b/read']
  for (const uri of uris) t.deepEqual(await dialled(uri), [uri])
})

test('expects no host for a blank entry of expect', (t) => {
  t.deepEqual([awaited({ expect: ''.split(',') }), awaited({ expect: 'b,c, '.split(',') })], [[], ['b', 'c']])
  t.end()
})

test('keeps a comma that belongs to a path, a query or a password', (t) => {
  const shown = { 'tcp://a/b,c': 'tcp://a/b,c', 'tcp://a?b=c,d': 'tcp://a', 'tcp://a:b,c@d': 'tcp://d' }
  for (const [connect, host] of Object.entries(shown)) t.deepEqual(awaited({ connect }), [host])
  t.end()
})

test('takes a blank listen or advertise as not given', async (t) => {
  const fleet = new Fleet(1)
  const [a, b] = [fleet.start('a', { listen: '' }), fleet.start('b', { listen: `${uriOf(2)},`, advertise: '' })]
  await fleet.run(10)
  t.deepEqual([a.info(), b.members()[0]?.uris], [null, [uriOf(2)]])
})
