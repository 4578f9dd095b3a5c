/**
 * Tests what a host sends of the values that have expired while it was not running.
 */
import test from 'tape'
import { createStore, link, type Store } from '../../../../index.js'
import { WithheldChanges } from '../../../../lib/protocol/replica/withheld-changes.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { Shelf } from '../../../../addons/sim/journal.js'
import { plant, replacerOf, type Patch } from '../../../sim/plant.js'
import { method } from '../../../sim/spot.js'
import { Clock } from '../../../support/clock.js'

const hour = 3_600_000

const replace = replacerOf({
  'whether an expired change is withheld': method(WithheldChanges, (it) => it.withhold),
  'when withheld changes are sent': method(WithheldChanges, (it) => it.resendIfLiveAgain)
})

/** A phone whose journal has a count of the server, which lasts an hour. */
class Scene {
  readonly clock = new Clock()
  readonly #shelf = new Shelf(new Chance(1), { writeMs: 0.01 })
  readonly expire = this.clock.date() + hour
  readonly server: Store
  phone: Store
  aheadMs = 0

  /** Audits would hide a false claim. */
  constructor(private readonly audit = false) {
    this.server = this.peer('server')
    this.phone = this.#start()
    this.server.counter('calls').increment(50, { expire: this.expire })
    this.visit(this.server)
  }

  peer(host: string): Store {
    return createStore({ host, audit: this.audit, time: this.clock, now: this.clock.date })
  }

  visit(peer: Store): void {
    const cut = link(this.phone, peer)
    this.clock.run(2_000)
    cut()
    this.clock.run(1_000)
  }

  restart(afterMs: number, aheadMs: number): void {
    this.clock.run(100)
    this.#shelf.crash()
    void this.phone.close().catch(() => {})
    this.clock.run(afterMs)
    this.aheadMs = aheadMs
    this.phone = this.#start()
  }

  #start(): Store {
    const { clock, audit } = this
    return createStore({
      host: 'phone',
      audit,
      time: clock,
      now: () => clock.date() + this.aheadMs,
      journal: this.#shelf.open(clock)
    })
  }
}

function withBug<Result>(bug: Patch, run: () => Result): Result {
  const undo = plant([bug])
  try {
    return run()
  } finally {
    undo()
  }
}

/** Counts the changes that the phone sends to its server and to a new peer. */
function sentAfter(ms: number): number {
  const scene = new Scene(true)
  scene.restart(ms, 0)
  for (const peer of [scene.server, scene.peer('friend')]) link(scene.phone, peer)
  scene.clock.run(90_000)
  return scene.phone.statistics().sentChanges
}

test("sends none of another host's values when it restarts hours after their expiry", (t) => {
  t.equal(sentAfter(12 * hour), 0)
  t.ok(sentAfter(hour) > 0, 'a value that can still be revived is sent')
  const bug = replace('whether an expired change is withheld', () => () => false)
  t.ok(withBug(bug, () => sentAfter(12 * hour)) > 0, 'finds the planted bug')
  t.end()
})

test('sends its own value when it restarts with a fast clock', (t) => {
  const scene = new Scene()
  scene.phone.counter('calls').increment()
  scene.restart(0, 3 * hour)
  scene.visit(scene.server)
  t.equal(scene.server.counter('calls').value, 51)
  t.end()
})

/** Each begins after the friend has met the phone under its fast clock. */
const corrections: Record<string, (scene: Scene, friend: Store) => void> = {
  'while the peer is connected'(scene, friend) {
    link(scene.phone, friend)
    scene.clock.run(1_000)
    scene.aheadMs = 0
  },
  'while the peer is away'(scene, friend) {
    scene.aheadMs = 0
    scene.clock.run(200_000)
    scene.visit(friend)
  },
  'in two steps'(scene, friend) {
    link(scene.phone, friend)
    scene.aheadMs = 2 * hour
    scene.clock.run(20_000)
    scene.aheadMs = 0
  },
  'just before the value is extended'(scene, friend) {
    link(scene.phone, friend)
    scene.clock.run(1_000)
    scene.aheadMs = 0
    scene.phone.counter('calls').increment(0, { expire: 'never' })
  },
  'after the host has ignored a value of the peer'(scene, friend) {
    friend.counter('visits').increment(1, { expire: scene.expire })
    link(scene.phone, friend)
    scene.clock.run(1_000)
    scene.aheadMs = 0
    scene.clock.run(70_000)
    scene.visit(friend)
  }
}

for (const [when, correct] of Object.entries(corrections)) {
  test(`sends the withheld value when its fast clock is corrected ${when}`, (t) => {
    const play = (): number[] => {
      const scene = new Scene()
      // The peer's vector covers the withheld change, because a later one arrives.
      scene.server.counter('lasting').increment()
      scene.visit(scene.server)
      scene.restart(0, 3 * hour)
      const [friend, third] = [scene.peer('friend'), scene.peer('third')]
      link(friend, third)
      scene.visit(friend)
      correct(scene, friend)
      scene.clock.run(70_000)
      return [friend, third].map((store) => store.counter('calls').value)
    }
    t.deepEqual(play(), [50, 50], 'the peer also passes it on')
    t.deepEqual(withBug(replace('when withheld changes are sent', () => () => {}), play), [0, 0], 'finds the planted bug')
    t.end()
  })
}
