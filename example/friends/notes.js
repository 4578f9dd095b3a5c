/**
 * Keeps small texts for one account on this device, such as drafts.
 *
 * Each key ends with the identity, so deleting the account removes them.
 */
export class Notes {
  #identity

  constructor(identity) {
    this.#identity = identity
  }

  get(name) {
    return localStorage.getItem(`${name} ${this.#identity}`)
  }

  set(name, text) {
    localStorage.setItem(`${name} ${this.#identity}`, text)
  }

  delete(name) {
    localStorage.removeItem(`${name} ${this.#identity}`)
  }
}
