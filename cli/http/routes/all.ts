/**
 * Assembles the routes of a host. HTTP and the Unix socket use the same routes.
 */
import { watchersMax } from '../../common/limits.js'
import { version } from '../../common/version.js'
import { addedRoutes, signedRefusals } from './added-kinds.js'
import { assetRoute } from './assets.js'
import { atPath, Refusal, type Route } from '../answer.js'
import { openApiOf } from '../api/openapi.js'
import { refuseUnused } from '../unused-parameters.js'
import { batchRoute } from './batch.js'
import { busRoutes } from './bus.js'
import { withIdentities } from './by-identity.js'
import { deleteNamesRoute } from './deletion.js'
import { eventRoute } from './events.js'
import { expiringRoutes } from './expiring.js'
import { namesRoute } from './names.js'
import { foldersRoute } from './folders.js'
import { followsRoute } from './follows.js'
import { factRoutes } from './status.js'
import { membersRoute } from './members.js'
import { metricsRoute } from './metrics.js'
import { isClosed, journalFault, probeRoute } from './probes.js'
import { valueRoutes } from './values.js'
import { viewRoute } from './page-snapshots.js'
import type { HostStateWatch } from '../state/host-state.js'

export function routesOf(watch: HostStateWatch): Route[] {
  let watchers = 0
  const enter = (): () => void => {
    if (watchers >= watchersMax) throw new Refusal(503, `${watchersMax} streams are open already; close one first.`)
    watchers += 1
    return () => {
      watchers -= 1
    }
  }
  return [
    refuseUnused,
    probeRoute(
      () => isClosed(watch.node),
      () => journalFault(watch.node) !== null,
      () => watch.node.listening.clients?.isUnready() === true
    ),
    deleteNamesRoute(watch),
    ...factRoutes(watch),
    namesRoute(watch),
    foldersRoute(watch),
    followsRoute(watch),
    ...valueRoutes(watch.node.store).map((route) => withIdentities(watch, route)),
    ...watch.pub === null ? [] : signedRefusals(),
    ...addedRoutes(watch.node.store),
    ...expiringRoutes(watch.node.store),
    batchRoute(watch.node.store),
    membersRoute(watch.node),
    ...busRoutes(watch, enter),
    eventRoute(watch, enter),
    viewRoute(watch, enter),
    metricsRoute(watch),
    atPath('openapi.json', () => ({ json: openApiOf(version) })),
    assetRoute()
  ]
}
