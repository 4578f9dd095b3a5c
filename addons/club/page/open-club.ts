/**
 * Implements `openClub`: follows the link in the address, sets the clock, and opens the account.
 */
import { messageOf } from '../../../lib/base/errors.js'
import type { GivenLimits } from '../../../index.js'
import { call, check, checkOptions, text, whole, type Rules } from '../../../lib/base/option-rules.js'
import { warn } from '../../../lib/base/warn.js'
import type { FollowWarning, Identity } from '../../entries/signed.js'
import { Refusal } from '../shared/refusal.js'
import { openAccount } from './account.js'
import { browser } from './browser-types.js'
import { Club } from './club.js'
import { followLink, linkIn, takeLinkFromAddress } from './follow-links.js'
import { PubClock } from './pub-clock.js'

/** The options of `openClub`. */
export type ClubOptions = {
  /** The name of your app. The pub must have the same. */
  net: string
  /** As at the pub. Default: 500. */
  membersMax?: number | undefined
  /** Has no effect: deleting an account clears its part of all shared names. */
  sharedPrefixes?: readonly string[] | undefined
  /** The limits of the page's node. */
  limits?: GivenLimits | undefined
  /** Tells apart people who share a browser. Default: `me`. */
  user?: string | undefined
  /**
   * Asks the user whether to open the account `next` in place of `current`, which stays in the browser.
   * Without this option, a link or a file opens an account only in a browser that has none.
   */
  confirmSwitch?: ((next: Identity, current: Identity) => boolean | Promise<boolean>) | undefined
  /** Called if a device link in the page's address does not work. Default: a warning on the console. */
  onError?: ((error: Error) => void) | undefined
  /** Called when a limit keeps posts from arriving. Default: a warning on the console. */
  onWarning?: ((warning: FollowWarning) => void) | undefined
}

const rules: Rules<ClubOptions> = {
  net: text,
  membersMax: whole,
  sharedPrefixes: ['a list of strings', (value) => Array.isArray(value) && value.every((one) => typeof one === 'string')],
  limits: null,
  user: text,
  confirmSwitch: call,
  onError: call,
  onWarning: call
}

/**
 * Opens a club in a page that has the pub's origin. Call it once. It takes an invitation or a device
 * link from the page's address. In a browser without an account, the status is `new` until the user
 * joins, or opens their account from a link or a file.
 *
 * Rejects with `ERR_OPTION` for a wrong option or a browser that cannot sign, and with a `Refusal`
 * in a page from plain HTTP.
 *
 * @example
 * ```ts
 * import { openClub } from 'pull-gossip/club'
 *
 * const club = await openClub({ net: 'market' })
 * const stop = club.subscribe(() => {
 *   if (club.value.status === 'loading') return
 *   console.log(club.value.status) // prints: new
 *   stop()
 * })
 * ```
 */
export async function openClub(options: ClubOptions): Promise<Club> {
  checkOptions(options, rules, 'openClub')
  check('net', text, options.net)
  const { user = 'me', confirmSwitch = refuseSwitch, onError = (error) => warn(messageOf(error)) } = options
  if (browser.isSecureContext !== true) throw new Refusal(400, 'This page needs HTTPS, or the address localhost.', 'no-https')
  browser.addEventListener('hashchange', () => linkIn(browser.location.hash) !== null && browser.location.reload())
  const link = takeLinkFromAddress()
  if (link !== null) await followLink(link, user, confirmSwitch).catch(onError)
  const clock = new PubClock()
  await clock.start()
  const account = await openAccount({ ...options, now: clock.now })
  return new Club(account, clock, confirmSwitch)
}

function refuseSwitch(): never {
  throw new Refusal(400, 'This browser already has another account. Use another browser, or a private window.', 'other-account')
}
