/**
 * Serves `/metrics`: the metrics that every node has (addons/metrics), and those that only the CLI knows.
 */
import type { Add } from '../../../addons/metrics/registry.js'
import { atPath, type Route } from '../answer.js'
import { scraperOf } from '../prometheus.js'
import type { HostStateWatch } from '../state/host-state.js'

export function metricsRoute(watch: HostStateWatch): Route {
  const scrape = scraperOf(watch.node.host, () => watch.expiry, (add) => {
    addOwnMetrics(add, watch)
    watch.metrics.define(add)
  })
  return atPath('metrics', scrape)
}

function addOwnMetrics(add: Add, watch: HostStateWatch): void {
  const { busBuffer, departed } = watch
  add('files_applied', '1 while the key file and the follow file are in use, 0 while one of them is wrong.', () => {
    return Number((watch.keyFault ?? watch.pub?.fault ?? null) === null)
  })
  add('names', 'Names in the store.', async () => {
    await watch.directory.current()
    return watch.directory.sizes().map(([kind, value]) => ({ labels: { kind }, value }))
  })
  add('departed_bytes', 'Held bytes of authors that have neither run nor written for an hour.', () => departed.bytes)
  add('bus_emitted_events_total', 'Events emitted through this host.', () => busBuffer.emitted)
  add('bus_heard_events_total', 'Events heard by this host, including those emitted through it.', () => busBuffer.heard)
  add('bus_missed_events_total', 'Events that were dropped everywhere before they came here.', () => busBuffer.missed)
  add('bus_dropped_events_total', 'Events that were dropped here before an absent host got them.', () => busBuffer.dropped)
}
