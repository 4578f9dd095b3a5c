/**
 * Measures a page's first visit of a long chat, and its reload, in Chromium: a private group and a
 * plain room, beside Yjs with y-indexeddb. The *first screen* is there once the page has the newest 30
 * messages in order.
 *
 * Each script defines `visit(isOnline)`, which resolves with the number of messages once they are stored.
 */
import type { Bench } from '../bench.js'
import { browse, inChromium, type Site, type Visit } from '../browser.js'
import { built } from '../built.js'
import { atMost, ratio, type Outcome } from '../figures.js'

type Chat = [name: string, message: { by: string; text: string }][]

const sites = { 'a group': groupSite, 'a room': roomSite, yjs: yjsSite }
const steps = ['first screen', 'first screen, elapsed', 'join', 'reload'] as const

export async function join(bench: Bench): Promise<Outcome> {
  const count = bench.size(30_000, 3_000)
  const chat: Chat = Array.from({ length: count }, (_, i) => {
    return [`chat/${1.7e12 + i * 60_000}`, { by: 'ann', text: `shall we meet at the station at ${i}?` }]
  })
  const ours = ['a group', 'a room']
  const subjects = bench.canRun('yjs', 'y-indexeddb') ? [...ours, 'yjs'] : ours
  const { figures, notes } = await bench.interleaved(inChromium(bench, subjects), 'ms', (subject) => {
    return browse(bench, (folder) => sites[subject as keyof typeof sites](chat, folder), (visit) => measure(visit, count))
  })
  const verdicts = steps.flatMap((step) => {
    const target = step === 'first screen' ? atMost(0.33) : null
    return ours.flatMap((one) =>
      ratio(`${step}: ${one} / yjs`, figures.get(`${one}: ${step}`), figures.get(`yjs: ${step}`), target)
    )
  })
  return {
    row: 'join',
    title: `CPU of a page that joins ${count} messages, and reloads`,
    figures: [...figures.values()],
    notes,
    verdicts
  }
}

async function measure(visit: Visit, count: number): Promise<Record<(typeof steps)[number], number>> {
  const joined = await visit('visit(true)')
  const reloaded = await visit('visit(false)')
  for (const { result } of [joined, reloaded]) {
    if (result !== count) throw new Error(`the page has ${String(result)} of ${count} messages`)
  }
  const mark = joined.marks.at(-1)
  if (mark === undefined) throw new Error('the page never showed the newest messages')
  const { pageCpuMs, text } = mark
  return { 'first screen': pageCpuMs, 'first screen, elapsed': Number(text), join: joined.cpuMs, reload: reloaded.cpuMs }
}

/** Defines `show(names, startedAt)`, which marks the first screen if these are the newest names. */
function screenOf(chat: Chat): string {
  return `
    const show = (names, startedAt) => {
      if (names.join() === '${chat.slice(-30).map(([name]) => name).reverse().join()}') alert(performance.now() - startedAt)
    }`
}

/** `opening` defines `open(isOnline, options)`, which resolves with a store and a function that awaits its sync. */
function ourScript(chat: Chat, opening: string): string {
  return `
    import { query } from '../dist/esm/addons/entries/browser.js'
    ${opening}
    ${screenOf(chat)}
    globalThis.visit = async (isOnline) => {
      const startedAt = performance.now()
      const { store, ready } = await open(isOnline, { journal: 'bob', parts: { query }, options: () => ({ newestFirst: true }) })
      if (isOnline) {
        const newest = store.query({ prefix: 'chat/', descending: true, limit: 30 })
        const render = () => show(newest.valueSoFar.rows.map(({ name }) => name), startedAt)
        newest.subscribe(render)
        render()
        await ready()
      }
      await store.settled({ disk: true })
      return store.names().length
    }`
}

async function groupSite(chat: Chat, folder: string): Promise<Site> {
  const { createGroups } = await built<typeof import('../../addons/entries/groups.js')>('groups')
  const { createPub } = await built<typeof import('../../addons/entries/pub.js')>('pub')
  const { replicate } = await built<typeof import('../../addons/entries/stream.js')>('stream')
  const pub = await createPub({ host: 'pub', journal: `${folder}/pub`, quota: { bytesMax: 2e8 } })
  const ann = await createGroups({ folder: `${folder}/ann` })
  const up = ann.createStream()
  const down = pub.createStream({ owner: 'ann' })
  up.sink(down.source)
  down.sink(up.source)
  const id = await ann.create()
  const store = await ann.open(id)
  for (const [name, message] of chat) store.register(name).write(message)
  await ann.ready(id, { timeoutMs: 120_000 })
  const opening = `
    import { createGroups } from '../dist/esm/addons/groups/page/index.js'
    async function open(isOnline, options) {
      const groups = await createGroups({ ...options, connect: isOnline ? '/' : undefined })
      const id = await groups.join(${JSON.stringify(ann.list.value[0]?.link)})
      return { store: await groups.open(id), ready: () => groups.ready(id, { timeoutMs: 120000 }) }
    }`
  await ann.close()
  return { script: ourScript(chat, opening), accept: (socket) => replicate(pub, socket), close: () => pub.close() }
}

async function roomSite(chat: Chat, folder: string): Promise<Site> {
  const { createRooms } = await built<typeof import('../../addons/entries/rooms.js')>('rooms')
  const { replicate } = await built<typeof import('../../addons/entries/stream.js')>('stream')
  const pub = await createRooms({ host: 'pub', journal: `${folder}/pub` })
  const store = await pub.open('chat')
  for (const [name, message] of chat) store.register(name).write(message)
  await store.settled({ disk: true })
  const opening = `
    import { createRooms } from '../dist/esm/addons/rooms/page/index.js'
    async function open(isOnline, options) {
      const rooms = await createRooms(options)
      return { store: await rooms.open('chat'), ready: () => rooms.connect('/').ready({ timeoutMs: 120000 }) }
    }`
  return {
    script: ourScript(chat, opening),
    accept: (socket) => replicate(pub, socket, { allow: true }),
    close: () => pub.close()
  }
}

async function yjsSite(chat: Chat): Promise<Site> {
  const { getYDoc, setupWSConnection } = await import('@y/websocket-server/utils')
  const room = crypto.randomUUID()
  const doc = getYDoc(room)
  for (const [name, message] of chat) doc.getMap('chat').set(name, message)
  const script = `
    import { IndexeddbPersistence } from 'y-indexeddb'
    import { WebsocketProvider } from 'y-websocket'
    import { Doc } from 'yjs'
    ${screenOf(chat)}
    globalThis.visit = async (isOnline) => {
      const startedAt = performance.now()
      const doc = new Doc()
      const { db } = await new IndexeddbPersistence('chat', doc).whenSynced
      if (isOnline) await new Promise((done) => new WebsocketProvider('ws://' + location.host, '${room}', doc).once('sync', done))
      const names = [...doc.getMap('chat').keys()].sort()
      if (isOnline) show(names.slice(-30).reverse(), startedAt)
      // A read waits for all earlier writes.
      await new Promise((done) => db.transaction('updates').objectStore('updates').count().onsuccess = done)
      return names.length
    }`
  return { script, accept: setupWSConnection, close: () => doc.destroy() }
}
