/**
 * Plays random histories of `counter.reset()` and `window.subtract()`, with splits and restarts.
 * In the end, the counter must have the increments that no reset has seen, and the window the sum of all calls.
 */
import test from 'tape'
import { Chance, Network } from '../../../../addons/entries/sim.js'
import { slidingWindow } from '../../../../addons/entries/kinds.js'
import { seedsOf, toldOf } from '../../../sim/seeds.js'

const hosts = ['a', 'b', 'c']
/** No count leaves this window during a history. */
const span = { spanMs: 3_600_000 }

/** Plays one history, and returns whether all values were right. */
function isRight(seed: number): boolean {
  const [chance, network] = [new Chance(seed), new Network({ seed, hosts: { kinds: [slidingWindow] } })]
  for (const host of hosts) network.add(host)
  for (const [one, other] of [['a', 'b'], ['b', 'c'], ['c', 'a']] as const) network.link(one, other)
  /** The counts in the window that each host may still take back. */
  const own = new Map<string, number>()
  /** Each increment has a bit of its own. */
  let [total, calls] = [0n, 0]
  for (let step = 0; step < 40; step += 1) {
    const [host, n] = [chance.pick(hosts), chance.whole(1, 5)]
    const { store } = network.host(host)
    const [counter, window, mine] = [store.counter('total'), store.use(slidingWindow, 'calls', span), own.get(host) ?? 0]
    const countInWindow = (by: number): void => {
      own.set(host, mine + by)
      calls += by
    }
    const deed = chance.pick(['increment', 'reset', 'add', 'add', 'subtract', 'split', 'heal', 'restart'])
    if (deed === 'increment') {
      counter.increment(2 ** step)
      total += 2n ** BigInt(step)
    } else if (deed === 'reset') {
      total &= ~BigInt(counter.value)
      if (counter.reset().value !== 0) return false
    } else if (deed === 'add') {
      window.add(n)
      countInWindow(n)
    } else if (deed === 'subtract') {
      window.subtract(n)
      countInWindow(-Math.min(n, mine))
    } else if (deed === 'split') {
      network.part([host], hosts.filter((other) => other !== host))
    } else {
      network.heal()
      if (deed === 'restart') {
        // Without a journal, only the writes that reached a peer outlive a restart.
        network.run(30_000)
        network.restart(host)
        own.delete(host)
      }
    }
    network.run(chance.pick([0, 0, 20, 1_000, 20_000]))
  }
  network.heal()
  network.run(60_000)
  return hosts.map((host) => network.host(host).store).every((store) => (
    store.counter('total').value === Number(total) && store.use(slidingWindow, 'calls', span).value === calls
  ))
}

test('adds up resets and subtractions when hosts are split and restarted', (t) => {
  const seeds = seedsOf(40)
  t.deepEqual(seeds.filter((seed) => !isRight(seed)), [], toldOf(seeds))
  t.end()
})
