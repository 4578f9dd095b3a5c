/**
 * Plays the deletions of a person whom a pub has unfollowed.
 */
import { records } from '../../../../addons/entries/records.js'
import { bob, carl, eve } from '../hosts.js'
import { World, type Device } from './world.js'

const postsAt = ({ store }: Device) => records(store, 'post/')

/** The pub has two posts of Eve, and what `write` adds. Then it unfollows her. */
export function strayAtPub(write = (_: Device): unknown => null) {
  const world = new World()
  const [pub, eves] = [world.device(bob), world.device(eve, { follow: [] })]
  for (const text of ['my address', 'kept']) eves.post(1, text)
  write(eves)
  pub.graph.follow(eve.id)
  world.meet(pub, eves)
  pub.graph.unfollow(eve.id)
  world.clock.run(100)
  return { world, pub, eves, posts: () => postsAt(eves) }
}

/** Eve deletes her first post, and leaves for good. Returns the texts that the pub serves when it follows her again. */
export function postsAfterDeletion(when: 'connected' | 'offline' | 'restarted' | 'on another device'): unknown[] {
  const { world, pub, eves } = strayAtPub()
  const deleter = when === 'on another device' ? world.device(eve, { follow: [] }) : eves
  if (deleter !== eves) world.meet(eves, deleter)
  if (when === 'restarted') eves.restart()
  const cut = when === 'connected' ? connectAsMember(world, pub, eves) : null
  postsAt(deleter).delete(postsAt(deleter).value[0]?.id ?? '')
  if (deleter !== eves) world.meet(eves, deleter)
  if (cut === null) world.meet(pub, eves)
  world.clock.run(200)
  cut?.()
  pub.restart()
  pub.graph.follow(eve.id)
  const reader = world.device(carl, { follow: [eve] })
  world.meet(pub, reader)
  return postsAt(reader).value.map(({ text }) => text)
}

/** The pub unfollows Eve in the middle of this session. */
function connectAsMember(world: World, pub: Device, eves: Device): () => void {
  pub.graph.follow(eve.id)
  const cut = world.link(pub, eves)
  world.clock.run(500)
  pub.graph.unfollow(eve.id)
  world.clock.run(500)
  return cut
}

/**
 * Two devices of Eve post and delete, while a pub follows and unfollows her, and links and processes fail.
 * In the end she meets the pub as a stray, and then as a member. Returns what went wrong.
 */
export function deletionHistory(seed: number): string[] {
  const world = new World(seed)
  const { chance, clock } = world
  const options = () => ({ newestFirst: chance.odds(0.5), limits: { batchMessages: chance.pick([1, 200]) } })
  const [pub, phone, laptop] = [bob, eve, eve].map((one) => world.device(one, options())) as [Device, Device, Device]
  const [all, faults] = [[pub, phone, laptop], [] as string[]]
  const links = new Set<{ ends: Device[]; cut: () => void }>()
  const cutAt = (device: Device): void => {
    for (const link of links) if (link.ends.includes(device) && links.delete(link)) link.cut()
  }
  for (let step = 0; step < 60; step++) {
    const [dice, hers, device, other] = [chance.whole(0, 19), chance.pick([phone, laptop]), chance.pick(all), chance.pick(all)]
    const posts = postsAt(hers)
    if (dice < 4) hers.post(chance.pick([1, 3]))
    else if (dice < 9) posts.delete(chance.pick([...posts.value.map(({ id }) => id), posts.insert({})]))
    else if (dice < 13) pub.graph[chance.odds(0.4) ? 'follow' : 'unfollow'](eve.id)
    else if (dice < 18 && device !== other) {
      cutAt(device)
      links.add({ ends: [device, other], cut: world.link(device, other, { lagMs: chance.pick([1, 30, 200]) }) })
    } else {
      cutAt(device)
      if (dice === 19) device.restart()
    }
    clock.run(chance.pick([0, 5, 120, 700]))
  }
  clock.run(3_000)
  const isBroken = ({ ends }: { ends: Device[] }): boolean =>
    ends.some(({ store }) => !store.peers().some((one) => one.connected))
  if ([...links].some(isBroken)) faults.push('a session has ended')
  for (const device of all) cutAt(device)
  pub.graph.unfollow(eve.id)
  world.meet(phone, laptop)
  const kept = phone.held()
  const live = pub.held().filter((name) => kept.includes(name))
  world.meet(pub, phone)
  if (pub.held().join() !== live.join()) faults.push('the stray has other posts at the pub than those that she has kept')
  pub.graph.follow(eve.id)
  world.meet(pub, phone)
  if ([pub, phone].some((device) => device.held().join() !== kept.join())) faults.push('posts differ after a new follow')
  return faults
}
