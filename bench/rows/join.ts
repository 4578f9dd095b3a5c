/**
 * Measures a page's first visit of a long chat, and its reload, in Chromium: a private group and a
 * plain room, beside Yjs with y-indexeddb. It counts the CPU of all the browser's processes.
 */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import { WebSocketServer, type WebSocket } from 'ws'
import { args, executablePath, host } from '../../test/support/chromium.js'
import type { Bench } from '../bench.js'
import { built } from '../built.js'
import { ratio, type Outcome } from '../figures.js'

type Chat = [name: string, message: { by: string; text: string }][]

/** `script` defines `visit(isOnline)`, which resolves with the number of messages once they are stored. */
type Site = { script: string; accept(socket: WebSocket, request: IncomingMessage): void; close(): unknown }

const steps = ['join', 'reload'] as const

export async function join(bench: Bench): Promise<Outcome> {
  const count = bench.size(30_000, 3_000)
  const chat: Chat = Array.from({ length: count }, (_, i) => {
    return [`chat/${1.7e12 + i * 60_000}`, { by: 'ann', text: `shall we meet at the station at ${i}?` }]
  })
  const ours = ['a group', 'a room']
  const subjects = bench.canRun('yjs', 'y-indexeddb') ? [...ours, 'yjs'] : ours
  if (executablePath === '') bench.remarks.push('all are left out: there is no Chromium. Name one in PULL_GOSSIP_CHROMIUM')
  const { figures, notes } = await bench.interleaved(executablePath === '' ? [] : subjects, 'ms of CPU', async (subject) => {
    const folder = mkdtempSync(`${tmpdir()}/pull-gossip-join-`)
    try {
      return await measure(
        await (subject === 'yjs' ? yjsSite(chat) : ourSite(chat, folder, subject === 'a group')),
        count,
        folder
      )
    } finally {
      rmSync(folder, { recursive: true, force: true })
    }
  })
  const verdicts = steps.flatMap((step) => {
    return ours.flatMap((one) => ratio(`${step}: ${one} / yjs`, figures.get(`${one}: ${step}`), figures.get(`yjs: ${step}`)))
  })
  return { row: 'join', title: `a page joins ${count} messages, and reloads`, figures: [...figures.values()], notes, verdicts }
}

async function measure(site: Site, count: number, folder: string): Promise<Record<string, number>> {
  const resolveDir = fileURLToPath(new URL('..', import.meta.url))
  const { outputFiles } = await build({ stdin: { contents: site.script, resolveDir }, bundle: true, minify: true, write: false })
  const server = createServer(({ url }, response) => {
    response.setHeader('content-type', url === '/' ? 'text/html' : 'text/javascript')
    response.end(url === '/' ? '<link rel="icon" href="data:,"><script src="/page.js"></script>' : outputFiles[0]?.text)
  })
  new WebSocketServer({ server }).on('connection', (socket, request) => site.accept(socket, request))
  await once(server.listen(0, host), 'listening')
  const { launch } = await import('puppeteer-core')
  const browser = await launch({ executablePath, args, userDataDir: `${folder}/profile` })
  try {
    const [page, tools] = [await browser.newPage(), await browser.target().createCDPSession()]
    const cpuOfProcesses = async (): Promise<Map<number, number>> => {
      return new Map((await tools.send('SystemInfo.getProcessInfo')).processInfo.map(({ id, cpuTime }) => [id, 1_000 * cpuTime]))
    }
    const measured: Record<string, number> = {}
    for (const step of steps) {
      await page.goto(`http://${host}:${(server.address() as AddressInfo).port}/`)
      const before = await cpuOfProcesses()
      const found = await page.evaluate(`visit(${step === 'join'})`)
      if (found !== count) throw new Error(`the page has ${String(found)} of ${count} messages after its ${step}`)
      measured[step] = [...await cpuOfProcesses()].reduce((sum, [id, ms]) => sum + ms - (before.get(id) ?? 0), 0)
    }
    return measured
  } finally {
    await browser.close()
    server.close()
    await site.close()
  }
}

async function ourSite(chat: Chat, folder: string, isPrivate: boolean): Promise<Site> {
  const { createRooms } = await built<typeof import('../../lib/rooms/index.js')>('rooms')
  const { replicate } = await built<typeof import('../../lib/adapters/stream/index.js')>('stream')
  const { createSecret, openGroup, pubOptions } = await built<typeof import('../../lib/private/index.js')>('private')
  const secret = await createSecret()
  const group = await openGroup(secret)
  const [room, ofMember, ofPub] = isPrivate
    ? [group.room, { group }, pubOptions(group.ticket, { bytesMax: 2e8 })]
    : ['chat', {}, {}]
  const pub = await createRooms({ host: 'pub', journal: `${folder}/pub`, options: () => ofPub })
  const ann = await createRooms({ host: 'ann', journal: `${folder}/ann`, options: () => ofMember })
  const [up, down, store] = [ann.createStream({ want: true }), pub.createStream({ allow: true }), await ann.open(room)]
  up.sink(down.source)
  down.sink(up.source)
  for (const [name, message] of chat) store.register(name).write(message)
  await store.settled()
  await ann.close()
  const script = `
    import { openGroup } from '../dist/esm/lib/private/index.js'
    import { createRooms } from '../dist/esm/lib/rooms/page/index.js'
    globalThis.visit = async (isOnline) => {
      const options = ${isPrivate} ? { group: await openGroup('${secret}') } : {}
      const rooms = await createRooms({ journal: 'bob', options: () => options })
      const store = await rooms.open('${room}')
      if (isOnline) await rooms.connect('/').ready()
      await store.settled({ disk: true })
      return store.names().length
    }`
  return { script, accept: (socket) => replicate(pub, socket, { allow: true }), close: () => pub.close() }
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
    globalThis.visit = async (isOnline) => {
      const doc = new Doc()
      const { db } = await new IndexeddbPersistence('chat', doc).whenSynced
      if (isOnline) await new Promise((done) => new WebsocketProvider('ws://' + location.host, '${room}', doc).once('sync', done))
      // A read waits for all earlier writes.
      await new Promise((done) => db.transaction('updates').objectStore('updates').count().onsuccess = done)
      return [...doc.getMap('chat').keys()].sort().length
    }`
  return { script, accept: setupWSConnection, close: () => doc.destroy() }
}
