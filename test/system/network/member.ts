/**
 * Runs a member of a mesh in a namespace. It answers each order of its parent with its state.
 *
 * network.ts starts it as `member.ts <NodeOptions as JSON>`.
 */
import { createNode, type NodeOptions } from '../../../addons/entries/node.js'

export type MemberOrder = { add?: number; remove?: string[] }

export type MemberState = { total: number; there: string[]; doubts: string[] }

const node = createNode({ ...JSON.parse(process.argv[2] ?? '') as NodeOptions, mesh: true, expect: 'all' })
const calls = node.store.counter('calls')

process.on('message', ({ add, remove = [] }: MemberOrder) => {
  if (add !== undefined) calls.increment(add)
  for (const host of remove) node.remove(host)
  const there = node.members().filter(({ state }) => state === 'there').map(({ host }) => host)
  // The host of `connect` is disconnected, where other members are missing.
  const doubts = node.store.doubts().map((
    { host, why }
  ) => (['missing', 'disconnected', 'silent'].includes(why) ? host : `${host} ${why}`))
  process.send?.({ total: calls.value, there, doubts: doubts.sort() } satisfies MemberState)
})
// Exit when the parent process is gone.
process.on('disconnect', () => process.exit(0))
