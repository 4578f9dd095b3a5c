/**
 * Tests what photos cost a page's network, in virtual time and with stand-ins for the browser and the pub.
 */
import { PassThrough } from 'node:stream'
import type { IncomingMessage } from 'node:http'
import test, { type Test } from 'tape'
import type { Account, Session } from '../../../addons/club/page/account.js'
import type { PhotoCache } from '../../../addons/club/page/photo-cache.js'
import { PhotoLoads } from '../../../addons/club/page/photo-loads.js'
import { PhotoUploads } from '../../../addons/club/page/photo-uploads.js'
import { shrunkSize } from '../../../addons/club/page/shrink-photo.js'
import { readBody } from '../../../addons/club/server/http.js'
import type { Login } from '../../../addons/club/shared/login.js'
import { patientFetch } from '../../../addons/club/shared/patient-fetch.js'
import type { Photo } from '../../../addons/club/shared/photo-rows.js'
import { Refusal } from '../../../addons/club/shared/refusal.js'

const hourMs = 3_600_000
const photoOf = (i: number): Photo => ({ id: String(i).padStart(32, '0'), hash: '0'.repeat(64), size: 400_000 + i })

/** Replaces the global timers, and returns a function that lets time pass. */
function virtualTime(t: Test): (ms: number) => Promise<void> {
  const real = { setTimeout, clearTimeout }
  const timers = new Set<{ at: number; run: () => void }>()
  let now = 0
  return async (ms) => {
    const end = now + ms
    Object.assign(globalThis, {
      setTimeout: (run: () => void, wait: number) => {
        const timer = { at: now + wait, run, unref: (): unknown => timer }
        timers.add(timer)
        return timer
      },
      clearTimeout: (timer: never) => timers.delete(timer)
    })
    t.teardown(() => void Object.assign(globalThis, real))
    for (;;) {
      await new Promise(setImmediate)
      const [next] = [...timers].filter(({ at }) => at <= end).sort((a, b) => a.at - b.at)
      if (next === undefined) break
      timers.delete(next)
      now = next.at
      next.run()
    }
    now = end
  }
}

/** A feed of 60 images, of which `scrollTo` brings three near the screen. */
function feed(t: Test, download: () => Promise<Blob>) {
  let onEntries: (entries: unknown[]) => void = () => {}
  class IntersectionObserver {
    constructor(listener: typeof onEntries) {
      onEntries = listener
    }
    observe(): void {}
    unobserve(): void {}
  }
  Object.assign(globalThis, { IntersectionObserver })
  t.teardown(() => void Reflect.deleteProperty(globalThis, 'IntersectionObserver'))
  const asked: number[] = []
  const kept = { get: async () => undefined, download: (_: string, { id }: Photo) => (asked.push(Number(id)), download()) }
  const loads = new PhotoLoads(kept, () => {})
  const images = Array.from({ length: 60 }, () => ({ src: '', removeAttribute() {} }))
  images.forEach((image, i) => loads.show(image, 'Ann', photoOf(i)))
  const scrollTo = (first: number): void =>
    onEntries(images.map((target, i) => ({ target, isIntersecting: i >= first && i < first + 3 })))
  return { asked, images, loads, scrollTo }
}

test('downloads only the photos near the screen, and skips those that were scrolled past on a slow line', async (t) => {
  const pass = virtualTime(t)
  await pass(0)
  const { asked, images, scrollTo } = feed(t, () => new Promise((done) => setTimeout(() => done(new Blob([])), 10_000)))
  for (const first of [0, 10, 20, 30]) {
    scrollTo(first)
    await pass(100)
  }
  await pass(hourMs)
  t.deepEqual(asked, [0, 1, 30, 31, 32])
  scrollTo(0)
  await pass(hourMs)
  t.deepEqual(images.flatMap(({ src }, i) => (src === '' ? [] : [i])), [0, 1, 2, 30, 31, 32])
  t.equal(asked.length, 6, 'no photo is downloaded twice')
})

test('asks less and less often for a missing photo, and not at all once it is off the screen', async (t) => {
  const pass = virtualTime(t)
  await pass(0)
  const { asked, loads, scrollTo } = feed(t, () => Promise.reject(new Error('missing')))
  scrollTo(59)
  await pass(hourMs)
  t.ok(asked.length > 10 && asked.length < 25, `${asked.length} requests in an hour`)
  asked.length = 0
  loads.hurry()
  await pass(0)
  t.deepEqual(asked, [59], 'a new connection ends the pause')
  scrollTo(60)
  await pass(hourMs)
  t.deepEqual(asked, [59])
})

test('backs off when uploads are refused, also through reconnects and posts, until space is freed', async (t) => {
  const pass = virtualTime(t)
  await pass(0)
  const [photos, atPub, notes] = [[1, 2, 3, 4].map(photoOf), ['older'], new Map<string, string>()]
  let [sent, isFull, onConnect, onRow] = [0, true, () => {}, (_owner: string) => {}]
  const session = {
    node: { on: (_: string, listener: () => void) => onConnect = listener },
    photoRows: { own: () => photos, isDeleted: () => false, watch: (listener: typeof onRow) => onRow = listener }
  } as unknown as Session
  const tab = { status: { subscribe() {}, value: { connected: true } } }
  const account = { identity: 'Ann', session, tab, notes } as unknown as Account
  const login = {
    json: async () => atPub,
    async fetch(path: string) {
      sent += 1
      if (isFull) throw new Refusal(507, 'Full.', 'quota')
      atPub.push(new URLSearchParams(path).get('id') ?? '')
    }
  } as unknown as Login
  const uploads = new PhotoUploads(account, login, { get: async () => new Blob([]) } as unknown as PhotoCache, () => {})
  uploads.open(session)
  for (let minute = 0; minute < 60; minute += 1) {
    onConnect()
    onRow('Ann')
    await pass(60_000)
  }
  t.deepEqual(
    [sent, uploads.waiting, uploads.error?.message],
    [8, 4, 'Full.'],
    'one photo is tried, eight times in the first hour'
  )
  atPub.pop()
  isFull = false
  onRow('Ann')
  await pass(0)
  t.deepEqual([atPub.length, uploads.waiting, uploads.error], [4, 0, null])
})

test('keeps a long screenshot readable, unless sideMax is given', (t) => {
  const sizeOf = (width: number, height: number, sideMax?: number): number[] =>
    Object.values(shrunkSize({ width, height }, sideMax))
  t.deepEqual([sizeOf(4000, 3000), sizeOf(3840, 2160), sizeOf(300, 200)], [[1600, 1200], [1600, 900], [300, 200]])
  t.deepEqual([sizeOf(1080, 8000), sizeOf(1080, 24_000), sizeOf(1080, 8000, 320)], [[720, 5333], [360, 8000], [43, 320]])
  t.end()
})

test('asks the pub once for many photos of this device, and deletes by a request only while its disk is full', async (t) => {
  const pass = virtualTime(t)
  await pass(0)
  const [photos, requests, notes] = [[] as Photo[], [] as string[], new Map<string, string>()]
  let [deletedId, onStatus, onRow] = ['', () => {}, (_owner: string) => {}]
  const photoRows = {
    own: () => photos.filter(({ id }) => id !== deletedId),
    isDeleted: (_: string, id: string) => id === deletedId,
    watch: (listener: typeof onRow) => onRow = listener
  }
  const session = { node: { on() {} }, photoRows } as unknown as Session
  const status = {
    subscribe: (listener: () => void) => onStatus = listener,
    value: { connected: true, error: null as Error | null }
  }
  const account = { identity: 'Ann', session, tab: { status }, notes } as unknown as Account
  const login = {
    json: async () => (requests.push('GET'), []),
    fetch: async (_: string, { method = '' }: RequestInit) => requests.push(method)
  } as unknown as Login
  const uploads = new PhotoUploads(account, login, { get: async () => new Blob([]) } as unknown as PhotoCache, () => {})
  uploads.open(session)
  for (const photo of [1, 2, 3].map(photoOf)) {
    photos.push(photo)
    onRow('Ann')
    uploads.noteWaiting(photo.id)
    await pass(0)
  }
  deletedId = photoOf(2).id
  onRow('Ann')
  await pass(0)
  t.deepEqual([requests, uploads.waiting], [['GET', 'PUT', 'PUT', 'PUT'], 0])
  status.value.error = new Error('refused', { cause: ['disk'] })
  onStatus()
  await pass(0)
  t.deepEqual(requests.slice(4), ['DELETE'])
})

/** Replaces `fetch` by a line of 32 kbit/s, which stands still after `bytesMax` of the answer's 2 MB. */
function slowLine(t: Test, bytesMax: number): void {
  const { fetch } = globalThis
  t.teardown(() => void Object.assign(globalThis, { fetch }))
  async function slowFetch(_: string, { body, signal }: RequestInit): Promise<Response> {
    const carry = (bytes: number): Promise<void> =>
      new Promise((resolve, reject) => {
        setTimeout(resolve, bytes / 4)
        signal?.addEventListener('abort', () => reject(signal.reason as Error))
      })
    await carry(bytesMax === 0 ? Infinity : (body as Blob | undefined)?.size ?? 0)
    let sent = 0
    async function pull(stream: ReadableStreamDefaultController): Promise<void> {
      await carry(sent < bytesMax ? 250_000 : Infinity)
      stream.enqueue(new Uint8Array(250_000))
      sent += 250_000
      if (sent === 2e6) stream.close()
    }
    return new Response(new ReadableStream({ pull }))
  }
  Object.assign(globalThis, { fetch: slowFetch })
}

for (
  const [name, bytesMax, upBytes, ms, wanted] of [
    ['carries the largest photo both ways at 32 kbit/s', Infinity, 2e6, 1_000_000, '2000000 bytes'],
    ['gives up on an answer two minutes after its last byte', 500_000, 0, 125_000 + 120_000, 'TimeoutError'],
    ['gives up on a request that gets no answer', 0, 0, 120_000, 'TimeoutError']
  ] as const
) {
  test(name, async (t) => {
    const pass = virtualTime(t)
    await pass(0)
    slowLine(t, bytesMax)
    let end = 'running'
    patientFetch('/', { method: 'PUT', body: new Blob([new Uint8Array(upBytes)]) }).then((response) => response.arrayBuffer())
      .then(({ byteLength }) => end = `${byteLength} bytes`, (error: Error) => end = error.name)
    await pass(ms - 1)
    t.equal(end, 'running')
    await pass(1)
    t.equal(end, wanted)
  })
}

test('lets the pub read an upload for as long as bytes come, and ends one that stands still', async (t) => {
  const pass = virtualTime(t)
  await pass(0)
  const request = new PassThrough()
  const read = readBody(request as unknown as IncomingMessage, 100).catch(String)
  for (let i = 0; i < 10; i += 1) {
    request.write('x')
    await pass(119_999)
  }
  t.notOk(request.destroyed)
  await pass(1)
  t.match(String(await read), /cut short/)
})
