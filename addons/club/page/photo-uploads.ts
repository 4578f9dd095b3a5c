/**
 * Sends this person's photos to the pub.
 *
 * After each connection it asks which of them the pub has, and sends the others. So new photos and
 * those that a restored pub has lost take the same way. The outbox only remembers, for the status
 * while offline, which photos the pub is known to lack.
 *
 * The answer grows with the number of photos, so it is not asked for again while only this device adds some.
 *
 * An upload costs a phone's data. So a photo that has failed is held back
 * for a pause that doubles, or until the reason may be gone: space was freed, or the network is back.
 */
import { parseJson } from '../../../lib/base/parse-json.js'
import type { Login } from '../shared/login.js'
import type { Photo, PhotoRows } from '../shared/photo-rows.js'
import { Refusal, statuses } from '../shared/refusal.js'
import type { Account, Session } from './account.js'
import { OneAtATime } from './one-at-a-time.js'
import { pathOf, type PhotoCache } from './photo-cache.js'
import { isRefusedForDisk } from './status.js'

const [pauseMsMin, pauseMsMax] = [15_000, 3_600_000]

export class PhotoUploads {
  /** Why the last attempt has failed, or null. */
  error: Error | null = null
  readonly #sending: OneAtATime
  readonly #fetching = new OneAtATime(() => this.#fetchOwn())
  #atPub = new Set<string>()
  /** Whether the pub was asked since the last connection or failure. */
  #isAtPubKnown = false
  /** The photos that are held back, by ID. */
  readonly #held = new Map<string, { size: number; error: Error }>()
  /** The photos from other devices that this connection has tried to fetch. */
  readonly #tried = new Set<string>()
  #pause: ReturnType<typeof setTimeout> | undefined
  #pauseMs = pauseMsMin

  constructor(
    private readonly account: Account,
    private readonly login: Login,
    private readonly kept: PhotoCache,
    private readonly onChange: () => void
  ) {
    this.#sending = new OneAtATime(() => this.#attempt(), onChange)
    let [wasSaved, wasRefused] = [false, false]
    account.tab.status.subscribe(() => {
      const { saved, error } = account.tab.status.value
      const isRefused = isRefusedForDisk(error)
      // The pub may just have got a deletion, which frees space.
      if ((saved && !wasSaved && this.error !== null) || (isRefused && !wasRefused)) this.#request()
      wasSaved = saved
      wasRefused = isRefused
    })
  }

  /** Whether the pub is being asked or sent to. */
  get isBusy(): boolean {
    return this.#sending.isRunning
  }

  /** The number of photos that only this device has. */
  get waiting(): number {
    const { session, identity } = this.account
    return this.#outbox.filter((id) => session?.photoRows.isDeleted(identity, id) !== true).length
  }

  /** Call it with each new session of the account. */
  open({ node, photoRows }: Session): void {
    node.on('connect', () => {
      for (const [id, { error }] of this.#held) if (!(error instanceof Refusal)) this.#held.delete(id)
      this.#tried.clear()
      this.#isAtPubKnown = false
      this.#request()
    })
    photoRows.watch((owner) => owner === this.account.identity && this.#request())
  }

  noteWaiting(id: string): void {
    this.#outbox = [...this.#outbox, id]
  }

  get #outbox(): string[] {
    return parseJson(this.account.notes.get('outbox') ?? '[]') as string[]
  }

  set #outbox(ids: string[]) {
    if (!this.account.isDeleted) this.account.notes.set('outbox', JSON.stringify(ids))
  }

  #request(): void {
    this.#sending.request()
    this.onChange()
  }

  async #attempt(): Promise<void> {
    const { session, tab, isLeaving } = this.account
    if (session === null || isLeaving || !tab.status.value.connected) return
    this.error = await this.#sendMissing(session.photoRows).catch((error: unknown) => error as Error)
    if (this.error === null) this.#endPauses()
    else {
      this.#isAtPubKnown = false
      this.#pause ??= setTimeout(() => this.#endPause(), this.#pauseMs)
    }
    this.#fetching.request()
  }

  #endPause(): void {
    this.#pause = undefined
    this.#pauseMs = Math.min(2 * this.#pauseMs, pauseMsMax)
    this.#held.clear()
    this.#request()
  }

  #endPauses(): void {
    clearTimeout(this.#pause)
    this.#pause = undefined
    this.#pauseMs = pauseMsMin
    this.#held.clear()
  }

  /** Resolves with the first reason why a photo is still missing at the pub, or with null. */
  async #sendMissing(rows: PhotoRows): Promise<Error | null> {
    const [photos, wasWaiting] = [rows.own(), new Set(this.#outbox)]
    if (!this.#isAtPubKnown || photos.some(({ id }) => !this.#atPub.has(id) && !wasWaiting.has(id))) await this.#askPub()
    await this.#deleteAtPub(rows)
    const missing: Photo[] = []
    for (const photo of photos) {
      if (!this.#atPub.has(photo.id) && await this.kept.get(this.account.identity, photo) !== undefined) missing.push(photo)
    }
    const addedMeanwhile = this.#outbox.filter((id) => !wasWaiting.has(id))
    this.#outbox = [...missing.map(({ id }) => id), ...addedMeanwhile]
    let first: Error | null = null
    const done = new Set<string>()
    // The smallest comes first, because its refusal for lack of space stands for all others.
    for (const photo of missing.sort((a, b) => a.size - b.size)) {
      const error = this.#whyHeld(photo) ?? await this.#send(photo)
      if (error === null) done.add(photo.id)
      first ??= error
    }
    this.#outbox = this.#outbox.filter((id) => !done.has(id))
    return first
  }

  async #askPub(): Promise<void> {
    this.#isAtPubKnown = true // A new connection during the wait takes this back.
    const atPub = new Set(await this.login.json<string[]>('/club/photos'))
    if ([...this.#atPub].some((id) => !atPub.has(id))) this.#held.clear()
    this.#atPub = atPub
  }

  /** A pub whose disk is full refuses the tombstones that would free it. So it is also asked directly. */
  async #deleteAtPub(rows: PhotoRows): Promise<void> {
    const { identity, tab } = this.account
    if (!isRefusedForDisk(tab.status.value.error)) return
    for (const id of [...this.#atPub].filter((one) => rows.isDeleted(identity, one))) {
      // If the request fails, the pub obeys the tombstone once it has space.
      await this.login.fetch(`/club/photo?id=${id}`, { method: 'DELETE' }).then(() => this.#atPub.delete(id), () => {})
    }
  }

  /** A failure that is not about one photo, such as a full disk or a broken line, also holds back all that are as large. */
  #whyHeld({ id, size }: Photo): Error | undefined {
    const isGeneral = (error: Error): boolean => !(error instanceof Refusal) || error.status >= 500
    return (this.#held.get(id) ?? [...this.#held.values()].find((held) => held.size <= size && isGeneral(held.error)))?.error
  }

  async #send(photo: Photo): Promise<Error | null> {
    const { identity } = this.account
    try {
      const body = await this.kept.get(identity, photo)
      if (body !== undefined) await this.login.fetch(pathOf(identity, photo), { method: 'PUT', body })
      this.#atPub.add(photo.id)
    } catch (error) {
      const isGone = error instanceof Refusal && error.status === statuses.gone
      if (!isGone) {
        this.#held.set(photo.id, { size: photo.size, error: error as Error })
        return error as Error
      }
    }
    return null
  }

  /** Fetches the photos from this person's other devices, so that each device can refill the pub. */
  async #fetchOwn(): Promise<void> {
    const { account, kept } = this
    for (const photo of account.session?.photoRows.own() ?? []) {
      if (account.isLeaving || account.isDeleted) return
      if (!this.#atPub.has(photo.id) || this.#tried.has(photo.id)) continue
      this.#tried.add(photo.id)
      // The next connection tries again.
      await kept.get(account.identity, photo).then((blob) => blob ?? kept.download(account.identity, photo)).catch(() => {})
    }
  }
}
