/**
 * Writes metrics in the text format of Prometheus, with those that every host has.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Registry } from '@prometheus-io/client'
import { adderTo, type Add } from '../../addons/metrics/registry.js'
import { version } from '../common/version.js'
import type { Expiry } from '../host/certificates.js'

/** The default metrics of the client library, and ours. */
type Registries = { ofProcess: Registry; registry: Registry }

/** Returns a function that answers a scrape. The first scrape loads the client library, and calls `define`. */
export function scraperOf(
  host: string,
  expiry: () => Expiry | null,
  define: (add: Add) => void
): () => Promise<{ type: string; text: string }> {
  let made: Promise<Registries> | null = null
  const make = async (): Promise<Registries> => {
    const { collectDefaultMetrics, Registry } = await import('@prometheus-io/client')
    const registry = new Registry()
    const add = adderTo(registry, { host }).add
    const ofProcess = new Registry()
    ofProcess.setDefaultLabels({ host })
    collectDefaultMetrics({ register: ofProcess })
    add('info', 'Always 1; the label says which version runs.', () => [{ labels: { version }, value: 1 }])
    add('certificate_expires_seconds', 'When the first certificate of this host expires, in seconds since 1970.', () => {
      return [expiry() ?? []].flat().map(({ file, at }) => ({ labels: { file }, value: at / 1_000 }))
    })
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
    // Before the first sample, the client library writes "Nan", or the largest int64 as the minimum.
    return { type: registry.contentType, text: texts.join('\n\n').replace(/ (?:Nan|9223372036\.\d+)$/gm, ' NaN') }
  }
}
