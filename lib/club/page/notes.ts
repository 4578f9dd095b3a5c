/**
 * Keeps small texts about one account in localStorage, as `NAME IDENTITY`.
 */
import { browser } from './browser.js'

/**
 * `pass` is the pub's word that it has admitted the account, and `outbox` lists its unsent photos.
 * `use` is `unused` for keys that this browser has made in advance, and `chosen` for an account that
 * the user has brought from elsewhere. Versions up to 0.9.0 did not write it.
 */
type Name = 'pass' | 'outbox' | 'use'

export class Notes {
  constructor(private readonly identity: string) {}

  /** Whether nobody has joined with this account, or could write with it. */
  get isUnused(): boolean {
    return this.get('use') === 'unused' && this.get('pass') === null
  }

  get(name: Name): string | null {
    return browser.localStorage.getItem(`${name} ${this.identity}`)
  }

  set(name: Name, value: string): void {
    browser.localStorage.setItem(`${name} ${this.identity}`, value)
  }

  /** Also removes the app's own keys that end with the identity. */
  clear(): void {
    const { localStorage } = browser
    for (const key of Object.keys(localStorage)) if (key.endsWith(` ${this.identity}`)) localStorage.removeItem(key)
  }
}
