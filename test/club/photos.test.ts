/**
 * Tests what photos cost a page's network, in virtual time and with stand-ins for the browser and the pub.
 */
import test, { type Test } from 'tape'
import type { Account, Session } from '../../lib/club/page/account.js'
import type { PhotoCache } from '../../lib/club/page/photo-cache.js'
import { PhotoLoads } from '../../lib/club/page/photo-loads.js'
import { PhotoUploads } from '../../lib/club/page/photo-uploads.js'
import { shrunkSize } from '../../lib/club/page/shrink.js'
import type { Login } from '../../lib/club/shared/login.js'
import type { Photo } from '../../lib/club/shared/photo-rows.js'
import { Refusal } from '../../lib/club/shared/refusal.js'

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
      setTimeout: (run: () => void, wait: number) => [...timers.add({ at: now + wait, run })].at(-1),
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
  const loads = new PhotoLoads(kept, { onLoaded() {}, onAnswer: () => t.fail('the page was asked to draw again') })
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
