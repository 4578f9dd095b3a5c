/**
 * Tests the lines of a host's log about writes that do not arrive.
 */
import test from 'tape'
import { eventually as until } from '../support/deadline.js'
import { createNode, type GossipNode } from '../../addons/entries/node.js'
import { createStore, link, type Store } from '../../index.js'
import { createKeys, signed } from '../../addons/entries/signed.js'
import { Terminal } from '../../cli/common/terminal.js'
import { HostLog } from '../../cli/host/log.js'
import { obstacleLinesMax } from '../../cli/host/obstacle-log.js'
import { join } from '../support/stores.js'

type Line = { event: string; identity?: string; obstacle?: string; why?: string }

/** A pub with small shares, and the JSON lines of its log. */
async function startPub(follow: [] | 'all' = []): Promise<{ pub: GossipNode; lines: Line[] }> {
  const pub = createNode({
    signed: await signed({ keys: await createKeys(), follow }),
    net: 'here',
    limits: { authorBytesMax: 5_000 }
  })
  const lines: Line[] = []
  const write = (text: string): boolean => lines.push(JSON.parse(text) as Line) > 0
  void new HostLog(pub, new Terminal(true, { write, isTTY: false, columns: 80 }), false)
  return { pub, lines }
}

test('names each identity that waits to be followed once, and stops at its limit', { timeout: 60_000 }, async (t) => {
  const { pub, lines } = await startPub()
  const members: Store[] = []
  const keys = await Promise.all(Array.from({ length: obstacleLinesMax + 1 }, createKeys))
  for (const one of [...keys.slice(0, 1), ...keys]) {
    members.push(createStore({ signed: await signed({ keys: one, follow: [] }), net: 'here' }))
  }
  for (const member of members) link(member, pub.store)
  await until(() => lines.some(({ event }) => event === 'obstacles'))
  const named = lines.flatMap(({ event, identity }) => (event === 'unfollowed' ? [identity] : []))
  t.deepEqual([named.length, new Set(named).size], [obstacleLinesMax, obstacleLinesMax])
  t.ok(named.every((identity) => keys.some(({ id }) => id === identity)))
  t.notOk(lines.some(({ event }) => event === 'obstacle'), 'a pub that writes nothing needs no followers')
  await Promise.all([pub.close(), ...members.map((member) => member.close())])
})

test('names a peer that does not follow this host when this host writes after the connect', { timeout: 60_000 }, async (t) => {
  const { pub, lines } = await startPub()
  const member = createStore({ signed: await signed({ keys: await createKeys(), follow: [] }), net: 'here' })
  link(member, pub.store)
  await until(() => lines.some(({ event }) => event === 'unfollowed'))
  pub.store.counter('n').increment()
  await until(() => lines.some(({ event }) => event === 'obstacle'))
  t.deepEqual(lines.flatMap(({ obstacle }) => obstacle ?? []), ['unfollowed'])
  await Promise.all([pub.close(), member.close()])
})

test('logs a refusal when the pub does not expect the member', { timeout: 60_000 }, async (t) => {
  const { pub, lines } = await startPub('all')
  const member = createStore({ signed: await signed({ keys: await createKeys(), follow: [] }), net: 'here' })
  member.register('post').write('x'.repeat(10_000))
  join(member.createStream(), pub.store.createStream())
  await until(() => lines.some(({ event }) => event === 'refusal'))
  t.ok(lines.some(({ why }) => why?.includes(`${member.host} (share)`)))
  t.ok(pub.store.coherent)
  await Promise.all([pub.close(), member.close()])
})
