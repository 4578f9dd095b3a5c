/**
 * Puts the status of `keepNode`, and that of a club's login and photos, into words.
 */

/** Returns a tone, which is `good`, `waiting` or `bad`, and a sentence. */
export function wordsOf({ connected, synced, saved, error, converting }, isLoaded) {
  if (converting) return ['waiting', `Upgrading your stored posts: ${Math.floor(100 * converting.done / converting.total)} %`]
  if (!isLoaded && error === null) return ['waiting', 'Loading…']
  if (error?.code === 'ERR_LOCKED') return ['waiting', 'Open in another tab. Click to go on here, or else close that tab.']
  if (error?.code === 'ERR_DISK') return ['bad', 'This browser cannot store your changes. Free some space on this device.']
  if (error?.code === 'ERR_LOST') return ['bad', 'Your last changes were not stored. Enter again what is missing.']
  if (!isLoaded) return ['bad', `Could not start: ${error.message}`]
  if (!connected && error?.code === 'ERR_RIGHT') return ['waiting', 'The pub has not let you in yet. Your changes stay here.']
  if (!connected) return ['waiting', saved ? 'Offline. Nothing waits to be sent.' : 'Offline. Your changes will be sent later.']
  if (error?.code === 'ERR_FULL') return ['bad', 'The pub or this device is full, so some changes wait.']
  if (error !== null) return ['bad', `Some changes do not pass: ${error.message}`]
  if (!saved) return ['waiting', 'Sending…']
  return synced ? ['good', 'Up to date'] : ['waiting', 'Fetching posts…']
}

/** Like `wordsOf`. A member is up to date only if the pub also has all their photos. */
export function clubWordsOf(status, isLoaded, { refusal, hasJoined }, { waiting, isBusy, error }) {
  if (!isLoaded) return wordsOf(status, false)
  if (refusal !== null) return ['bad', refusal.message]
  const words = wordsOf({ ...status, saved: status.saved && waiting === 0, synced: status.synced && hasJoined && !isBusy }, true)
  if (words[0] === 'bad' || !status.connected || error === null) return words
  return ['bad', waiting === 0 ? `Your photos could not be checked. ${error.message}` : `A photo was not sent. ${error.message}`]
}
