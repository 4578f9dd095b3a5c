/**
 * Sends this person's photos to the pub.
 *
 * After each connection it asks which of them the pub has, and sends the others. So new photos and
 * those that a restored pub has lost take the same way. The outbox only remembers, for the status
 * while offline, which photos the pub is known to lack.
 *
 * Asking costs little, but an upload costs a phone's data. So a photo that has failed is held back
 * for a pause that doubles, or until the reason may be gone: space was freed, or the network is back.
 */
import type { Login } from '../shared/login.js'
import type { Photo, PhotoRows } from '../shared/photo-rows.js'
import { Refusal, statuses } from '../shared/refusal.js'
import type { Account, Session } from './account.js'
import { OneAtATime } from './one-at-a-time.js'
import { pathOf, type PhotoCache } from './photo-cache.js'

const [pauseMsMin, pauseMsMax] = [15_000, 3_600_000]

export class PhotoUploads {
  /** Why the last attempt has failed, or null. */
  error: Error | null = null
  readonly #sending: OneAtATime
  readonly #fetching = new OneAtATime(() => this.#fetchOwn())
  #atPub = new Set<string>()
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
    let wasSaved = false
    account.tab.status.subscribe(() => {
      const { saved } = account.tab.status.value
      // The pub may just have got a deletion, which frees space.
      if (saved && !wasSaved && this.error !== null) this.#request()
      wasSaved = saved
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
      this.#request()
    })
    photoRows.watch((owner) => owner === this.account.identity && this.#request())
  }

  setWaiting(id: string, isWaiting: boolean): void {
    const others = this.#outbox.filter((other) => other !== id)
    this.#outbox = isWaiting ? [...others, id] : others
  }

  get #outbox(): string[] {
    return JSON.parse(this.account.notes.get('outbox') ?? '[]') as string[]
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
    else this.#pause ??= setTimeout(() => this.#endPause(), this.#pauseMs)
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
    const [photos, wasWaiting] = [rows.own(), this.#outbox]
    const atPub = new Set(await this.login.json<string[]>('/club/photos'))
    if ([...this.#atPub].some((id) => !atPub.has(id))) this.#held.clear()
    this.#atPub = atPub
    const missing: Photo[] = []
    for (const photo of photos) {
      if (!atPub.has(photo.id) && await this.kept.get(this.account.identity, photo) !== undefined) missing.push(photo)
    }
    const addedMeanwhile = this.#outbox.filter((id) => !wasWaiting.includes(id))
    this.#outbox = [...missing.map(({ id }) => id), ...addedMeanwhile]
    let first: Error | null = null
    // The smallest comes first, because its refusal for lack of space stands for all others.
    for (const photo of missing.sort((a, b) => a.size - b.size)) {
      const error = this.#whyHeld(photo) ?? await this.#send(photo)
      first ??= error
    }
    return first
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
    this.setWaiting(photo.id, false)
    this.onChange()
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
