/**
 * Signed gossipsub. It stores nothing, so a newcomer gets nothing.
 */
import { signed } from '../systems/gossipsub.js'
import { changesOf, Received, type Network } from './member.js'

export const network: Network = () => async (folder) => {
  const host = await signed(folder.slice(-8))
  const received = new Received()
  host.onNews = received.add
  return {
    received,
    async write(from, count) {
      await host.joined()
      for (const { name, plus } of changesOf(from, count)) host.add(name, plus)
      await host.drained()
    },
    listen: async () => String(await host.listen()),
    connect: (port) => host.connect(Number(port))
  }
}
