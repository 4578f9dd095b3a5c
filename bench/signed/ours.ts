/**
 * Signed pull-gossip nodes with journals, over TCP.
 */
import type * as Nodes from '../../addons/entries/node.js'
import type * as Signed from '../../addons/entries/signed.js'
import { built } from '../built.js'
import { freePort } from '../loopback.js'
import { changesOf, Received, type Network } from './member.js'

const { createNode } = await built<typeof Nodes>('node')
const { createKeys, signed } = await built<typeof Signed>('signed')

export const network: Network = () => async (journal) => {
  const listen = `tcp://127.0.0.1:${await freePort()}`
  const node = createNode({
    net: 'bench',
    journal,
    listen,
    signed: await signed({ keys: await createKeys(), follow: 'all' }),
    // One author writes more here than the default share of an identity.
    limits: { authorBytesMax: 1 << 29 }
  })
  await node.ready()
  const received = new Received()
  node.store.on('change', received.add)
  return {
    received,
    write(from, count) {
      for (const { name, plus } of changesOf(from, count)) node.store.counter(name).increment(plus)
    },
    listen: () => Promise.resolve(listen),
    connect: (address) => Promise.resolve(node.connect(address))
  }
}
