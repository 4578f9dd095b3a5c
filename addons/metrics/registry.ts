/**
 * Puts metrics into a registry of `@prometheus-io/client`, or of `prom-client`, its former name.
 *
 * Neither package is imported, because each has its own global registry, and an app may use either.
 * A registry asks a metric only for its name, `get` and `reset`.
 */
import { misuse, shown } from '../../lib/base/errors.js'

/** A `Registry` of `@prometheus-io/client` or `prom-client`. */
export type MetricsRegistry = {
  registerMetric(metric: never): void
  getSingleMetric(name: string): unknown
  removeSingleMetric(name: string): void
}

export type Labels = Readonly<Record<string, string | number>>

/** A null value is not known, and is left out of a scrape. */
export type Sample = { labels: Labels; value: number | null }

/** The value of a metric without labels, or its samples. */
type Reading = number | null | Sample[]

type Read = () => Reading | Promise<Reading>

/** Adds one metric, which is a counter if its name ends in `_total`. Samples with the same labels add up. */
export type Add = (name: string, help: string, read: Read) => void

/** One metric of all hosts that share a registry. */
class SharedMetric {
  readonly aggregator = 'sum'
  readonly type: 'counter' | 'gauge'
  /** Each host has its sorted labels as its key. */
  readonly hosts = new Map<string, { labels: Labels; read: Read }>()

  /** A registry for OpenMetrics shortens a counter's `name`. */
  constructor(public name: string, readonly help: string) {
    this.type = name.endsWith('_total') ? 'counter' : 'gauge'
  }

  async get(): Promise<object> {
    const sums = new Map<string, { labels: Labels; value: number }>()
    // No host waits for another, so a scrape reads all metrics of a host at the same moment.
    const hosts = await Promise.all([...this.hosts.values()].map(async (host) => [host, await host.read()] as const))
    for (const [host, reading] of hosts) {
      for (const sample of Array.isArray(reading) ? reading : [{ labels: {}, value: reading }]) {
        if (sample.value === null) continue
        const labels = { ...sample.labels, ...host.labels }
        const key = JSON.stringify(labels)
        sums.set(key, { labels, value: sample.value + (sums.get(key)?.value ?? 0) })
      }
    }
    const { name, help, type, aggregator } = this
    return { name, help, type, aggregator, values: [...sums.values()] }
  }

  /** Each scrape reads the hosts, so there is nothing to reset. */
  reset(): void {}
}

/**
 * Returns the functions that add one host's metrics to a registry, and remove them all.
 *
 * `add` throws `ERR_OPTION` if the registry has that metric with the same labels.
 */
export function adderTo(registry: MetricsRegistry, labels: Labels): { add: Add; remove: () => void } {
  const key = JSON.stringify(Object.entries(labels).map(([name, value]) => `${name}=${value}`).sort())
  const added = new Map<string, SharedMetric>()
  const add: Add = (suffix, help, read) => {
    const name = `pull_gossip_${suffix}`
    // `instanceof` would miss a metric from the package's other module format.
    const known = registry.getSingleMetric(name) as Partial<SharedMetric> | undefined
    const metric = known?.hosts === undefined ? new SharedMetric(name, help) : known as SharedMetric
    if (metric.hosts.has(key)) {
      throw misuse(
        `this registry already has the metrics of ${shown(labels['host'])}: call collectMetrics once for each store, ` +
          'and pass the option labels if two stores have the same host name'
      )
    }
    if (metric !== known) registry.registerMetric(metric as never)
    metric.hosts.set(key, { labels, read })
    added.set(name, metric)
  }
  const remove = (): void => {
    for (const [name, metric] of added) {
      metric.hosts.delete(key)
      if (metric.hosts.size === 0 && registry.getSingleMetric(name) === metric) registry.removeSingleMetric(name)
    }
  }
  return { add, remove }
}
