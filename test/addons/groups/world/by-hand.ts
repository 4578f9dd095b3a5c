/**
 * Sends a pub the requests that `createGroups` never would, as a removed member with a token can.
 */
import { PubRequests } from '../../../../addons/admission/requests.js'
import { ignore } from '../../../../lib/base/pull.js'
import { createSecret, openGroup } from '../../../../addons/entries/private.js'
import { createRooms } from '../../../../addons/entries/rooms.js'
import { Storage } from './storage.js'
import type { World } from './world.js'

export async function byHand(world: World, owner: string, ask: (requests: PubRequests) => Promise<unknown>): Promise<void> {
  const { thread: time, random, clock } = world
  const rooms = await createRooms({ host: 'hand', journal: new Storage().journalsOf(time), time, now: clock.date, random })
  const up = rooms.createStream({ want: true, onEnd: ignore })
  const down = world.pub.createStream({ owner, onEnd: ignore })
  const requests = new PubRequests(up)
  up.sink(down.source)
  down.sink(up.source)
  try {
    await ask(requests)
  } finally {
    await rooms.close()
  }
}

/** Resolves with a link that has the id of `link`, and a new secret. */
export async function forge(link: string): Promise<{ link: string; ticket: string }> {
  const secret = await createSecret()
  const { ticket } = await openGroup(secret)
  return { link: link.replace(/secret1-.*/, secret), ticket }
}
