/**
 * Runs a first sync and a reconnect of stores with many writers through the codecs of other packages.
 */
import { existsSync } from 'node:fs'
import pull from 'pull-stream'
import test from 'tape'
import type { Source, Store } from '../../../index.js'
import { Chance } from '../../../addons/sim/chance.js'
import { crowdOf } from '../../addons/signed/follow-stories.js'
import { bob, carl, eve, hostOf } from '../../addons/signed/hosts.js'
import { circle, giveLives } from '../../addons/signed/summary-stories.js'
import { crowd } from '../../sim/sketch-stories.js'
import { Clock } from '../../support/clock.js'
import { lack } from '../../support/lack.js'
import { storeAt } from '../../support/stores.js'
import type * as Stacks from './stacks.mjs'

const folder = new URL('../../../test/system/streams/', import.meta.url)
const isInstalled = existsSync(new URL('node_modules', folder))
const skip = lack(
  isInstalled ? null : 'the packages of test/system/streams are not installed: npm ci --prefix test/system/streams'
)

type Chunk = Buffer | string

/** Connects two stores for 9 seconds, in which signed stores compare their digests. */
async function visit(clock: Clock, codec: string, stores: Store[]): Promise<{ bytes: number; lags: unknown[] }> {
  const { pipeThrough } = await import(new URL('stacks.mjs', folder).href) as typeof Stacks
  const streams = stores.map((store) => store.createStream({ expected: false, onEnd() {} }))
  const outputs: Source<Chunk>[] = []
  let bytes = 0
  const counted = (chunk: Chunk): Buffer => {
    bytes += Buffer.byteLength(chunk)
    return Buffer.from(chunk)
  }
  streams.forEach((stream, i) => {
    const source: Source<Chunk> = (abort, cb) => void clock.after(1, () => outputs[1 - i]?.(abort, cb))
    pipeThrough(codec, stream, { source: pull.map(counted)(source), sink: (output: Source<Chunk>) => outputs.push(output) })
  })
  clock.run(9_000)
  const result = { bytes, lags: stores.map((store) => store.peers().find(({ connected }) => connected)?.lag) }
  for (const { source } of streams) source(true, () => {})
  clock.run(100)
  return result
}

const sorts = {
  unsigned(clock: Clock, random: () => number): [Store, Store] {
    return [storeAt(clock, 'phone', { random }), crowd(clock, storeAt(clock, 'pub', { random }))]
  },
  signed(clock: Clock, random: () => number): [Store, Store] {
    const pub = hostOf(clock, carl, { follow: [...circle, ...crowdOf(200)], random })
    giveLives(clock, [pub], 40)
    return [hostOf(clock, bob, { follow: [eve, ...circle], random }), pub]
  }
}

for (const codec of ['cbor-x', '@msgpack/msgpack', 'bipf', 'pull-ndjson']) {
  for (const [sort, bytesMax] of [['unsigned', 1_300], ['signed', 2_200]] as const) {
    test(`brings one write in ${bytesMax} bytes when ${sort} stores reconnect through ${codec}`, { skip }, async (t) => {
      const [clock, chance] = [new Clock(), new Chance(1)]
      const [phone, pub] = sorts[sort](clock, () => chance.next())
      const first = await visit(clock, codec, [phone, pub])
      pub.counter('n').increment()
      const { bytes, lags } = await visit(clock, codec, [phone, pub])
      t.deepEqual([first.lags, lags, phone.counter('n').value], [[0, 0], [0, 0], 1])
      t.ok(bytes <= bytesMax, `${bytes} bytes`)
    })
  }
}
