/**
 * Does the regular work of a running host: reloads its files, and logs what runs short.
 */
import { subscribe } from 'node:diagnostics_channel'
import { shortage } from '../common/file-descriptors.js'
import { messageOf } from '../common/exit-codes.js'
import { departedReviewMs, filesMs, followFileMs, renewalMs } from '../common/limits.js'
import type { HostStateWatch } from '../http/state/host-state.js'
import type { BaseLog } from './base-log.js'
import type { Certificates, Expiry } from './certificates.js'
import type { KeyFileReloader } from './key-file.js'
import type { HostLog } from './log.js'
import type { SignedPub } from './signed-pub.js'

/** What a host has read from files. */
type Loaded = { certificates: Certificates; keys: KeyFileReloader | null; pub: SignedPub | null }

/** Starts the timers of a node's host, and returns a function that stops them. */
export function startUpkeep(watch: HostStateWatch, log: HostLog, { certificates, keys, pub }: Loaded): () => void {
  const [warnOfKeys, warnOfFollows] = [warnerOf(log, keys), warnerOf(log, pub)]
  const endBasic = startBasicUpkeep(log, certificates, (expiry) => void (watch.expiry = expiry))
  const renewal = setInterval(() => {
    watch.keyFault = renewing(log, 'key', () => keys?.renew(watch.node.store) === true)
    warnOfKeys()
  }, renewalMs)
  const follows = pub === null ? undefined : setInterval(() => {
    refollow(pub, log)
    warnOfFollows()
  }, followFileMs)
  const reviews = setInterval(() => {
    watch.departed.review()
    log.noteDeparted(watch.departed)
  }, departedReviewMs)
  return () => {
    endBasic()
    for (const timer of [renewal, follows, reviews]) clearInterval(timer)
  }
}

/**
 * Watches the file descriptors and the certificates of any host. `onExpiry` learns when the first
 * certificate expires. Returns a function that stops the timers.
 */
export function startBasicUpkeep(
  log: BaseLog,
  certificates: Certificates,
  onExpiry: (expiry: Expiry | null) => void
): () => void {
  let expiry = certificates.expiry()
  onExpiry(expiry)
  const look = (): void => {
    log.noteShortage(shortage())
    log.noteExpiry(expiry)
  }
  look()
  // A connection may take the last descriptor, and release it before the next timed check.
  subscribe('net.server.socket', look)
  // This timer also keeps a process alive that has no address, socket or peer.
  const files = setInterval(look, filesMs)
  const renewal = setInterval(() => {
    renewing(log, 'certificate', () => {
      const isNew = certificates.renew()
      if (isNew) onExpiry(expiry = certificates.expiry())
      return isNew
    })
  }, renewalMs)
  return () => {
    for (const timer of [files, renewal]) clearInterval(timer)
  }
}

/** Logs the warning about a file, if it has one. Returns a function that logs a new warning. */
export function warnerOf(log: BaseLog, file: { readonly doubt: string | null } | null): () => void {
  let logged: string | null = null
  const warn = (): void => {
    const why = file?.doubt ?? null
    if (why !== null && why !== logged) log.say('warning', { why }, why)
    logged = why
  }
  warn()
  return warn
}

/** Reloads certificates or the key, and logs the result. Returns why that failed, or null. */
function renewing(log: BaseLog, what: 'certificate' | 'key', renew: () => boolean): string | null {
  try {
    if (renew()) log.noteRenewal(null, what)
    return null
  } catch (error) {
    log.noteRenewal(messageOf(error), what)
    return messageOf(error)
  }
}

/** Reloads the follow file, and logs the result. */
function refollow(pub: SignedPub, log: HostLog): void {
  try {
    const change = pub.renew()
    if (change === null) return
    log.say(
      'follows',
      { ...change, why: null },
      `it now follows ${pub.summary}: ${change.followed} added, ${change.dropped} dropped`
    )
  } catch (error) {
    log.say('follows', { why: messageOf(error) }, `the old follows stay: ${messageOf(error)}`)
  }
}
