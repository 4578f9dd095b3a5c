/**
 * Loads the released version of the package for histories.
 */
import { released } from '../../support/released.js'
import { type Api } from './host.js'
import { type Nodes } from './packets.js'

/** Null where it cannot be built: `released.why` says why. */
export async function releasedApi(): Promise<Api & Nodes | null> {
  const { project } = released
  if (project === null) return null
  const { createNode, memory } = await project.load<Nodes>('./node')
  return { ...await project.load<object>('.'), ...await project.load<object>('./sim'), createNode, memory } as Api & Nodes
}
