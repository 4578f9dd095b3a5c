/**
 * Implements `collectMetrics`, which adds a host's metrics to the app's registry.
 */
import { misuse, shown } from '../../lib/base/errors.js'
import { isObject } from '../../lib/base/json.js'
import { check, checkOptions, hasCalls, type Rule } from '../../lib/base/option-rules.js'
import type { BasicStore } from '../../lib/host/store/basic-store.js'
import type { GossipNode } from '../node/node.js'
import { HostMetrics, labelNames } from './host-metrics.js'
import { adderTo, type MetricsRegistry } from './registry.js'

/** The options of `collectMetrics`. */
export type MetricsOptions = {
  /** The registry that gets the metrics: `register` of `@prometheus-io/client` or `prom-client`, or a `new Registry()`. */
  register: MetricsRegistry
  /** Labels for all samples. The label `host` is the host's name, unless you set it here. */
  labels?: Readonly<Record<string, string | number>> | undefined
}

const registry: Rule = [
  "a registry, as from import { register } from '@prometheus-io/client'",
  (value) => hasCalls(value, ['registerMetric', 'getSingleMetric', 'removeSingleMetric'])
]

const ownLabels: Rule = [
  `an object of strings or numbers, whose names have only letters, digits and _, and are none of ${labelNames.join(', ')}`,
  (value) => isObject(value) && Object.entries(value).every(isLabel)
]

function isLabel([name, value]: [string, unknown]): boolean {
  return /^[a-z_]\w*$/i.test(name) && !labelNames.includes(name) && ['string', 'number'].includes(typeof value)
}

/**
 * Adds the Prometheus metrics of a store or a node to a registry of `@prometheus-io/client` or
 * `prom-client`, until the host closes. Call it before the host connects. Several hosts can share
 * a registry.
 *
 * @throws GossipError `ERR_OPTION`, also if the registry has a host with the same labels; or `ERR_CLOSED`.
 */
export function collectMetrics(host: BasicStore | GossipNode, options: MetricsOptions): void {
  if (!hasCalls(host?.core, ['attach', 'statistics']))
    throw misuse(`collectMetrics takes a store or a node, not ${shown(host)}`)
  // Without options, the error still says which one is missing.
  checkOptions(options ?? {}, { register: null, labels: ownLabels }, 'collectMetrics')
  check('register', registry, options?.register)
  const { core } = host
  core.checkOpen('no metrics were added')
  const { add, remove } = adderTo(options.register, { host: core.host, ...options.labels })
  const metrics = new HostMetrics(core, 'listening' in host ? host : null)
  metrics.define(add)
  core.attach({ close: remove })
}
