/**
 * Knows the origins at which members open the page. They come from the pub's settings, because a
 * request's `Host` header is whatever its sender likes.
 */
import { printable, wrongOption } from '../../../lib/base/errors.js'
import { maskedAddress } from '../../../lib/base/redact-address.js'
import { warn } from '../../../lib/base/warn.js'
import { Refusal } from '../shared/refusal.js'

/** Anybody can send a wrong origin, so the log gets at most one line in this time. */
const warnMs = 600_000

/** Returns an origin as browsers write it. */
export function checkedOrigin(given: string): string {
  const url = URL.parse(given)
  if (url !== null && /^https?:$/.test(url.protocol) && url.pathname === '/') return url.origin
  throw wrongOption('"origin" (--origin)', 'like https://club.example.org, without a path', maskedAddress(String(given)))
}

export class Origins {
  /** The origin in invitation links. */
  readonly main: string
  readonly #all: unknown[]
  #warnedAt = -Infinity

  /** Without a given origin, the page is at `url`, where the pub listens. */
  constructor(given: string | null, url: string) {
    this.main = given ?? url
    this.#all = given === null ? [url, url.replace('127.0.0.1', 'localhost')] : [given]
  }

  /** Throws a `Refusal` for another origin, and tells the operator the likely cause. */
  check(origin: unknown): void {
    if (this.#all.includes(origin)) return
    if (typeof origin === 'string' && Math.abs(Date.now() - this.#warnedAt) >= warnMs) {
      this.#warnedAt = Date.now()
      warn(
        `The club's pub has refused a page at "${printable(origin, 100)}", because its own origin is ${this.main}. ` +
          'If that page is yours, for example behind a proxy, start the pub with its address as "origin" (--origin).'
      )
    }
    const remedy = `Open ${this.main}, or ask the operator to set "origin" (--origin) to the address of this page.`
    throw new Refusal(400, `This page is not at the origin that the pub was started with. ${remedy}`, 'wrong-origin')
  }
}
