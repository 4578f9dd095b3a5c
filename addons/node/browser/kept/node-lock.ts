/**
 * The lock of a kept node. `openJournal` takes the same one, but no fence stops its writes. So the
 * lock is stolen only from a tab that shows a *mark*: a shared lock, which says that it obeys fences.
 */
import { requestLock, webLocks } from '../../../journal/level/web-locks.js'
import { TabLock, type Taking } from '../../../journal/tabs/tab-lock.js'

export class NodeLock extends TabLock {
  /** Whether the last request has left the lock to a holder without the mark. */
  isWithUnfenced = false

  override async request(how: Taking): Promise<boolean> {
    this.isWithUnfenced = how === 'steal' && await this.#isHeldWithoutMark()
    if (this.isWithUnfenced || !await super.request(how)) return false
    const unmark = await requestLock(this.#mark, { mode: 'shared' })
    if (this.signal.aborted) await unmark?.()
    else this.signal.addEventListener('abort', () => void unmark?.())
    return true
  }

  get #mark(): string {
    return `fenced ${this.name}`
  }

  async #isHeldWithoutMark(): Promise<boolean> {
    const { held } = await webLocks().query()
    const holder = held.find(({ name }) => name === this.name)?.clientId
    return holder !== undefined && !held.some(({ name, clientId }) => name === this.#mark && clientId === holder)
  }
}
