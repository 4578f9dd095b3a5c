/**
 * Implements `subscribe` for values that also change when time passes, such as sliding windows.
 */
import { alarmOf } from '../../../base/time.js'
import type { BasicStore } from '../basic-store.js'

/**
 * Subscribes to the name with that key, and also calls `listener` at `changesAt()`, which may be
 * `Infinity`. Returns a function that ends both.
 */
export function watchOverTime(store: BasicStore, key: string, changesAt: () => number, listener: () => void): () => void {
  const { time } = store.core
  const arm = (): void => alarm(time.now() + changesAt() - store.now())
  const onChange = (): void => {
    arm()
    listener()
  }
  const alarm = alarmOf(time, () => store.call(onChange), true)
  const unsubscribe = store.valueListeners.subscribe(key, onChange)
  arm()
  return store.valueListeners.untilClose(() => {
    alarm(Infinity)
    unsubscribe()
  })
}
