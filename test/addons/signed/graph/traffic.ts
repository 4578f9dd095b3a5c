/**
 * Stories about what follows, unfollows and blocks make sessions send. Planted bugs must fail them.
 */
import { records } from '../../../../addons/entries/records.js'
import { ann, bob, eve, person } from '../hosts.js'
import { World, type Device, type DeviceOptions } from './world.js'

/** The ways in which Ann stops following Eve, with the device that she needs for each. */
export const stops = {
  block: { stop: (anns: Device) => anns.graph.block(eve.id) },
  unfollow: { stop: (anns: Device) => anns.graph.unfollow(eve.id) },
  'block of a list': { follow: [], stop: (anns: Device) => anns.me.block(eve.id) }
} satisfies Record<string, DeviceOptions & { stop: (anns: Device) => unknown }>

/**
 * Ann follows Eve, who has 100 posts, and stops during the download. The pub sends one post a frame.
 * Returns how many changes the pub sends after that, and how many posts a new follow brings.
 */
export function downloadAfter(way: keyof typeof stops, begins: 'connected' | 'before the connection') {
  const world = new World()
  const { stop, ...options } = stops[way]
  const pub = world.device(person('pub'), { follow: 'all', limits: { batchMessages: 1 } })
  const [anns, eves] = [world.device(ann, options), world.device(eve, { follow: [] })]
  const follow = (): unknown => ('follow' in options ? anns.me : anns.graph).follow(eve.id)
  eves.post(100)
  world.meet(eves, pub)
  if (begins === 'before the connection') follow()
  world.link(anns, pub)
  if (begins === 'connected') world.clock.run(1_000)
  follow()
  while (anns.held().length < 10) world.clock.run(1)
  const before = pub.store.statistics().sentChanges
  stop(anns)
  world.clock.run(1_000)
  const sent = pub.store.statistics().sentChanges - before
  if (way === 'block') anns.graph.unblock(eve.id)
  follow()
  world.clock.run(1_000)
  return { sent, shown: anns.shown(eve) }
}

/**
 * People follow and unfollow Eve again and again, over links of any speed, and no repeat is free.
 * Returns what went wrong: a session that ended, or posts that are missing.
 */
export function toggleHistory(seed: number): string[] {
  const world = new World(seed)
  const { chance, clock } = world
  const limits = { repeatsMax: 1 }
  const hasPubGraph = chance.odds(0.5)
  const pub = world.device(person('pub'), hasPubGraph ? { limits, graph: { hops: 3 } } : { limits, follow: 'all' })
  const [anns, bobs] = [world.device(ann, { limits }), world.device(bob, { limits })]
  const lister = world.device(person('lister'), { limits, follow: [] })
  const eves = world.device(eve, { follow: [] })
  eves.post(30)
  anns.graph.follow(bob.id)
  bobs.graph.follow(eve.id)
  if (hasPubGraph) pub.graph.follow(ann.id)
  world.meet(eves, bobs)
  const faults: string[] = []
  for (const one of [anns, bobs, lister]) world.link(one, pub, { lagMs: chance.pick([1, 40, 150, 600]) })
  clock.run(chance.pick([0, 8_000]))
  const pauses = chance.pick([[60], [100], [5, 60, 300], [700]])
  for (let i = 0; i < 60; i++) {
    bobs.graph[i % 2 === 0 ? 'unfollow' : 'follow'](eve.id)
    lister.me[i % 2 === 0 ? 'block' : 'follow'](eve.id)
    clock.run(chance.pick(pauses))
  }
  clock.run(8_000)
  if (pub.store.peers().filter(({ connected }) => connected).length < 3) faults.push('a session has ended')
  if ([anns, lister].some((one) => one.shown(eve) < 30)) faults.push('posts are missing')
  return faults
}

/**
 * Eve's posts fill Ann's store, so that it refuses a post of Bob. Ann then makes space. Returns
 * after how many milliseconds both ends are coherent again, and whether Bob's post has come by then.
 */
export function doubtAfter(remedy: 'prune' | 'block', isBobRefused: boolean) {
  const world = new World()
  const pub = world.device(person('pub'), { follow: 'all' })
  const anns = world.device(ann, { limits: { bytesMax: 30_000 }, expect: [pub.store.host] })
  const [bobs, eves] = [world.device(bob, { follow: [] }), world.device(eve, { follow: [] })]
  eves.post(40, 'x'.repeat(500))
  for (const { id } of [bob, eve]) anns.graph.follow(id)
  world.meet(eves, pub)
  world.link(anns, pub)
  world.clock.run(1_000)
  if (isBobRefused) records(bobs.store, 'post/').insert({ text: 'y'.repeat(2_000) })
  world.meet(bobs, pub)
  const isRefusing = (): boolean => pub.store.peers().some(({ refusedByPeer }) => 'room' in refusedByPeer)
  const wasInDoubt = !anns.store.coherent && isRefusing()
  anns.graph[remedy === 'block' ? 'block' : 'unfollow'](eve.id)
  anns.graph.prune()
  const from = world.clock.now()
  while ((!anns.store.coherent || isRefusing()) && world.clock.now() < from + 200_000) world.clock.run(10)
  return { wasInDoubt, ms: world.clock.now() - from, shown: anns.shown(bob) }
}
