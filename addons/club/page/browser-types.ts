/**
 * Types the parts of a browser that the club uses. The package is compiled without the DOM's types.
 */
export type Listenable = { error: Error | null; addEventListener(type: string, listener: () => void): void }
export type Asked<Result> = Listenable & { result: Result }

type Table = { get(key: string): Asked<unknown>; put(value: unknown, key: string): unknown }
type Database = {
  createObjectStore(name: string): unknown
  transaction(
    name: string,
    mode: 'readwrite',
    options: { durability: 'strict' }
  ): Listenable & { objectStore(name: string): Table }
  close(): void
}

export type Cache = {
  put(path: string, response: Response): Promise<void>
  delete(path: string | { url: string }): Promise<boolean>
  keys(): Promise<readonly { url: string }[]>
}

export type Bitmap = { width: number; height: number; close(): void }

type Canvas = {
  getContext(type: '2d'): {
    fillRect(x: number, y: number, width: number, height: number): void
    drawImage(picture: Bitmap, x: number, y: number, width: number, height: number): void
  }
  convertToBlob(options: { type: string; quality: number }): Promise<Blob>
}

/** An `<img>` element. */
export type PhotoElement = { src: string; removeAttribute(name: string): void }

export type Observer = { observe(element: PhotoElement): void; unobserve(element: PhotoElement): void }

type Browser = {
  isSecureContext?: boolean
  addEventListener(type: string, listener: () => void): void
  location: { origin: string; pathname: string; search: string; hash: string; reload(): void }
  history: { replaceState(state: null, unused: '', url: string): void }
  document: { createElement(tag: 'a'): { click(): void } }
  localStorage: { getItem(key: string): string | null; setItem(key: string, value: string): void; removeItem(key: string): void }
  indexedDB: { open(name: string): Asked<Database>; deleteDatabase(name: string): Listenable }
  caches: {
    keys(): Promise<string[]>
    open(name: string): Promise<Cache>
    match(path: string, options: { cacheName: string }): Promise<Response | undefined>
    delete(name: string): Promise<boolean>
  }
  createImageBitmap(file: Blob): Promise<Bitmap>
  OffscreenCanvas: new(width: number, height: number) => Canvas
  IntersectionObserver: new(
    listener: (entries: { target: PhotoElement; isIntersecting: boolean }[]) => void,
    options: { rootMargin: string; scrollMargin: string }
  ) => Observer
}

export const browser = globalThis as unknown as Browser

/** Resolves at an event of IndexedDB, and rejects if the request or transaction fails first. */
export function event(target: Listenable, type: string): Promise<void> {
  return new Promise((resolve, reject) => {
    target.addEventListener(type, () => resolve())
    for (const failure of ['error', 'abort']) {
      target.addEventListener(failure, () => reject(target.error ?? new Error("The browser's storage has failed.")))
    }
  })
}
