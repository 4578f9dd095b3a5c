/**
 * Stories about the follows that a host keeps of its peers. Each throws if a promise is broken.
 */
import { equal, ok } from 'node:assert'
import { Clock } from '../../support/clock.js'
import { count, crowdOf, tapped } from './follow-stories.js'
import { ann, bob, carl, eve, hostOf, meet, type Host, type HostOptions, type Person } from './hosts.js'
import { SteppedLink } from './stepped-link.js'
import { circle, giveLives } from './summary-stories.js'

/** A host with enough authors to offer sketches. */
function grownHost(clock: Clock, owner: Person, options: HostOptions = {}): Host {
  const host = hostOf(clock, owner, { device: 'd', ...options })
  giveLives(clock, [host])
  return host
}

/** Connects a phone, and leaves the link open. */
function sendsList(clock: Clock, phone: Host, pub: Host): boolean {
  const [frames] = tapped(phone, pub)
  clock.run(100)
  return frames.some((frame) => 'follow' in frame)
}

export const keptFollowStories = {
  'serves the older list when a phone returns from a backup'(): void {
    const clock = new Clock()
    const pub = grownHost(clock, carl)
    meet(clock, count(hostOf(clock, eve), 1), pub)
    meet(clock, grownHost(clock, bob, { follow: circle }), pub)
    const restored = grownHost(clock, bob, { follow: [...circle, eve] })
    meet(clock, restored, pub)
    equal(restored.counter('n').value, 1)
  },
  'sends no list when a phone returns while its old session is half open'(): void {
    const clock = new Clock()
    const [phone, pub] = [grownHost(clock, bob, { follow: circle }), grownHost(clock, carl)]
    const old = new SteppedLink(phone, pub)
    old.free()
    clock.run(100)
    phone.me.follow(eve.id)
    clock.run(100)
    old.cut([0])
    equal(sendsList(clock, phone, pub), false)
  },
  'sends no list again when a pub that follows all blocks one of its identities'(): void {
    const clock = new Clock()
    const [phone, pub] = [grownHost(clock, bob, { follow: [...circle, eve] }), grownHost(clock, carl)]
    pub.me.block(eve.id)
    meet(clock, phone, pub)
    equal(sendsList(clock, phone, pub), false)
  },
  'gets the posts of an identity when a restarted phone follows it at any moment of the opening'(): void {
    const clock = new Clock()
    const pub = grownHost(clock, carl, { follow: [...circle, eve] })
    const follow = [ann, ...crowdOf(130)]
    meet(clock, count(hostOf(clock, eve), 1), pub)
    for (let frames = 0; frames < 6; frames += 1) {
      // The phone answers, so the pub keeps its whole list only by following all of it for a while.
      const more = follow.filter((one) => !circle.some(({ id }) => id === one.id))
      for (const { id } of more) pub.me.follow(id)
      meet(clock, grownHost(clock, bob, { follow }), pub)
      for (const { id } of more) pub.me.block(id)
      const phone = grownHost(clock, bob, { follow })
      const stepped = new SteppedLink(phone, pub)
      for (let i = 0; i < frames; i += 1) {
        stepped.step()
        clock.run(1)
      }
      phone.me.follow(eve.id)
      stepped.free()
      clock.run(500)
      equal(phone.counter('n').value, 1, `after ${frames} frames`)
      stepped.cut()
    }
  },
  'keeps only the latest lists when all would take over a tenth of bytesMax'(): void {
    const [clock, bytesMax] = [new Clock(), 200_000]
    const pub = grownHost(clock, carl, { limits: { bytesMax } })
    const phones = Array.from({ length: 7 }, (_, i) => grownHost(clock, bob, { follow: circle, device: `d${i}` }))
    for (const phone of phones) meet(clock, phone, pub)
    const kept = phones.reverse().filter((phone) => !sendsList(clock, phone, pub))
    ok(kept[0] === phones[0] && kept.length * circle.length * 43 <= bytesMax / 10, `${kept.length} lists`)
  },
  'lets a stranger send its list again when that is far longer than the store'(): void {
    const clock = new Clock()
    const [stranger, pub] = [grownHost(clock, eve, { follow: [ann, ...crowdOf(10_000)] }), grownHost(clock, carl)]
    meet(clock, stranger, pub)
    equal(sendsList(clock, stranger, pub), true)
  }
}
