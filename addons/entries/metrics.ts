/**
 * Public API of `pull-gossip/metrics`: a host's metrics for Prometheus.
 */
export { collectMetrics, type MetricsOptions } from '../metrics/collect.js'
export type { MetricsRegistry } from '../metrics/registry.js'
