/**
 * pull-gossip nodes with journals, over TCP: signed, and unsigned without audits.
 */
import type * as Nodes from '../../addons/entries/node.js'
import type * as Signed from '../../addons/entries/signed.js'
import { built } from '../built.js'
import { freePort } from '../loopback.js'
import { changesOf, Received, type Network } from './member.js'

const { createNode } = await built<typeof Nodes>('node')
const { createKeys, signed } = await built<typeof Signed>('signed')

export const networkOf = (isSigned: boolean): Network => () => async (journal) => {
  const listen = `tcp://127.0.0.1:${await freePort()}`
  const common = { net: 'bench', journal, listen }
  const node = isSigned
    // One author writes more here than the default share of an identity.
    ? createNode({
      ...common,
      signed: await signed({ keys: await createKeys(), follow: 'all' }),
      limits: { authorBytesMax: 1 << 29 }
    })
    : createNode({ ...common, host: listen, audit: false })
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
