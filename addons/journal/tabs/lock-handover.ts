/**
 * Passes a journal's lock between tabs. A tab asks again and again until the lock is free. The holder
 * answers each time. A holder that is silent, as a frozen tab is, loses the lock by force.
 *
 * The tab in use is silent too while it shows `prompt()`. So a hidden tab uses force only for `anybody`.
 */
import { storageError } from '../level/indexed-db-promises.js'
import { silenceMs, type TabLock } from './tab-lock.js'
import { isVisible } from './tab-activity.js'

/** The holders that must give way. `unused` is `anybody` while the asking tab is visible, and else `hidden`. */
export type From = 'nobody' | 'hidden' | 'unused' | 'anybody'

/** Tabs of different versions exchange these. */
type Question = { asker: number; at: number; isUrgent: boolean }
type Answer = { asker: number; isKept: boolean }
type Channel = {
  onmessage: (event: { data: Question | Answer }) => void
  postMessage(data: Question | Answer): void
  close(): void
}
declare const globalThis: Partial<EventTarget>
declare const BroadcastChannel: new(name: string) => Channel

const pauseMs = 50

/** Time alone proves no silence: a busy tab reads its answers late. */
const unansweredMin = 4

/** A holder that answers has this long to close its journal. */
const closingMsMax = 5_000

function channelOf(lock: TabLock): Channel {
  return new BroadcastChannel(`tabs ${lock.name}`)
}

/** Resolves with whether this tab has taken the lock. */
export async function askForLock(lock: TabLock, from: From): Promise<boolean> {
  try {
    return await lock.request('ifAvailable') || (from !== 'nobody' && await ask(lock, from))
  } catch (cause) {
    throw storageError(cause)
  }
}

/** Answers other tabs, and calls `giveWay` for each question that it grants. Returns a function that ends this. */
export function answerTabs(lock: TabLock, giveWay: () => void): () => void {
  const channel = channelOf(lock)
  const listening = new AbortController()
  let isFrozen = false
  for (const type of ['freeze', 'resume']) {
    globalThis.addEventListener?.(type, () => {
      isFrozen = type === 'freeze'
    }, { signal: listening.signal, capture: true })
  }
  channel.onmessage = ({ data }) => {
    // A tab that wakes gets the questions of tabs that may be gone.
    if (!('at' in data) || Date.now() - data.at > silenceMs) return
    const isKept = !data.isUrgent && isVisible()
    // Chromium may pass messages to a frozen tab, whose close can then wait for a timer.
    if (!isFrozen) channel.postMessage({ asker: data.asker, isKept })
    if (!isKept) giveWay()
  }
  return () => {
    listening.abort()
    channel.close()
  }
}

async function ask(lock: TabLock, from: From): Promise<boolean> {
  const channel = channelOf(lock)
  const asker = Math.random()
  const beganAt = performance.now()
  const holder = { isKept: false, heardAt: beganAt, unanswered: 0 }
  channel.onmessage = ({ data }) => {
    if ('at' in data || data.asker !== asker) return
    Object.assign(holder, { isKept: data.isKept, heardAt: performance.now(), unanswered: 0 })
  }
  try {
    while (!holder.isKept) {
      const now = performance.now()
      const isSilent = holder.unanswered >= unansweredMin && now - holder.heardAt >= silenceMs
      if (isSilent && from !== 'anybody' && !isVisible()) return false
      if (isSilent || holder.heardAt - beganAt >= closingMsMax) return await lock.request('steal')
      holder.unanswered += 1
      channel.postMessage({ asker, at: Date.now(), isUrgent: from === 'anybody' || (from === 'unused' && isVisible()) })
      await new Promise((resolve) => setTimeout(resolve, pauseMs))
      if (await lock.request('ifAvailable')) return true
    }
    return false
  } finally {
    channel.close()
  }
}
