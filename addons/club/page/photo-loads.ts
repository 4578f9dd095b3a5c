/**
 * Loads the photos that the page wants to show: from this device, or else from the pub.
 *
 * An image is wanted while it is near the screen. A post often arrives before its photo, so a failed
 * download is repeated after a pause that doubles, but only while the photo is still wanted.
 */
import type { Photo } from '../shared/photo-rows.js'
import { browser, type Observer, type PhotoElement } from './browser-types.js'
import { pathOf, type PhotoCache } from './photo-cache.js'

const [pauseMsMin, pauseMsMax] = [500, 300_000]

/** More would share a slow line, so that all of them come late, and would keep coming after the user has scrolled on. */
const downloadsMax = 2

/** How far off the screen an image is near. The second also applies inside elements that scroll, and adds to the first. */
const margins = { rootMargin: '50% 0px', scrollMargin: '25% 0px' }

type Load = {
  readonly by: string
  readonly photo: Photo
  /** `unknown` until the device was searched, and `due` if the pub is to be asked. */
  step: 'unknown' | 'busy' | 'due' | 'paused' | 'done'
  url?: string
  pauseMs: number
  pause?: ReturnType<typeof setTimeout>
}

export class PhotoLoads {
  /** By their path. */
  readonly #loads = new Map<string, Load>()
  readonly #loadOf = new WeakMap<PhotoElement, Load>()
  readonly #near = new Set<PhotoElement>()
  #observer: Observer | null = null
  #downloads = 0

  constructor(
    private readonly kept: Pick<PhotoCache, 'get' | 'download'>,
    private readonly onLoaded: (by: string, id: string) => void
  ) {}

  /** Gives an image its `src` once it is near the screen. */
  show(image: PhotoElement, by: string, photo: Photo): void {
    const load = this.#find(by, photo)
    if (this.#loadOf.get(image) === load) return
    this.hide(image)
    this.#loadOf.set(image, load)
    if (load.url !== undefined) image.src = load.url
    else this.#observe(image)
  }

  hide(image: PhotoElement): void {
    if (this.#loadOf.delete(image)) image.removeAttribute('src')
    this.#near.delete(image)
    this.#observer?.unobserve(image)
  }

  /** Ends all pauses, because the pub is back. */
  hurry(): void {
    for (const load of this.#loads.values()) {
      load.pauseMs = pauseMsMin
      if (load.step === 'paused') this.#endPause(load)
    }
  }

  /** Forgets the photos that are gone. */
  sweep(isGone: (by: string, id: string) => boolean): void {
    for (const [path, load] of this.#loads) {
      if (!isGone(load.by, load.photo.id)) continue
      if (load.url !== undefined) URL.revokeObjectURL(load.url)
      for (const image of this.#imagesOf(load)) this.hide(image)
      this.#loads.delete(path)
    }
  }

  #find(by: string, photo: Photo): Load {
    const path = pathOf(by, photo)
    const load = this.#loads.get(path) ?? { by, photo, step: 'unknown', pauseMs: pauseMsMin }
    this.#loads.set(path, load)
    return load
  }

  #imagesOf(load: Load): PhotoElement[] {
    return [...this.#near].filter((image) => this.#loadOf.get(image) === load)
  }

  #observe(image: PhotoElement): void {
    this.#observer ??= new browser.IntersectionObserver((entries) => {
      for (const { target, isIntersecting } of entries) {
        if (isIntersecting) this.#near.add(target)
        else this.#near.delete(target)
      }
      this.#advance()
    }, margins)
    this.#observer.observe(image)
  }

  #advance(): void {
    for (const image of this.#near) {
      const load = this.#loadOf.get(image)
      if (load?.url === undefined) this.#start(load)
      else {
        image.src = load.url
        this.#near.delete(image)
        this.#observer?.unobserve(image)
      }
    }
  }

  #start(load: Load | undefined): void {
    if (load?.step === 'unknown') void this.#search(load)
    else if (load?.step === 'due' && this.#downloads < downloadsMax) void this.#download(load)
  }

  async #search(load: Load): Promise<void> {
    load.step = 'busy'
    const blob = await this.kept.get(load.by, load.photo).catch(() => undefined)
    if (blob === undefined) load.step = 'due'
    else this.#finish(load, blob)
    this.#advance()
  }

  async #download(load: Load): Promise<void> {
    load.step = 'busy'
    this.#downloads += 1
    const blob = await this.kept.download(load.by, load.photo).catch(() => undefined)
    this.#downloads -= 1
    if (blob !== undefined) this.#finish(load, blob)
    else {
      load.step = 'paused'
      load.pause = setTimeout(() => this.#endPause(load), load.pauseMs)
      load.pauseMs = Math.min(2 * load.pauseMs, pauseMsMax)
    }
    this.#advance()
  }

  /** The device is searched again, because it fetches its own person's photos anyway. */
  #endPause(load: Load): void {
    clearTimeout(load.pause)
    load.step = 'unknown'
    this.#advance()
  }

  #finish(load: Load, blob: Blob): void {
    load.step = 'done'
    // A sweep may have forgotten it meanwhile.
    if (this.#loads.get(pathOf(load.by, load.photo)) === load) load.url = URL.createObjectURL(blob)
    this.onLoaded(load.by, load.photo.id)
  }
}
