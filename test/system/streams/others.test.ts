/**
 * Runs the stream through the codecs and over the networks of other packages, on loopback.
 */
import { existsSync } from 'node:fs'
import test from 'tape'
import { connectionOf, replicate } from '../../../lib/adapters/stream/index.js'
import { carries } from '../../support/carried.js'
import { lack } from '../../support/lack.js'
import { pair } from '../../support/loopback.js'
import type * as Stacks from './stacks.mjs'

const folder = new URL('../../../test/system/streams/', import.meta.url)
const isInstalled = existsSync(new URL('node_modules', folder))
const skip = lack(
  isInstalled ? null : 'the packages of test/system/streams are not installed: npm ci --prefix test/system/streams'
)
const stacks = () => import(new URL('stacks.mjs', folder).href) as Promise<typeof Stacks>

for (const codec of ['cbor-x', '@msgpack/msgpack', 'bipf', 'pull-ndjson']) {
  test(`replicates text that is not ASCII through ${codec}`, { skip }, async (t) => {
    const { pipeThrough } = await stacks()
    // Small messages end inside characters.
    const ends = Object.values(await pair(t)).map((socket) => connectionOf(socket, { messageBytesMax: 1_001 }))
    await carries(
      t,
      (...sides) => sides.forEach(({ store, onEnd }, i) => pipeThrough(codec, store.createStream({ onEnd }), ends[i]))
    )
  })
}

for (const network of ['secretHandshake', 'streamx', 'itPipe', 'libp2p2', 'libp2p3', 'hyperswarm'] as const) {
  const isExample = network === 'libp2p3' || network === 'hyperswarm'
  const lacking = isExample && !existsSync(new URL('../../../example/networks/node_modules/libp2p', folder))
    ? 'the packages of example/networks are not installed: npm ci --prefix example/networks'
    : network === 'libp2p3' && !('withResolvers' in Promise)
    ? 'libp2p 3 needs Node 22'
    : null
  test(`replicates, and ends cleanly, over ${network}`, { skip: skip || lack(lacking) }, async (t) => {
    const { [network]: join } = await stacks()
    await carries(t, async (...sides) => {
      const close = await join((i, carrier) => replicate(sides[i].store, carrier, { onEnd: sides[i].onEnd }))
      t.teardown(close)
    })
  })
}
