/**
 * Makes the elements of posts and people. A view serves one drawing; `read` is that of `live`.
 */
import { splitAtTags, tagOf } from './app.js'
import { element } from './dom.js'

const repliesShown = 3
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' })
const relations = new Map([[0, 'you'], [1, 'friend'], [2, 'friend of a friend'], [-1, 'blocked']])

const link = (place, properties, ...children) =>
  element('a', { href: `#${new URLSearchParams(place)}`, ...properties }, ...children)
const button = (label, onclick, properties) => element('button', { key: label, onclick, ...properties }, label)

/** A post's text arrives a moment after its row. */
const hasText = (post) => post !== undefined && post.text !== ''

export class View {
  /** `actions` has what the buttons do. `pubNames` has the names of people out of reach, as the pub tells them. */
  constructor({ app, graph, read, actions, pubNames }) {
    Object.assign(this, { app, read, actions, pubNames })
    this.distances = read(graph)
  }

  /** The title and the posts of a place: a hashtag, a person, a thread, or the feed. */
  feed({ tag, by, thread }, count) {
    const { posts } = this.app
    if (thread !== undefined) {
      const items = [this.read(posts.row(thread))].filter(hasText).map((post) => this.#thread(post, count))
      return { title: 'Thread', items, hasMore: this.read(posts.where('parent', thread).count) > count }
    }
    if (tag !== undefined) return this.#list(`#${tag}`, posts.where('tags', tag), count)
    if (by !== undefined) return this.#list(`Posts of ${this.#nameOf(by)}`, posts.where('$by', by), count)
    return this.#list('Feed', posts.where('parent', null), count)
  }

  /** Friends, their friends, the pub's other members, and the blocked. */
  people() {
    const rankOf = (identity) => [1, 2, undefined, -1].indexOf(this.distances.get(identity))
    return [...new Set([...this.distances.keys(), ...this.pubNames.keys()])]
      .filter((identity) => identity !== this.app.me.identity)
      .map((identity) => ({ identity, rank: rankOf(identity), name: this.#nameOf(identity) }))
      .sort((a, b) => a.rank - b.rank || a.name.localeCompare(b.name))
      .map(({ identity }) => this.#person(identity))
  }

  #list(title, view, count) {
    const posts = this.read(view.newest(count + 1))
    const items = posts.slice(0, count).filter(hasText).map((post) => this.#thread(post, repliesShown))
    return { title, items, hasMore: posts.length > count }
  }

  #thread(post, count) {
    const replies = this.app.posts.where('parent', post.id)
    const total = this.read(replies.count)
    const items = this.read(replies.newest(count)).filter(hasText).reverse().map((reply) => this.#post(reply))
    return element(
      'li',
      { key: post.id, className: 'card' },
      post.parent !== undefined && link({ thread: post.parent }, { key: 'parent', className: 'more' }, 'A reply in this thread'),
      this.#post(post),
      total > count && link({ thread: post.id }, { className: 'more' }, `Show all ${total} replies`),
      items.length > 0 && element('div', { className: 'replies' }, ...items)
    )
  }

  #post(post) {
    const { app, actions } = this
    const isOwn = post.$by === app.me.identity
    const notes = [post.at !== undefined && dates.format(post.at), post.isEdited && 'edited'].filter(Boolean)
    const parts = splitAtTags(post.text).map((part, i) => (i % 2 === 1 ? link({ tag: tagOf(part) }, {}, part) : part))
    return element(
      'article',
      { key: post.id },
      this.#avatar(post.$by),
      element('header', {}, this.#author(post.$by), element('small', {}, notes.join(' · '))),
      element('p', { dir: 'auto' }, ...parts),
      element(
        'footer',
        {},
        this.#likeButton(post),
        button('Reply', () => actions.reply(post)),
        isOwn && app.canEdit(post) && button('Edit', () => actions.edit(post)),
        isOwn && button('Delete', () => actions.delete(post))
      )
    )
  }

  #likeButton(post) {
    const likers = this.read(this.app.likersOf(post))
    const isLiked = likers.has(this.app.me.identity)
    const title = ['Like', ...[...likers.keys()].map((identity) => this.#nameOf(identity))].join('\n')
    return button(`♥ ${likers.size}`, () => this.actions.like(post, !isLiked), { key: 'like', title, ariaPressed: isLiked })
  }

  #person(identity) {
    const { follow, unfollow, block, unblock } = this.actions
    const distance = this.distances.get(identity)
    const isBlocked = distance === -1
    // Anybody can take any name, so the list also shows the start of the identity.
    const note = `${relations.get(distance) ?? 'at this pub'} · ${identity.slice(0, 7)}`
    return element(
      'li',
      { key: identity },
      this.#avatar(identity),
      element('div', {}, this.#author(identity), element('small', {}, note)),
      !isBlocked && (distance === 1 ? button('Unfollow', () => unfollow(identity)) : button('Follow', () => follow(identity))),
      isBlocked ? button('Unblock', () => unblock(identity)) : button('Block', () => block(identity, this.#nameOf(identity)))
    )
  }

  #author(identity) {
    return link({ by: identity }, { className: 'name', title: identity, dir: 'auto' }, this.#nameOf(identity))
  }

  #avatar(identity) {
    const hue = [...identity].reduce((sum, char) => (sum * 31 + char.charCodeAt(0)) % 360, 0)
    const [initial] = this.#nameOf(identity)
    return element('span', { className: 'avatar', style: `--hue: ${hue}`, ariaHidden: true }, initial.toUpperCase())
  }

  #nameOf(identity) {
    const name = this.read(this.app.nameOf(identity)) ?? this.pubNames.get(identity) ?? ''
    return name.trim().slice(0, 40) || identity.slice(0, 9)
  }
}
