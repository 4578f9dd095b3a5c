/**
 * Tests first syncs over slow, crowded and interrupted lines, with the real diallers and default limits.
 */
import test from 'tape'
import { minute, second } from '../promises/world/time.js'
import { slow } from '../support/slow.js'
import { freshWrites } from './lines/fresh-writes.js'
import { play, type Play } from './lines/scene.js'
import { client, foreign, group, node, page, piped, rooms, signed, webSocketNode, type Setup } from './lines/setups.js'
import { missesOf, situations, type Situation } from './lines/situations.js'
import { lineMutations } from './mutations/lines.js'
import { plant, replace } from './plant.js'

const quickSituations: Situation[] = [situations.slow, situations.cuts, situations.hugeValue]
const quickSetups = [foreign, node, page, client, rooms]

for (const situation of Object.values<Situation>(situations)) {
  for (const setup of situation.setups) {
    const isQuick = quickSituations.includes(situation) && quickSetups.includes(setup)
    test(`${situation.name}, in ${setup.name}`, isQuick ? {} : slow, async (t) => {
      t.deepEqual(await missesOf(situation, setup), [])
    })
  }
}

for (const { name, patches, foundBy } of lineMutations) {
  test(`finds the planted bug: ${name}`, slow, async (t) => {
    t.teardown(plant(patches))
    for (const [situation, setup] of foundBy) {
      const [miss] = await missesOf(situation, setup)
      t.ok(miss, `${situation.name}, in ${setup.name}: ${miss}`)
    }
  })
}

/** What remains of a new write's wait is the data in the buffers: 64 kB take 2 s. A room also holds its next frame. */
const freshWaits: [Setup[], number][] = [[[piped, signed, node, page], 3.5 * second], [[rooms, group], 5 * second]]

for (const [setups, ms] of freshWaits) {
  for (const setup of setups) {
    test(`brings most new writes within ${ms} ms during a first sync with newestFirst, in ${setup.name}`, slow, async (t) => {
      const { waitsMs, factor } = await freshWrites(setup)
      const medianMs = waitsMs[waitsMs.length >> 1] ?? Infinity
      t.ok(medianMs <= ms && Math.max(...waitsMs) <= 2 * ms, `they wait ${waitsMs.map(Math.round).join(', ')} ms`)
      t.ok(factor <= 1.1, `the sync takes ${factor.toFixed(2)} times what the line needs`)
    })
  }
}

/** The longest time from the death of a line to the next dial. It dies during a sync, or between two pings. */
async function longestRedialMs(setup: Setup): Promise<number> {
  const spans: number[] = []
  for (const deadAt of [second, 3.7 * second, 12 * second, 13.6 * second, 15.3 * second]) {
    await play(setup, { kbit: 32, notes: 20, size: 1_000 }, async (played) => {
      const { time, line } = played
      await time.run(deadAt)
      line.kill()
      await played.until(() => line.sockets.length > 1, 2 * minute)
      spans.push(played.elapsedMs - deadAt)
    })
  }
  return Math.max(...spans)
}

/**
 * The longest waits for a redial. A peer is silent after 11.5 s, and pages and rooms look every 5 s. A client
 * waits 15 s. A stream that is piped by hand times out after 60 s, and its program waits another.
 */
const redials: [Setup[], number][] = [
  [[node, webSocketNode], 11.5 * second],
  [[page, rooms, group], 16.5 * second],
  [[client], 15 * second],
  [[piped, foreign, signed], 61 * second]
]

/** For the backoff and the new connection. */
const slackMs = 500

for (const [setups, ms] of redials) {
  for (const setup of setups) {
    test(`dials again within ${ms} ms when the line dies, in ${setup.name}`, slow, async (t) => {
      const longestMs = await longestRedialMs(setup)
      t.ok(longestMs <= ms + slackMs, `${longestMs} ms`)
    })
  }
}

test('finds the planted bug: slow lines are helped by more patience', slow, async (t) => {
  t.teardown(plant([replace('when a peer counts as silent', (real) =>
    function() {
      return real.call(this) + 5 * second
    })]))
  t.ok(await longestRedialMs(node) > 11.5 * second + slackMs)
})

test("gets a client's list at the first attempt when a thin line often pauses for 20 s", (t) =>
  play(client, { kbit: 12, notes: 200 }, async (played) => {
    const { time, line } = played
    while (!await played.until(() => played.isDone, 10 * second) && played.elapsedMs < 5 * minute) {
      line.heldUntil = time.clock.now() + 20 * second
      await time.run(20 * second)
    }
    t.deepEqual([played.isDone, line.sockets.length], [true, 1])
  }))

function showsStall({ errors }: Play): boolean {
  return errors.some(({ message }) => message.includes('makes no progress'))
}

for (const isUpload of [false, true]) {
  const transfer = isUpload ? 'upload' : 'download'
  const line = { kbit: 8, cutMs: 12 * second, isUpload }

  for (const setup of [page, rooms, group]) {
    test(
      `shows an error as long as each cut comes before a value of the ${transfer} is whole, in ${setup.name}`,
      slow,
      (t) =>
        play(setup, { ...line, notes: 2, size: 16_000 }, async (played) => {
          t.ok(await played.until(() => showsStall(played), minute), `after ${played.elapsedMs} ms`)
          t.notOk(await played.until(() => played.errors.length === 0, minute), 'also while it is connected')
          played.cutEvery(Infinity)
          t.ok(await played.until(() => played.errors.length === 0, minute), 'it ends without the cuts')
          t.equal(played.arrived, 1, 'with the first value')
        })
    )

    test(
      `shows no stall while a slow ${transfer} advances between cuts, in ${setup.name}`,
      slow,
      (t) =>
        play(setup, { ...line, notes: 30, size: 1_000 }, async (played) => {
          await played.until(() => played.isDone || showsStall(played), 5 * minute)
          t.deepEqual([played.isDone, showsStall(played)], [true, false])
        })
    )
  }
}
