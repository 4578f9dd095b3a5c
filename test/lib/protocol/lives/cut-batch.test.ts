/**
 * Tests a journal that has kept only the first entries of a batch which a peer holds.
 */
import test from 'tape'
import { link } from '../../../../index.js'
import type { Entry } from '../../../../lib/protocol/persistence/journal.js'
import { plant, replace } from '../../../sim/plant.js'
import { storeAt } from '../../../support/stores.js'
import { Pair } from './pair.js'

/** Makes the peer hold a batch of which the journal keeps `kept` entries. Returns the batch's size. */
function tearBatch({ clock, shelf, peer }: Pair, kept: number): number {
  const journal = shelf.open(clock)
  const host = storeAt(clock, 'host', { journal })
  const unlink = link(host, peer)
  for (const name of ['old', 'n']) host.counter(name).increment()
  clock.run(300)
  const [torn, batch, write] = [new Map(shelf.copy()), [] as Entry[], journal.write.bind(journal)]
  journal.write = (entries, done) => {
    batch.push(...entries)
    write(entries, done)
  }
  for (const name of ['old', 'n', 'new']) host.counter(name).increment(10)
  clock.run(300)
  unlink()
  for (const [key, value] of batch.slice(0, kept)) {
    if (value === null) torn.delete(key)
    else torn.set(key, value)
  }
  shelf.putBack(torn, true)
  return batch.length
}

test('gets a batch back from a peer when the journal kept only its first entries', (t) => {
  // The amounts of the starts after the loss. Only the last start meets the peer.
  for (const amounts of [[0], [100], [100, 0], [100, 100]]) {
    const expected = [11, amounts.reduce((sum, amount) => sum + amount, 11), 10]
    for (let kept = 0, size = 1; kept < size; kept += 1) {
      const pair = new Pair()
      size = tearBatch(pair, kept)
      amounts.forEach((amount, i) => pair.run(amount, i === amounts.length - 1))
      const counts = [pair.start(), pair.peer].map((store) => ['old', 'n', 'new'].map((name) => store.counter(name).value))
      t.deepEqual(counts, [expected, expected], `${kept} of ${size} entries, then ${amounts.join(' and ')}`)
    }
  }
  t.end()
})

test('finds the planted bug: a change that was cut off the last batch passes for an echo', (t) => {
  t.teardown(plant([replace('whether a change was cut off the journal', () => () => false)]))
  const counts = new Set<number>()
  for (let kept = 0, size = 1; kept < size; kept += 1) {
    const pair = new Pair()
    size = tearBatch(pair, kept)
    counts.add(pair.run(100, true))
  }
  t.notDeepEqual([...counts], [111])
  t.end()
})
