/**
 * The lock that gives all rooms of a journal to one tab.
 */
import { requestLock, webLocks } from '../../journal/level/web-locks.js'
import { TabLock, type Taking } from '../../journal/tabs/tab-lock.js'

export class RoomsLock extends TabLock {
  /** A page of 0.5.0 knows no fences. It writes to a room until it loses that room's own lock. */
  override async request(how: Taking): Promise<boolean> {
    const isTaken = await super.request(how)
    if (!isTaken || how !== 'steal') return isTaken
    const { held } = await webLocks().query()
    const ofRooms = held.filter(({ name }) => name.startsWith(this.name) && /^[^/]+$/.test(name.slice(this.name.length)))
    await Promise.all(ofRooms.map(async ({ name }) => (await requestLock(name, { steal: true }))?.()))
    return true
  }
}
