/**
 * Runs a member of a mesh in a namespace. It answers each order of its parent with its state.
 *
 * network.ts starts it as `member.ts <NodeOptions as JSON>`.
 */
import { createNode, type NodeOptions } from '../../lib/node/index.js'

export type MemberOrder = { add?: number; remove?: string[] }

export type MemberState = { total: number; coherent: boolean; there: string[]; missing: string[] }

const node = createNode({ ...JSON.parse(process.argv[2] ?? '') as NodeOptions, mesh: true, expect: 'all' })
const calls = node.store.counter('calls')
const hostsThatAre = (wanted: string): string[] => node.members().filter(({ state }) => state === wanted).map(({ host }) => host)

process.on('message', ({ add, remove = [] }: MemberOrder) => {
  if (add !== undefined) calls.increment(add)
  for (const host of remove) node.remove(host)
  const { value: total, coherent } = calls.read()
  process.send?.({ total, coherent, there: hostsThatAre('there'), missing: hostsThatAre('missing') } satisfies MemberState)
})
// Exit when the parent process is gone.
process.on('disconnect', () => process.exit(0))
