/**
 * Runs a member of a mesh in its own process, and sends what it knows after each change.
 */
import { connect, createServer } from 'node:net'
import { createNode, type NodeOptions } from '../../../addons/entries/node.js'

/** With `hasSidecar`, a proxy takes connections at port 5000, and passes them on over the loopback. */
export type Start = NodeOptions & { hasSidecar?: boolean }

/** The hosts that have a link, and the addresses of each member. */
export type Known = { linked: string[]; uris: Record<string, string[]> }

const { hasSidecar = false, ...options } = JSON.parse(process.argv[2] ?? '') as Start
const node = createNode({ mesh: true, key: 'the key of this test', ...options }).on('backoff', () => {})

function tell(): void {
  const linked = node.peers().filter(({ connected }) => connected).map(({ host }) => host).sort()
  process.send?.({ linked, uris: Object.fromEntries(node.members().map(({ host, uris }) => [host, uris])) } satisfies Known)
}

for (const event of ['member', 'connect', 'reconnect', 'disconnect'] as const) node.on(event, tell)
process.on('disconnect', () => process.exit())
if (hasSidecar) {
  createServer((outer) => {
    const inner = connect(4_000, '127.0.0.1')
    for (const socket of [inner, outer]) socket.on('error', () => {})
    outer.pipe(inner).pipe(outer)
  }).listen(5_000)
}
