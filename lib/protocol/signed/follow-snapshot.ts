/**
 * Holds a list of follows as it was at one instant, in little memory, and computes its hash.
 */
import { digestOfItems } from '../sync/vectors/vector-digest.js'
import { keyDigits } from './identity.js'

export class FollowSnapshot {
  /** The sorted keys, without separators. A `Set` of them would take more than twice the memory. */
  readonly text: string
  private cachedHash: string | null = null

  /** `keys` are the exceptions of the list, with `keyDigits` each. They are sorted in place. */
  constructor(readonly isAll: boolean, keys: string[]) {
    this.text = keys.sort().join('')
  }

  /** Both ends get this order, so an answer (follow-messages.ts) can refer to a list that was not sent. */
  keys(): string[] {
    const keys: string[] = []
    for (let at = 0; at < this.text.length; at += keyDigits) keys.push(this.text.slice(at, at + keyDigits))
    return keys
  }

  get hash(): string {
    this.cachedHash ??= digestOfItems([this.isAll, ...this.keys()])
    return this.cachedHash
  }
}
