/**
 * Keeps small texts about one account in localStorage, as `NAME IDENTITY`.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import { browser } from './browser-types.js'

/**
 * `pass` is the pub's word that it has admitted the account, and `outbox` lists its unsent photos.
 * `use` is `unused` for keys that this browser has made in advance, and `chosen` for an account that
 * the user has brought from elsewhere. Versions up to 0.9.0 did not write it.
 * `nets` lists the clubs at this address for which the account was chosen. Without it, that is the
 * first club that opens the account.
 */
type Name = 'pass' | 'outbox' | 'use' | 'nets'

export class LocalStorageNotes {
  constructor(private readonly identity: string) {}

  /** Whether nobody has joined with this account, or could write with it. */
  get isUnused(): boolean {
    return this.get('use') === 'unused' && this.get('pass') === null
  }

  /** Whether the account belongs to other clubs, and not to this one. */
  isForOtherNets(net: string): boolean {
    return this.#nets.length > 0 && !this.#nets.includes(net)
  }

  addNet(net: string): void {
    if (!this.#nets.includes(net)) this.set('nets', JSON.stringify([...this.#nets, net]))
  }

  /** Notes that the user has chosen the account for the club that opens it next. */
  choose(): void {
    this.set('use', 'chosen')
    this.set('nets', '[]')
  }

  get #nets(): string[] {
    return parseJson(this.get('nets') ?? '[]') as string[]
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
