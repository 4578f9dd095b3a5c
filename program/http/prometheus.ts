/**
 * Writes metrics in the text format of Prometheus, with those that every host has.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Registry } from 'prom-client'
import { version } from '../common/version.js'
import type { Expiry } from '../host/certificates.js'

/** One sample of a metric. */
type Reading = { labels: Record<string, string>; value: number }

/** The default metrics of prom-client, and ours. */
type Registries = { ofProcess: Registry; registry: Registry }

/** Adds one metric. */
export type Add = (name: string, help: string, labelNames: readonly string[], read: () => Reading[] | Promise<Reading[]>) => void

/** Returns a function that answers a scrape. The first scrape loads prom-client, and calls `define`. */
export function scraperOf(
  host: string,
  expiry: () => Expiry | null,
  define: (add: Add) => void
): () => Promise<{ type: string; text: string }> {
  let made: Promise<Registries> | null = null
  const make = async (): Promise<Registries> => {
    const { collectDefaultMetrics, Gauge, Registry } = await import('prom-client')
    const registry = new Registry()
    const add = adder(registry, Gauge)
    registry.setDefaultLabels({ host })
    const ofProcess = new Registry()
    ofProcess.setDefaultLabels({ host })
    collectDefaultMetrics({ register: ofProcess })
    add('info', 'Always 1; the label says which version runs.', ['version'], () => [{ labels: { version }, value: 1 }])
    // Without a label, prom-client would report 0 when there is no certificate.
    add(
      'certificate_expires_seconds',
      'When the first certificate of this host expires, in seconds since 1970.',
      ['file'],
      () => {
        return [expiry() ?? []].flat().map(({ file, at }) => ({ labels: { file }, value: at / 1_000 }))
      }
    )
    define(add)
    return { ofProcess, registry }
  }
  return async () => {
    made ??= make().catch((error: unknown) => {
      made = null
      throw error
    })
    const { ofProcess, registry } = await made
    const texts: string[] = []
    // Several of these walk all sockets, so each gets a turn of its own.
    for (const { name } of ofProcess.getMetricsAsArray()) {
      await nextTurn()
      texts.push(await ofProcess.getSingleMetricAsString(name))
    }
    texts.push(await registry.metrics())
    // Before the first sample, prom-client writes "Nan", or the largest int64 as the minimum.
    return { type: registry.contentType, text: texts.join('\n\n').replace(/ (?:Nan|9223372036\.\d+)$/gm, ' NaN') }
  }
}

/** A prom-client counter cannot be set. So a `_total` metric is a gauge with its type changed. */
function adder(registry: Registry, Gauge: typeof import('prom-client').Gauge): Add {
  return (name, help, labelNames, read) => {
    const metric = new Gauge({
      name: `pull_gossip_${name}`,
      help,
      labelNames: [...labelNames],
      registers: [registry],
      async collect() {
        const readings = await read()
        this.reset()
        // Readings with the same labels add up.
        for (const { labels, value } of readings) this.inc(labels, value)
      }
    })
    if (name.endsWith('_total')) (metric as unknown as { type: string }).type = 'counter'
  }
}

export const one = (value: number): Reading[] => [{ labels: {}, value }]
