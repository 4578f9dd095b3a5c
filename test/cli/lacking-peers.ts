/**
 * Starts a host whose peers lack its changes for different reasons.
 */
import type { Test } from 'tape'
import { createNode } from '../../addons/entries/node.js'
import { served } from '../support/requests.js'

/** A host name that must be shown as text. */
export const markup = '<b>away</b>\u202e'

/** The peer `markup` is not connected, `full` refuses all changes, and `good` accepts them. */
export async function hostWithLackingPeers(t: Test, name: string): Promise<{ url: string; port: number; uri: string }> {
  const { host, url, port } = await served(t, name, '--http-write', '--listen', 'tcp://127.0.0.1:0', '--expect', markup)
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  const full = createNode({ host: 'full', connect: uri, limits: { cellsMax: 1 } })
  full.store.counter('filler').increment()
  const good = createNode({ host: 'good', connect: uri })
  t.teardown(() => Promise.all([full.close(), good.close()]))
  await Promise.all([full.ready(), good.ready()])
  return { url, port, uri }
}
