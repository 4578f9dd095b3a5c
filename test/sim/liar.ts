/**
 * A peer that connects, claims to hold everything of every author that its victim knows, and disconnects.
 */
import type { Host } from './host.js'
import { hello, type World } from './world.js'

export function lie(world: World, victim: Host): void {
  const a = Object.fromEntries([...victim.replica.log.everyAuthor()].map(({ id }) => [id, 2 ** 40]))
  world.visit(victim, hello('liar'), { a, u: 0, y: true })
}
