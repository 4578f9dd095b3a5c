/**
 * Reads the frames that a new follower gets, to hold what the manual says about edited text.
 */
import pull from 'pull-stream'
import test from 'tape'
import type { Frame, Store } from '../../index.js'
import { records } from '../../lib/entries/records.js'
import { ann, bob, carl, hostOf, meet } from '../signed/hosts.js'
import { Clock } from '../support/clock.js'
import { storeAt } from '../support/stores.js'

const postsOf = (store: Store) => records<{ text: string }>(store, 'post/')

function start(isSigned: boolean) {
  const clock = new Clock()
  const open = (person: typeof ann, device: string): Store =>
    isSigned ? hostOf(clock, person, { device }) : storeAt(clock, device)
  const [phone, laptop, pub] = [open(ann, 'phone'), open(ann, 'laptop'), open(bob, 'pub')]
  let strangers = 0
  /** The words that the pub sends to a host that has nothing. */
  function served(): string[] {
    strangers += 1
    const [left, right] = [pub.createStream(), open(carl, `stranger${strangers}`).createStream()]
    let frames = ''
    right.sink(pull(left.source, pull.through((frame: Frame) => void (frames += JSON.stringify(frame)))))
    left.sink(right.source)
    clock.run(2_000)
    left.source(true, () => {})
    return ['secret', 'harmless'].filter((word) => frames.includes(word))
  }
  const sync = (...devices: Store[]): void => devices.forEach((device) => meet(clock, device, pub))
  return { phone, laptop, served, sync }
}

for (const [sort, isSigned] of [['signed', true], ['plain', false]] as const) {
  test(`sends the inserted text of a ${sort} store after an edit, until the row is deleted`, async (t) => {
    const { phone, served, sync } = start(isSigned)
    const id = postsOf(phone).insert({ text: 'secret' })
    postsOf(phone).update(id, { text: 'harmless' })
    sync(phone)
    t.deepEqual(served(), ['secret', 'harmless'])
    postsOf(phone).delete(id)
    sync(phone)
    t.deepEqual(served(), [])
  })

  for (const editor of ['phone', 'laptop'] as const) {
    const stays = !isSigned && editor === 'laptop'
    test(`${stays ? 'still sends' : 'drops'} a text of a ${sort} store when the phone's update set it, and the ${editor} edits it`, async (t) => {
      const { served, sync, ...devices } = start(isSigned)
      const id = postsOf(devices.phone).insert({ text: '' })
      postsOf(devices.phone).update(id, { text: 'secret' })
      sync(devices.phone, devices.laptop)
      t.deepEqual(served(), ['secret'])
      postsOf(devices[editor]).update(id, { text: 'harmless' })
      sync(devices[editor])
      t.deepEqual(served(), stays ? ['secret', 'harmless'] : ['harmless'])
      postsOf(devices[editor]).delete(id)
      sync(devices[editor])
      t.deepEqual(served(), [])
    })
  }
}
