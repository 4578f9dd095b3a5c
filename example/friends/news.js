/**
 * Knows which posts are new to this device.
 *
 * It remembers the posts that it has shown, and not the time of the last visit: a post that was
 * written offline can arrive long after its date.
 */

/** Only the latest posts can be new. */
const latestMax = 500

export class News {
  #key
  /** The IDs of the posts that were read before this visit, and of all that have been shown. */
  #read
  #shown

  constructor(identity) {
    this.#key = `shown ${identity}`
    this.#read = new Set(this.#stored())
    this.#shown = new Set(this.#read)
  }

  /** Other people's new posts and replies, the newest first. They stay new until the visit ends. */
  postsIn({ posts, me }, read) {
    return read(posts.newest(latestMax)).filter(({ id, $by }) => $by !== me.identity && !this.#read.has(id))
  }

  noteShown(ids) {
    if (ids.every((id) => this.#shown.has(id))) return
    // An ID begins with its time. Another tab may have stored some too.
    this.#shown = new Set([...new Set([...this.#stored(), ...this.#shown, ...ids])].sort().slice(-4 * latestMax))
    localStorage.setItem(this.#key, JSON.stringify([...this.#shown]))
  }

  /** Ends the visit: what it has shown is no longer new. */
  endVisit() {
    this.#read = new Set(this.#shown)
  }

  #stored() {
    return JSON.parse(localStorage.getItem(this.#key) ?? '[]')
  }
}
