/**
 * Runs the stream through the codecs and over the networks of other packages, on loopback.
 */
import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import pull from 'pull-stream'
import test, { type Test } from 'tape'
import type { Store } from '../../../index.js'
import type { Abort } from '../../../lib/base/pull.js'
import { pump } from '../../../lib/base/pump.js'
import type { Connection } from '../../../lib/transport/connection.js'
import { connectionOf, replicate } from '../../../addons/entries/stream.js'
import { carries } from '../../support/carrier-check.js'
import { Clock } from '../../support/clock.js'
import { lack } from '../../support/lack.js'
import { deferred, pair, readAll, soon } from '../../support/loopback.js'
import { storeAt } from '../../support/stores.js'
import { codeOf } from '../../support/thrown.js'
import { warningsIn } from '../../support/warnings.js'
import type * as Stacks from './stacks.mjs'

const folder = new URL('../../../test/system/streams/', import.meta.url)
const isInstalled = existsSync(new URL('node_modules', folder))
const skip = lack(
  isInstalled ? null : 'the packages of test/system/streams are not installed: npm ci --prefix test/system/streams'
)
const stacks = () => import(new URL('stacks.mjs', folder).href) as Promise<typeof Stacks>

async function endsOf(t: Test, network: Exclude<keyof typeof Stacks, 'pipeThrough'>): Promise<[Connection, Connection]> {
  const ends = [deferred<Connection>(), deferred<Connection>()] as const
  t.teardown(await (await stacks())[network]((side, carrier) => ends[side].resolve(connectionOf(carrier))))
  return soon(Promise.all([ends[0].promise, ends[1].promise]))
}

for (const codec of ['cbor-x', '@msgpack/msgpack', 'bipf', 'pull-ndjson']) {
  test(`replicates text that is not ASCII through ${codec}`, { skip }, async (t) => {
    const { pipeThrough } = await stacks()
    // Small messages end inside characters.
    const ends = Object.values(await pair(t)).map((socket) => connectionOf(socket, { messageBytesMax: 1_001 }))
    await carries(
      t,
      (...sides) => sides.forEach(({ store, onEnd }, i) => pipeThrough(codec, store.createStream({ onEnd }), ends[i]))
    )
  })

  test(`blames ${codec} for a peer with another codec, but not for a health check or a cut`, { skip }, async (t) => {
    const { pipeThrough } = await stacks()
    const [clock, warnings] = [new Clock(), warningsIn(t)]
    /** Lets a store read the chunks and their end, and returns what it has sent. */
    const exchange = (store: Store, chunks: Buffer[], through = codec): Buffer => {
      const sent: Buffer[] = []
      const source = pull.asyncMap((chunk: Buffer, cb) => clock.after(1, () => cb(null, chunk)))(pull.values(chunks))
      const sink = pull.drain((chunk: Buffer | string) => void sent.push(Buffer.from(chunk)), () => {})
      pipeThrough(through, store.createStream(), { source, sink })
      clock.run(100)
      return Buffer.concat(sent)
    }
    const other = codec === 'pull-ndjson' ? 'cbor-x' : 'pull-ndjson'
    const helloIn = (through: string): Buffer => exchange(storeAt(clock, 'client'), [Buffer.alloc(0)], through)
    const [hello, server] = [helloIn(codec), storeAt(clock, 'server')]
    exchange(server, [])
    for (let length = 0; length < hello.length - 1; length += 1) exchange(server, [hello, hello.subarray(0, length)])
    t.deepEqual(warnings, [])
    exchange(server, [helloIn(other)])
    t.match(warnings.join(), /same codec/)
  })
}

const networks = [
  'secretHandshake',
  'streamx',
  'greetedSecretStream',
  'duplexify',
  'engineIo',
  'itPipe',
  'libp2p2',
  'libp2p3',
  'hyperswarm'
] as const

for (const network of networks) {
  const isExample = network === 'libp2p3' || network === 'hyperswarm'
  const lacking = isExample && !existsSync(new URL('../../../example/networks/node_modules/libp2p', folder))
    ? 'the packages of example/networks are not installed: npm ci --prefix example/networks'
    : null
  const options = { skip: skip || lack(lacking) }
  test(`replicates, and ends cleanly, over ${network}`, options, async (t) => {
    const { [network]: join } = await stacks()
    await carries(t, async (...sides) => {
      const close = await join((i, carrier) => replicate(sides[i].store, carrier, { onEnd: sides[i].onEnd }))
      t.teardown(close)
    })
  })

  // These have no buffer that fills, or cannot pause their input.
  if (['itPipe', 'streamx', 'greetedSecretStream', 'engineIo'].includes(network)) continue
  test(`loses nothing while the reader pauses, and holds the writer back if it can, over ${network}`, options, async (t) => {
    const ends = await endsOf(t, network)
    const [chunks, chunk] = [800, Buffer.alloc(50_000, 'x')]
    let [written, read] = [0, 0]
    const all = deferred<Abort>()
    const paused = deferred<() => void>()
    ends[0].sink((abort, cb) => (abort || written === chunks ? cb(abort ?? true) : cb(null, (written++, chunk))))
    // By then the windows of flow control have grown.
    pump(ends[1].source, () => false, (bytes, next) => {
      const before = read
      read += (bytes as Uint8Array).length
      if (before < 5e6 && read >= 5e6) paused.resolve(next)
      else next()
    }, all.resolve)
    const resume = await soon(paused.promise)
    for (let seen = -1; seen !== written; await delay(300)) seen = written
    // udx-native, under hyperswarm, receives without a bound.
    t.equal(written < chunks, network !== 'hyperswarm', `${written} of ${chunks} chunks were taken`)
    resume()
    t.deepEqual([await soon(all.promise), read], [true, chunks * chunk.length])
    for (const end of ends) end.destroy()
  })

  if (network === 'secretHandshake' || network === 'duplexify') continue
  test(`ends with ERR_RESET when the other end is destroyed, over ${network}`, options, async (t) => {
    const ends = await endsOf(t, network)
    ends[0].destroy(new Error('gone'))
    t.equal(codeOf((await readAll(ends[1].source)).end), 'ERR_RESET')
    ends[1].destroy()
  })
}
