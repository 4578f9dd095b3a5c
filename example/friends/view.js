/**
 * Makes the elements of posts and people. A view serves one drawing; `read` is that of `live`.
 */
/** @import { Club } from 'pull-gossip/club' */
/** @import { App } from './app.js' */
import { element } from './dom.js'
import { partsOf } from './text.js'

const repliesShown = 3
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' })
const relations = new Map([[0, 'you'], [1, 'friend'], [2, 'friend of a friend'], [-1, 'blocked']])

const link = (place, properties, ...children) =>
  element('a', { href: `#${new URLSearchParams(place)}`, ...properties }, ...children)
const button = (label, onclick, properties) => element('button', { key: label, onclick, ...properties }, label)

/** A post's text arrives a moment after its row. */
const hasContent = (post) => post !== undefined && (post.text !== '' || post.photos?.length > 0)

/** The ID of the first post of a post's thread. */
const threadOf = ({ id, parent }) => parent ?? id

function textPart({ text, tag, url }) {
  if (url !== undefined) return element('a', { href: url, target: '_blank', rel: 'noreferrer' }, text)
  return tag === undefined ? text : link({ tag }, {}, text)
}

export class View {
  /** The IDs of the new posts that this view has drawn. */
  drawnNews = []
  /** The images that this view has made, for `showPhotos`. */
  images = []

  /**
   * `actions` has what the buttons do. The demo has no `club`.
   *
   * @param {{ app: App, club?: Club, graph: unknown, read: Function, actions: any, news: any, notes: any }} parts
   */
  constructor({ app, graph, read, actions, news, notes, club }) {
    this.app = app
    this.read = read
    this.actions = actions
    this.notes = notes
    this.club = club
    this.distances = read(graph)
    this.news = news.postsIn(app, read).filter(hasContent)
  }

  /** Says how many posts are new, and how many of them answer this person. */
  newsLine() {
    const answers = this.news.filter((post) => this.#isAnswer(post)).length
    const others = this.news.length - answers
    return [
      answers > 0 && `${answers} new ${answers === 1 ? 'reply' : 'replies'} to you`,
      others > 0 && `${others} new ${others === 1 ? 'post' : 'posts'}`
    ].filter(Boolean).join(' and ')
  }

  /**
   * The title and the posts of a place: a hashtag, a person, a thread, the new posts, or the feed.
   *
   * @param {Record<string, any>} place
   * @param {number} count
   */
  feed({ tag, by, thread, news }, count) {
    const { posts } = this.app
    if (news !== undefined) return this.#newThreads(count)
    if (thread !== undefined) {
      const hasMore = this.read(posts.where('parent', thread).count) > count
      return { title: 'Thread', items: this.#thread(thread, count), hasMore }
    }
    if (tag !== undefined) return this.#list(`#${tag}`, this.read(posts.where('tags', tag).newest(count + 1)), count)
    if (by !== undefined) {
      return this.#list(`Posts of ${this.#nameOf(by)}`, this.read(posts.where('$by', by).newest(count + 1)), count)
    }
    const roots = this.read(posts.where('parent', null).newest(count + 1))
    const orphans = this.club === undefined ? [] : this.#orphansSince(roots[count]?.id ?? '', count)
    return this.#list('Feed', [...roots, ...orphans].sort((a, b) => (a.id < b.id ? 1 : -1)), count)
  }

  /** Friends, their friends or the club's members, and the blocked. */
  people() {
    const rankOf = (identity) => [1, 2, -1].indexOf(this.distances.get(identity))
    return [...this.distances.keys()]
      .filter((identity) => identity !== this.app.me.identity && !['pub', 'deleted'].includes(this.club?.roleOf(identity) ?? ''))
      .map((identity) => ({ identity, rank: rankOf(identity), name: this.#nameOf(identity) }))
      .sort((a, b) => a.rank - b.rank || a.name.localeCompare(b.name))
      .map(({ identity }) => this.#person(identity))
  }

  avatar(identity) {
    const [row] = this.read(this.app.avatarOf(identity))
    const image = row !== undefined && this.#image(identity, row.photo, '')
    const hue = [...identity].reduce((sum, char) => (sum * 31 + char.charCodeAt(0)) % 360, 0)
    const [initial] = this.#nameOf(identity)
    return element('span', { className: 'avatar', style: `--hue: ${hue}`, ariaHidden: true }, initial.toUpperCase(), image)
  }

  /** Call it after drawing. An image that is not in the page was dropped for an equal one that was there before. */
  showPhotos() {
    for (const { image, by, photo } of this.images) if (image.isConnected) this.club?.photos.show(image, by, photo)
  }

  #isAnswer({ parent, to }) {
    return parent !== undefined && [to, this.app.posts.get(parent)?.$by].includes(this.app.me.identity)
  }

  /** The threads with new posts. Those in which somebody has answered this person come first. */
  #newThreads(count) {
    const posts = this.news.toSorted((a, b) => Number(this.#isAnswer(b)) - Number(this.#isAnswer(a)))
    const roots = [...new Set(posts.map(threadOf))]
    const items = roots.slice(0, count).flatMap((id) => this.#thread(id, count))
    return { title: 'New since your last visit', items, hasMore: roots.length > count }
  }

  /** The replies whose post is gone, as after its author's removal, back to an ID at least. An ID begins with its time. */
  #orphansSince(oldestId, count) {
    const { posts } = this.app
    const latest = this.read(posts.newest(count))
    if (latest.length === count && latest[count - 1].id > oldestId) return this.#orphansSince(oldestId, 2 * count)
    return latest.filter(({ parent }) => parent !== undefined && this.read(posts.row(parent)) === undefined)
  }

  /** Shows each of the posts in its thread, so that an answer to it shows too. */
  #list(title, posts, count) {
    const threads = Map.groupBy(posts.slice(0, count), threadOf)
    const items = [...threads].flatMap(([id, wanted]) => this.#thread(id, repliesShown, wanted))
    return { title, items, hasMore: posts.length > count }
  }

  /** A post with its `count` newest replies, and the `wanted` ones. The list is empty if none of them is here. */
  #thread(id, count, wanted = []) {
    const root = this.read(this.app.posts.row(id))
    const replies = this.app.posts.where('parent', id)
    const total = this.read(replies.count)
    const newest = this.read(replies.newest(count))
    const older = wanted.filter((post) => post.id !== id && !newest.some((one) => one.id === post.id))
    const shown = [...newest, ...older]
    const items = shown.filter(hasContent).reverse().map((reply) => this.#post(reply))
    const more = total > shown.length && link({ thread: id }, { className: 'more' }, `Show all ${total} replies`)
    const card = (...children) => [element('li', { key: id, className: 'card' }, ...children)]
    if (hasContent(root))
      return card(this.#post(root), more, items.length > 0 && element('div', { className: 'replies' }, ...items))
    if (items.length === 0) return []
    return card(element('small', { className: 'more' }, 'A reply to a post that is not here'), more, ...items)
  }

  #post(post) {
    const { app, actions } = this
    const isOwn = post.$by === app.me.identity
    const notes = [post.at !== undefined && dates.format(post.at), post.isEdited && 'edited'].filter(Boolean)
    const isNew = this.news.some(({ id }) => id === post.id)
    if (isNew) this.drawnNews.push(post.id)
    const mark = isNew && element('mark', {}, this.#isAnswer(post) ? 'New reply to you' : 'New')
    const photos = (post.photos ?? []).map((photo) => this.#photo(post.$by, photo))
    return element(
      'article',
      { key: post.id },
      this.avatar(post.$by),
      element('header', {}, this.#author(post.$by), element('small', {}, notes.join(' · ')), mark),
      element('p', { dir: 'auto' }, ...partsOf(post.text).map(textPart)),
      photos.length > 0 && element('div', { className: 'photos' }, ...photos),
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

  /** The frame has the photo's shape from the start, so that the feed does not jump when it arrives. */
  #photo(by, photo) {
    const ratio = typeof photo.width === 'number' && typeof photo.height === 'number' && photo.width / photo.height
    const frame = { key: photo.id, className: 'photo', style: `--ratio: ${Math.min(2, Math.max(0.8, ratio || 1))}` }
    const image = this.#image(by, photo, `A photo by ${this.#nameOf(by)}`)
    const onclick = ({ currentTarget }) => this.actions.enlarge(currentTarget.lastChild)
    return element('button', { ...frame, onclick }, element('span', {}, 'This photo is not here yet.'), image)
  }

  /** Its key names the photo, so `show` of dom.js keeps the element only for that photo. */
  #image(by, photo, alt) {
    const image = element('img', { key: `${by} ${photo.id} ${photo.hash}`, alt })
    this.images.push({ image, by, photo })
    return image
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
    const note = `${this.#relationOf(identity, distance)} · ${identity.slice(0, 7)}`
    return element(
      'li',
      { key: identity },
      this.avatar(identity),
      element('div', {}, this.#author(identity), element('small', {}, note)),
      distance === 1 && button('Unfollow', () => unfollow(identity)),
      // In a club, all members see each other.
      distance === 2 && this.club === undefined && button('Follow', () => follow(identity)),
      isBlocked ? button('Unblock', () => unblock(identity)) : button('Block', () => block(identity, this.#nameOf(identity)))
    )
  }

  #relationOf(identity, distance) {
    if (this.club?.roleOf(identity) === 'removed') return 'removed from the club'
    return this.club !== undefined && distance === 2 ? 'member' : relations.get(distance)
  }

  #author(identity) {
    return link({ by: identity }, { className: 'name', title: identity, dir: 'auto' }, this.#nameOf(identity))
  }

  #nameOf(identity) {
    const name = this.read(this.app.nameOf(identity)) ?? this.notes.get(`blocked ${identity}`) ?? ''
    return name.trim().slice(0, 40) || identity.slice(0, 9)
  }
}
