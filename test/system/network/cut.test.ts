/**
 * Measures how soon two nodes in network namespaces replicate again after a silent partition.
 *
 * CUT_MS=30000 runs a partition of that length with the default limits, and prints the result.
 */
import { once } from 'node:events'
import { setTimeout as ms } from 'node:timers/promises'
import test from 'tape'
import type { Limits } from '../../../index.js'
import { lack } from '../../support/lack.js'
import { Network, probe } from './network.js'
import type { NodeStart, NodeTold } from './node.js'

const machine = await probe()
const skip = lack('missing' in machine ? machine.missing : null)

const asked = process.env['CUT_MS']
/** TCP retransmits 12.6 s after the first lost frame, and next after 25.4 s. */
const cutMs = Number(asked ?? 13_500)
const limits: Partial<Limits> = asked === undefined ? { pingMs: 500, dialMs: 1_000, probeMs: 500, backoffMsMax: 500 } : {}
const healMsMax = asked === undefined ? 6_000 : 15_000
const port = 4_000

test('replicates again long before TCP would retransmit when a partition heals', { skip }, async (t) => {
  const network = await Network.open(new Map([['a', null], ['b', null]]), 'none')
  t.teardown(() => network.close())
  const heard = { a: 0, b: 0 }
  const start = async (host: 'a' | 'b', more: Partial<NodeStart>): Promise<void> => {
    const other = host === 'a' ? 'b' : 'a'
    const node = network.start(host, 'node', { host, limits, countMs: 50, ...more } satisfies NodeStart)
    t.teardown(() => {
      node.kill('SIGKILL')
    })
    let count = 0
    node.on('message', (told: NodeTold) => {
      const now = told.type === 'counts' ? told.counts[other] ?? 0 : 0
      // Record when a change of the other node last arrived.
      if (told.type === 'counts' && now > count) heard[host] = told.at
      count = Math.max(count, now)
    })
    if (more.listen !== undefined) await once(node, 'message')
  }
  await start('a', { listen: `tcp://${network.addressOf('a')}:${port}` })
  await start('b', { connect: `tcp://${network.addressOf('a')}:${port}` })
  while (heard.a === 0 || heard.b === 0) await ms(20)
  network.split('b')
  await ms(cutMs)
  const healedAt = Date.now()
  t.ok(Math.max(heard.a, heard.b) < healedAt - cutMs / 2, 'nothing came through')
  network.heal()
  while (Math.min(heard.a, heard.b) < healedAt && Date.now() < healedAt + 2 * healMsMax) await ms(20)
  const tookMs = Math.min(heard.a, heard.b) - healedAt
  t.ok(tookMs > 0 && tookMs <= healMsMax, `a cut of ${cutMs} ms was over ${tookMs} ms after it was healed`)
})
