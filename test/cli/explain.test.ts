/**
 * Tests that `pull-gossip explain` prints why each host lacks the changes of a name.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type Test } from 'tape'
import type { Explanation } from '../../lib/host/store/explain-name.js'
import { holds, says } from '../support/built.js'
import { post, read } from '../support/requests.js'
import { hostWithLackingPeers, markup } from './lacking-peers.js'

const reasonsIn = (out: string): string[] => out.split('\n').filter((line) => line.includes('acknowledged'))

test('prints one sentence for each host and reason when peers lack changes', async (t) => {
  const { port } = await hostWithLackingPeers(t, 'explains')
  await post(port, '/sets/online', { add: ['ann', 'bob', 'cy'] })
  const expected = [`${markup} disconnected`, 'full refused']
  const codesOf = (value: Explanation[]): string[][] => (
    value.flatMap(({ cells }) => cells.map(({ pending }) => pending.map(({ host, why }) => `${host} ${why}`).sort()))
  )
  await holds(
    t,
    'explains',
    '/explain/online',
    (value: Explanation[]) => codesOf(value).every((codes) => codes.join() === expected.join())
  )
  t.deepEqual(reasonsIn(await says(t, ['explain', 'online', '--host', 'explains'])), [
    '  <b>away</b>\\u202e has not acknowledged 3 of 3 changes: The peer is expected, but it is not connected. (disconnected)',
    '  full has not acknowledged 3 of 3 changes: The change was sent, but the peer refused changes, perhaps this one. (refused)'
  ])
  const json = JSON.parse(await says(t, ['explain', 'online', '--json', '--host', 'explains'])) as { value: Explanation[] }
  t.deepEqual(codesOf(json.value), [expected, expected, expected], '--json has the codes of each cell')
  t.deepEqual((await read<typeof json>(port, '/explain/online')).value, json.value, 'HTTP has the same')
})

/** Runs the command against a server whose answer has one cell for each of `cells`. */
async function explainedFrom(t: Test, cells: object[]): Promise<string[]> {
  const cell = { author: 'alpha~1', seq: 1, part: '', expire: null, body: [1, 0], heldBy: [], lackedBy: ['beta'] }
  const value = [{
    kind: 'counter',
    name: 'calls',
    phase: 'live',
    expire: null,
    cells: cells.map((more) => ({ ...cell, ...more })),
    refused: []
  }]
  const server = createServer((_, response) => {
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ name: 'calls', value, coherent: true }))
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return reasonsIn(await says(t, ['explain', 'calls', '--url', `http://127.0.0.1:${(server.address() as AddressInfo).port}`]))
}

test('prints each reason of a host, and the code alone when a later version added it', async (t) => {
  const cells = ['forbidden', 'constructor', 'forbidden'].map((why) => ({ pending: [{ host: 'beta', why }] }))
  t.deepEqual(await explainedFrom(t, [...cells, { lackedBy: [], pending: [] }]), [
    '  beta has not acknowledged 2 of 4 changes: The peer may not read this name. (forbidden)',
    '  beta has not acknowledged 1 of 4 changes: This program is too old to describe the reason. (constructor)'
  ])
})
