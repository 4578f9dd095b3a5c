/**
 * Tests `settled` and `close` when a peer refuses a write.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { storeAt } from '../../../support/stores.js'

function refused() {
  const clock = new Clock()
  const [host, peer] = [storeAt(clock, 'host'), storeAt(clock, 'peer', { limits: { bodyBytesMax: 100 } })]
  link(host, peer)
  clock.run(1_000)
  host.register('report').write('x'.repeat(200))
  return { clock, host }
}

test('closes without a wait, and names the peer, when that refuses a write', async (t) => {
  const { clock, host } = refused()
  const missed: string[] = []
  host.on('undelivered', (hosts) => missed.push(...hosts))
  t.ok(await doneIn(clock, 100, host.close()))
  t.deepEqual(missed, ['peer'])
})

test("gives the peer's code of refusal when settled times out", async (t) => {
  const { clock, host } = refused()
  const failure = host.settled({ timeoutMs: 1_000 }).then(() => '', String)
  clock.run(1_000)
  t.match(await failure, /"peer" refuses .*"body"/)
})
