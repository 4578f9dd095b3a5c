/**
 * Implements `subscribe` for values that also change when time passes, such as sliding windows.
 */
import { alarmOf, clockCheckAt } from '../../lib/base/time.js'
import type { BasicStore } from '../../lib/host/store/basic-store.js'

/**
 * Subscribes to the name with that key, and also calls `listener` at `changesAt()`, which may be
 * `Infinity`. Returns a function that ends both.
 */
export function watchOverTime(store: BasicStore, key: string, changesAt: () => number, listener: () => void): () => void {
  const { time } = store.core
  let dueAt = changesAt()
  const arm = (): void => alarm(clockCheckAt(time, dueAt - store.now()))
  const onChange = (): void => {
    dueAt = changesAt()
    arm()
    listener()
  }
  const alarm = alarmOf(time, () => (store.now() < dueAt ? arm() : store.call(onChange)), true)
  const unsubscribe = store.valueListeners.subscribe(key, onChange)
  arm()
  return store.valueListeners.untilClose(() => {
    alarm(Infinity)
    unsubscribe()
  })
}
