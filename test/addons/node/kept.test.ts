/**
 * Tests `keepNode` on a stand-in for the browser's storage, against a pub on a real socket.
 */
import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { setImmediate as turn } from 'node:timers/promises'
import { inspect } from 'node:util'
import test, { type Test } from 'tape'
import { WebSocket } from 'ws'
import type { GossipError } from '../../../index.js'
import { register, set } from '../../../addons/entries/kinds.js'
import { databaseOf } from '../../../addons/journal/level/indexed-db-promises.js'
import { bounds, createNode, keepNode, openJournal } from '../../../addons/entries/browser.js'
import type { KeptNode, KeptNodeOptions, NodeStatus, SmallNode } from '../../../addons/entries/browser.js'
import { NodeRunner } from '../../../addons/node/browser/kept/node-runner.js'
import { createNode as createPub, ws, type GossipNode, type NodeOptions } from '../../../addons/entries/node.js'
import { records } from '../../../addons/entries/records.js'
import { followGraph, signed } from '../../../addons/entries/signed.js'
import { beginPage, defineGlobals, PageStorage } from '../journal/page-storage.js'
import { rejected } from '../journal/places.js'
import { ann, bob, carl, net, type Person } from '../signed/hosts.js'
import { eventually, until } from '../../support/deadline.js'
import { closeAtEnd, listening } from '../../support/nodes.js'
import { slow } from '../../support/slow.js'
import { codeOf, thrown } from '../../support/thrown.js'

type Options = () => KeptNodeOptions | Promise<KeptNodeOptions>
type Tab = KeptNode & { use(): void; node(): Promise<SmallNode>; seen: NodeStatus[] }

const kinds = [register, set]
const database = databaseOf('lunch')

/** One origin. Each tab has its own events, but all share `document`. */
class Site {
  readonly storage: PageStorage
  readonly document = { hidden: false }
  readonly warnings: string[] = []

  constructor(private readonly t: Test) {
    this.storage = new PageStorage(t)
    defineGlobals(t, { document: this.document, localStorage: undefined, WebSocket, addEventListener: () => {} })
    const emitWarning = process.emitWarning.bind(process)
    Object.assign(process, { emitWarning: (text: string) => void this.warnings.push(text) })
    t.teardown(() => void Object.assign(process, { emitWarning }))
  }

  /** `keepNode` would close the earlier tabs, because they are all in one page. */
  open(options: Options = () => ({ kinds })): Tab {
    const window = new EventTarget()
    Object.assign(globalThis, { addEventListener: window.addEventListener.bind(window) })
    const runner = new NodeRunner(database, options)
    const { handle: status } = runner.status
    const seen: NodeStatus[] = []
    status.subscribe(() => seen.push(status.value))
    this.t.teardown(() => runner.close().catch(() => {}))
    return Object.assign(runner.node.handle as KeptNode, {
      status,
      seen,
      close: () => runner.close(),
      use: () => void window.dispatchEvent(new Event('keydown')),
      node: () => until('the tab had a node', () => runner.node.handle.value)
    })
  }

  /** Stores registers as `openJournal` does. Returns the host's name. */
  async fill(count: number): Promise<string> {
    const node = createNode({ journal: await openJournal('lunch'), kinds })
    for (let i = 0; i < count; i++) node.store.register(`post/${i}`).write('x'.repeat(400))
    await node.close()
    return node.host
  }
}

async function pubOf(t: Test, options: Partial<NodeOptions> = { host: 'pub' }): Promise<{ pub: GossipNode; connect: string }> {
  const pub = createPub({ listen: 'ws://127.0.0.1:0', ...options })
  t.teardown(() => pub.close())
  await listening(pub)
  return { pub, connect: pub.info() ?? '' }
}

async function signedAs({ keys }: Person, ...follow: Person[]): Promise<Pick<KeptNodeOptions, 'signed' | 'net'>> {
  return { signed: await signed({ keys, follow: follow.map(({ id }) => id) }), net }
}

/** The flags that are set, and the error's code. */
function summary({ connected, synced, saved, error }: NodeStatus): string {
  return [connected && 'connected', synced && 'synced', saved && 'saved', error?.code].filter(Boolean).join(' ')
}

/** Waits for what the subscribers hear, and not only for `value`. */
function hears({ seen }: Tab, expected: string): Promise<unknown> {
  return until(`the status was "${expected}"`, () => seen.slice(-1).map(summary)[0] === expected)
}

for (const isShown of [false, true]) {
  test(`warns of a refused link only if nothing shows the status: ${isShown ? 'shown' : 'not shown'}`, async (t) => {
    const site = new Site(t)
    const { pub, connect } = await pubOf(t, { host: 'pub', net: 'other' })
    pub.on('refused', () => {})
    const runner = new NodeRunner(database, () => ({ kinds, connect }))
    t.teardown(() => runner.close())
    if (isShown) runner.status.handle.subscribe(() => {})
    await until('the link has failed', () => runner.status.handle.value.error?.code === 'ERR_NET')
    t.equal(site.warnings.length, isShown ? 0 : 1)
  })
}

for (const isSigned of [false, true]) {
  test(`keeps the offline writes of two tabs as one author, ${isSigned ? 'signed' : 'unsigned'}`, async (t) => {
    const site = new Site(t)
    const options: Options = async () => ({ kinds, ...isSigned && await signedAs(ann) })
    const first = site.open(options)
    const old = await first.node()
    old.store.set('posts').add('0')
    const second = site.open(options)
    await second.node()
    t.deepEqual([first.value, summary(first.status.value)], [null, 'ERR_LOCKED'])
    t.equal(thrown(() => old.store.set('posts').add('late')), 'ERR_CLOSED')
    const authors = new Set<string>()
    for (const [i, tab] of [second, first, second].entries()) {
      tab.use()
      const { store } = await tab.node()
      store.on('change', ({ author }) => authors.add(author)).set('posts').add(`${i + 1}`)
    }
    await Promise.all([first.close(), second.close()])
    t.deepEqual([site.storage.openCount, site.storage.locks.size], [0, 0])
    const { store, host } = await site.open(options).node()
    t.deepEqual([[...store.set('posts').value].sort(), authors.size, host], [['0', '1', '2', '3'], 1, old.host])
    t.deepEqual(site.warnings, [])
  })
}

test("keeps a follow graph and a friend's posts through takeovers, offline", async (t) => {
  const [site, { pub, connect }] = [new Site(t), await pubOf(t, await signedAs(bob, ann))]
  const [graph, other] = [followGraph(), followGraph()]
  const open = (follow: typeof graph): Tab =>
    site.open(async () => ({ kinds, connect, signed: await signed({ keys: ann.keys, follow }), net }))
  const shownIn = async (tab: Tab): Promise<number> => records((await tab.node()).store, 'post/').value.length
  records(pub.store, 'post/').insert({ text: 'hello' })
  const first = open(graph)
  await graph.ready
  graph.follow(bob.id)
  await until('the post had arrived', async () => await shownIn(first) === 1)
  await pub.close()
  const second = open(other)
  t.deepEqual([await shownIn(second), graph.value.get(bob.id), thrown(() => graph.unfollow(bob.id))], [1, 1, 'ERR_CLOSED'])
  other.unfollow(bob.id)
  first.use()
  t.deepEqual([await shownIn(first), graph.value.has(bob.id)], [0, false])
  graph.follow(bob.id)
  t.equal(await shownIn(first), 1)
})

test('hands an unsent write to the next tab without a wait when the server does not answer', async (t) => {
  const sockets: Socket[] = []
  const silent = createServer((socket) => sockets.push(socket.on('error', () => {}))).listen(0, '127.0.0.1')
  t.teardown(() => {
    silent.close()
    for (const socket of sockets) socket.destroy()
  })
  await once(silent, 'listening')
  const [site, connect] = [new Site(t), `ws://127.0.0.1:${(silent.address() as AddressInfo).port}`]
  const limits = { closeMs: 3_600_000, dialMs: 3_600_000, helloMs: 3_600_000 }
  const old = await site.open(() => ({ kinds, connect, parts: { bounds }, limits })).node()
  old.store.register('a').write(1)
  const { store } = await site.open().node()
  let isClosed = false
  void old.close().then(() => isClosed = true, () => {})
  await until('the first tab had closed its node', () => isClosed)
  t.equal(store.register('a').value, 1)
})

test('leaves the journal to a visible tab while it is hidden, and takes it when it is used', async (t) => {
  const site = new Site(t)
  const first = site.open()
  await first.node()
  // Only the question comes from a hidden tab.
  let reads = 0
  Object.defineProperty(site.document, 'hidden', { get: () => ++reads !== 2, configurable: true })
  const hidden = site.open()
  await hears(hidden, 'ERR_LOCKED')
  t.deepEqual([first.value === null, hidden.value], [false, null])
  Object.defineProperty(site.document, 'hidden', { value: false })
  hidden.use()
  await hidden.node()
  t.equal(first.value, null)
})

test('says saved only for confirmed writes, also after an offline reload', async (t) => {
  const [site, { pub, connect }] = [new Site(t), await pubOf(t)]
  const reload = async (tab: Tab, options: KeptNodeOptions = {}): Promise<[Tab, string]> => {
    await tab.close()
    const next = site.open(() => ({ kinds, ...options }))
    await next.node()
    return [next, summary(next.status.value)]
  }
  const online = site.open(() => ({ kinds, connect }))
  const { store } = await online.node()
  await hears(online, 'connected synced saved')
  store.register('a').write(1)
  t.equal(online.status.value.saved, false, 'in the turn of the write')
  await store.settled()
  await hears(online, 'connected synced saved')
  t.equal(online.status.value, online.status.value)
  await pub.close()
  await until('it was offline', () => /^saved ERR_/.test(summary(online.status.value)))

  const [offline, confirmed] = await reload(online)
  offline.value?.store.register('here~transient').write(1, { expire: Date.now() + 60_000 })
  t.deepEqual([confirmed, summary(offline.status.value)], ['saved', 'saved'], 'presence does not count')
  const empty = await pubOf(t, { host: 'pub', limits: { cellsMax: 1 } })
  empty.pub.store.counter('fills').increment()
  const [refused] = await reload(offline, { connect: empty.connect })
  await hears(refused, 'connected ERR_FULL')
  const [again, lost] = await reload(refused)
  t.equal(lost, '', 'a pub has lost the write')
  await again.close()
})

test('does not say saved for a write after the last confirmation, or for a damaged receipt', async (t) => {
  const [site, { connect }] = [new Site(t), await pubOf(t)]
  const online = site.open(() => ({ kinds, connect }))
  const node = await online.node()
  node.store.register('a').write(1)
  await node.store.settled()
  node.disconnect(connect)
  node.store.register('b').write(1)
  await online.close()
  const records = site.storage.databases.get(database) as Map<string, unknown>
  const pack = [...records.values()].find((one) => Array.isArray(one) && one.includes('k')) as string[]
  for (const text of [pack[pack.indexOf('k') + 1] as string, '', '7', '[7]', '{}', 'null', '[[null,"9"]]']) {
    pack[pack.indexOf('k') + 1] = text
    const tab = site.open()
    const { store } = await tab.node()
    t.deepEqual([store.names().length, tab.status.value.saved], [2, false], text)
    await tab.close()
  }
})

for (const isSigned of [false, true]) {
  test(`stays saved while it connects after a reload, ${isSigned ? 'signed' : 'unsigned'}`, async (t) => {
    const [site, { connect }] = [new Site(t), await pubOf(t, isSigned ? await signedAs(bob, ann) : undefined)]
    const options: Options = async () => ({ kinds, connect, ...isSigned && await signedAs(ann) })
    const first = site.open(options)
    const { store } = await first.node()
    store.register('a').write(1)
    await store.settled()
    await first.close()
    const second = site.open(options)
    await hears(second, 'connected synced saved')
    t.deepEqual(second.seen.filter(({ saved }) => !saved), [])
  })
}

test('names a pub that does not follow the user, until it does', async (t) => {
  const [site, theirs] = [new Site(t), await signedAs(bob)]
  const { connect } = await pubOf(t, theirs)
  const tab = site.open(async () => ({ kinds, connect, ...await signedAs(ann) }))
  const { store } = await tab.node()
  store.register(`${ann.id}/name`).write('Ann')
  await hears(tab, 'connected synced ERR_RIGHT')
  t.match(String(tab.status.value.error), /does not follow/)
  ;(theirs.signed as Awaited<ReturnType<typeof signed>>).follow(ann.id)
  await hears(tab, 'connected synced saved')
})

test('forgets a confirmation that the pub has lost, also beside a newer write', async (t) => {
  const [site, { pub, connect }] = [new Site(t), await pubOf(t, await signedAs(bob, ann))]
  const tab = site.open(async () => ({ kinds, connect, ...await signedAs(ann) }))
  const node = await tab.node()
  node.store.register('post').write(1)
  await node.store.settled()
  await hears(tab, 'connected synced saved')
  await pub.close()
  await until('it was offline', () => !tab.status.value.connected)
  node.disconnect(connect)
  node.store.register('notice').write(1, { expire: Date.now() + 30_000 })
  node.connect((await pubOf(t, await signedAs(bob))).connect)
  await hears(tab, 'connected synced ERR_RIGHT')
  await tab.close()
  const later = site.open(async () => ({ kinds, now: () => Date.now() + 40_000, ...await signedAs(ann) }))
  const { store } = await later.node()
  await until('the notice was dropped', () => store.register('notice').value === undefined && store.statistics().cells === 1)
  t.equal(later.status.value.saved, false)
})

const near = { stamps: 'near' } as const

test('names the clock when the pub refuses a post from the future', async (t) => {
  const [site, { pub, connect }] = [new Site(t), await pubOf(t, { ...near, ...await signedAs(bob, ann) })]
  pub.store.on('clock', () => {})
  const tab = site.open(async () => ({ kinds, connect, ...near, now: () => Date.now() + 3_600_000, ...await signedAs(ann) }))
  records((await tab.node()).store, 'post/').insert({ text: 'Soup' })
  await hears(tab, 'connected ERR_RIGHT')
  t.match(String(tab.status.value.error), /the peer refuses.*clock/)
})

test("names the clock while it keeps a friend's posts away", async (t) => {
  const [site, { pub, connect }] = [new Site(t), await pubOf(t, await signedAs(bob, ann, carl))]
  const friend = createNode({ kinds, connect, ...await signedAs(carl) })
  t.teardown(() => closeAtEnd(friend))
  records(friend.store, 'post/').insert({ text: 'Soup' })
  await until('the pub had the post', () => pub.store.names().length === 1)
  let behindMs = 3_600_000
  const tab = site.open(async () => ({ kinds, connect, ...near, now: () => Date.now() - behindMs, ...await signedAs(ann, carl) }))
  const node = await tab.node()
  await hears(tab, 'connected synced saved ERR_RIGHT')
  t.match(String(tab.status.value.error), /this device refuses.*clock/)
  behindMs = 0
  node.disconnect(connect)
  node.connect(connect)
  await until('the post had arrived', () => records(node.store, 'post/').value.length === 1)
  await hears(tab, 'connected synced saved')
})

test('does not say saved when an old copy of the journal has reused a number that the pub knows', async (t) => {
  const [site, { pub, connect }] = [new Site(t), await pubOf(t, await signedAs(bob, ann))]
  const post = async (name: string, online: KeptNodeOptions): Promise<void> => {
    const tab = site.open(async () => ({ kinds, ...online, ...await signedAs(ann) }))
    ;(await tab.node()).store.register(name).write(1)
    if (online.connect) await hears(tab, 'connected synced saved')
    await tab.close()
  }
  await post('first', { connect })
  const copy = new Map(site.storage.databases.get(database))
  await post('second', { connect })
  site.storage.databases.set(database, copy)
  await post('third', {})
  const tab = site.open(async () => ({ kinds, connect, ...await signedAs(ann) }))
  const heldWhenSaved = new Set<number>()
  tab.status.subscribe(() => tab.status.value.saved && heldWhenSaved.add(pub.store.names().length))
  await hears(tab, 'connected synced saved')
  t.deepEqual([...heldWhenSaved], [3])
})

test("keeps a friend's posts through an offline takeover, a cut load, and a tab without a journal", slow, async (t) => {
  const site = new Site(t)
  const { pub, connect } = await pubOf(t, await signedAs(bob, ann))
  pub.store.register(`${bob.id}/post`).write('Soup')
  const [graph, other, blank] = [followGraph(), followGraph(), followGraph()]
  const following = (follow: typeof graph): Options => async () => ({
    kinds,
    net,
    signed: await signed({ keys: ann.keys, follow })
  })
  const postAt = async (tab: Tab): Promise<unknown> => (await tab.node()).store.register(`${bob.id}/post`).value
  let isCut = false
  const first = site.open(async () => {
    if (isCut) setImmediate(() => site.storage.locks.get(database)?.())
    return following(graph)()
  })
  const node = await first.node()
  graph.follow(bob.id)
  for (let i = 0; i < 2_000; i++) node.store.counter(`like/${i}`).increment()
  node.connect(connect)
  await eventually(async () => await postAt(first) === 'Soup')
  await pub.close()
  const journal = await openJournal('lunch').catch(() => undefined)
  await createNode({ ...await following(blank)(), journal }).close()
  t.deepEqual([journal, await postAt(site.open(following(other))), other.value.get(bob.id)], [undefined, 'Soup', 1])
  other.block(carl.id)
  isCut = true
  first.use()
  await eventually(() => site.storage.locks.size === 0 && site.storage.openCount === 0 && first.seen.at(-2)?.error === null)
  isCut = false
  await turn()
  first.use()
  t.deepEqual([await postAt(first), graph.value.get(carl.id), site.warnings], ['Soup', -1, []])
})

test('names a full disk, until a write succeeds', async (t) => {
  const site = new Site(t)
  const tab = site.open()
  const { store } = await tab.node()
  site.storage.isFull = true
  store.register('a').write(1)
  await hears(tab, 'ERR_DISK')
  site.storage.isFull = false
  await store.settled({ disk: true })
  await hears(tab, '')
  site.storage.isFull = true
  store.register('b').write(1)
  t.equal(await rejected(tab.close()), 'ERR_DISK')
})

for (const isLost of [true, false]) {
  test(`advises ${isLost ? 'a reload when Safari has lost its storage' : 'free space when the disk is full'}`, async (t) => {
    const site = new Site(t)
    const tab = site.open()
    const { store } = await tab.node()
    const other = createNode({ journal: await openJournal('other') })
    t.teardown(() => other.close().catch(() => {}))
    Object.assign(site.storage, { isLost, isFull: !isLost }).disconnect()
    const count = async (one: typeof store): Promise<unknown> => {
      one.counter('calls').increment()
      return one.settled({ disk: true })
    }
    const errors: GossipError[] = []
    for (const one of [store, other.store, store, other.store]) await count(one).catch((error: GossipError) => errors.push(error))
    const flag = isLost || undefined
    t.deepEqual(errors.map(({ code, isStorageLost }) => [code, isStorageLost]), Array(4).fill(['ERR_DISK', flag]))
    t.equal(tab.status.value.error?.isStorageLost, flag)
    for (const text of [String(errors.at(-1)), site.warnings.join()])
      t.deepEqual([/(reload|refresh) the page/i.test(text), /free/i.test(text)], [isLost, !isLost], text)
  })
}

test('reports a write that a theft has kept from the journal, and nothing without one', async (t) => {
  const site = new Site(t)
  const tab = site.open()
  for (const hasWrite of [false, true]) {
    const { store } = await tab.node()
    site.storage.locks.get(database)?.()
    if (hasWrite) store.register('a').write(1)
    await eventually(() => tab.value === null && site.storage.openCount === 0)
    await turn()
    t.deepEqual([site.warnings.length, /lost/.test(String(tab.status.value.error))], [Number(hasWrite), hasWrite])
    tab.use()
  }
  const { store } = await tab.node()
  t.deepEqual([store.names(), summary(tab.status.value)], [[], 'ERR_LOST'], 'the user sees it after the return')
  store.register('a').write(1)
  await hears(tab, '')
})

test('writes a restored journal as one new author, also if its first start is cut', async (t) => {
  const site = new Site(t)
  const authors: string[] = []
  const writeIn = async (tab: Tab): Promise<void> => {
    const { store } = await tab.node()
    store.once('change', ({ author }) => authors.push(author)).counter('visits').increment()
    await store.settled({ disk: true })
  }
  const original = site.open()
  await writeIn(original)
  await original.close()
  site.storage.isFull = true
  const tab = site.open(() => ({ restored: true }))
  await tab.node()
  site.storage.locks.get(database)?.()
  await eventually(() => tab.value === null && site.storage.openCount === 0)
  await turn()
  site.storage.isFull = false
  tab.use()
  await writeIn(tab)
  await site.open().node()
  tab.use()
  await writeIn(tab)
  t.deepEqual(authors.map((author) => authors.indexOf(author)), [0, 1, 1])
})

test('converts a journal of openJournal with its progress, which openJournal then refuses', async (t) => {
  const site = new Site(t)
  const host = await site.fill(1_500)
  const tab = site.open()
  const node = await tab.node()
  const steps = tab.seen.flatMap(({ converting }) => converting ?? [])
  t.deepEqual([node.host, node.store.names().length, summary(tab.status.value)], [host, 1_500, ''])
  t.ok(steps.length > 1 && steps.every(({ done, total }, i) => done < total && done > (steps[i - 1]?.done ?? -1)))
  t.equal(tab.status.value.converting, undefined)
  await tab.close()
  t.match(await openJournal('lunch').then(() => '', String), /keepNode/)
})

test('loses no entry when other tabs cut the conversion short', async (t) => {
  const site = new Site(t)
  await site.fill(1_500)
  const sizes: unknown[] = []
  for (let cuts = 0; cuts < 2; cuts++) {
    const tab = site.open()
    tab.status.subscribe(() => (tab.status.value.converting?.done ?? 0) > 0 && site.storage.locks.get(database)?.())
    await hears(tab, 'ERR_LOCKED')
    await tab.close()
    sizes.push(site.storage.databases.get(database)?.size)
  }
  const { store } = await site.open().node()
  t.deepEqual([store.names().length, new Set(sizes).size, site.warnings], [1_500, 2, []])
})

test('lets other tasks run during its load, and gives way in the middle of it', slow, async (t) => {
  const site = new Site(t)
  const filling = site.open()
  const { store } = await filling.node()
  for (let i = 0; i < 5_000; i++) store.counter(`like/${i}`).increment()
  await filling.close()
  let turns = 0
  const tab = site.open()
  await eventually(() => site.storage.locks.has(database))
  const counting = site.open(() => {
    const count = (): unknown => counting.value === null && ++turns < 1_000 && setImmediate(count)
    setImmediate(count)
    return {}
  })
  await counting.node()
  t.ok(turns >= 4, `${turns} turns`)
  const cut = site.open(() => {
    setImmediate(() => site.storage.locks.get(database)?.())
    return {}
  })
  cut.subscribe(() => t.fail('a tab without the lock got a node'))
  await hears(cut, 'ERR_LOCKED')
  tab.use()
  t.deepEqual([(await tab.node()).store.names().length, site.warnings], [5_000, []])
})

test('gives way while it waits for its options', async (t) => {
  const site = new Site(t)
  const waiting = site.open(() => new Promise(() => {}))
  await eventually(() => site.storage.locks.has(database))
  await site.open().node()
  t.equal(summary(waiting.status.value), 'ERR_LOCKED')
  await waiting.close()
})

test('waits for a page with openJournal, and does not steal its lock', slow, async (t) => {
  const site = new Site(t)
  const old = createNode({ journal: await openJournal('lunch'), kinds })
  const tab = site.open()
  await hears(tab, 'ERR_LOCKED')
  t.match(String(tab.status.value.error), /Close or reload/)
  old.store.register('late').write(1)
  await old.close()
  t.equal((await tab.node()).store.register('late').value, 1)
})

test('steals the lock of a silent tab only when it is visible, and of no journal with a longer name', slow, async (t) => {
  const site = new Site(t)
  const other = createNode({ journal: await openJournal('lunch 2'), kinds })
  const silent = site.open()
  const Channel = BroadcastChannel
  await silent.node()
  defineGlobals(t, {
    BroadcastChannel: class extends Channel {
      override postMessage(): void {}
    }
  })
  site.document.hidden = true
  const next = site.open()
  await hears(next, 'ERR_LOCKED')
  t.notEqual(silent.value, null, 'the silent tab may show a prompt')
  site.document.hidden = false
  next.use()
  await next.node()
  other.store.register('a').write(1)
  t.deepEqual([silent.value, await rejected(other.store.settled({ disk: true }))], [null, null])
  await other.close()
})

test('shows why a start has failed, converts nothing, and tries again when it is used', async (t) => {
  const site = new Site(t)
  await site.fill(1)
  const wrong = [{ conect: '/' }, { journal: {} }, { connect: 'tcp://a:1' }, undefined, { kinds, ...await signedAs(ann) }]
  let options: unknown
  const tab = site.open(() => (options = wrong.shift() ?? (wrong.length === 0 ? { kinds } : undefined)) as KeptNodeOptions)
  for (const [i, code] of ['ERR_OPTION', 'ERR_OPTION', 'ERR_OPTION', 'ERR_OPTION', 'ERR_JOURNAL'].entries()) {
    await eventually(() => site.warnings.length > i)
    t.deepEqual([summary(tab.status.value), site.storage.locks.size], [code, 0], JSON.stringify(Object.keys(options ?? {})))
    if (code === 'ERR_OPTION') await createNode({ journal: await openJournal('lunch'), kinds }).close()
    await turn()
    tab.use()
  }
  t.equal((await tab.node()).store.names().length, 1)
})

test('ends for good when the application closes the node, or calls keepNode again', async (t) => {
  const site = new Site(t)
  const tab = site.open()
  await (await tab.node()).close()
  tab.use()
  await eventually(() => site.storage.locks.size === 0)
  t.deepEqual([tab.value, summary(tab.status.value)], [null, ''])
  const [first, second] = [keepNode('lunch', () => ({})), keepNode('lunch', () => ({}))]
  t.match(inspect(second), /^\{[^]*value: null[^]*value: \{\s*connected: false/, 'a log shows the values of the handle')
  await until('the last call had the node', () => second.value)
  t.deepEqual([first.value, first.status.value.error], [null, null])
  await second.close()
})

test('shares the node with an earlier call that gets its first subscriber later, as in StrictMode', async (t) => {
  const site = new Site(t)
  const [first, second, third] = [0, 1, 2].map(() => keepNode('lunch', () => ({}))) as [KeptNode, KeptNode, KeptNode]
  const heard: unknown[] = []
  first.subscribe(() => heard.push(first.value))
  second.status.subscribe(() => {})
  const node = await until('the last call had the node', () => third.value)
  t.deepEqual([heard.length, heard[0] === node, second.value === node, summary(first.status.value)], [1, true, true, 'saved'])
  await first.close()
  t.deepEqual([third.value, site.storage.locks.size], [null, 0])
})

test('says why a handle gets no node after a later call, or after an early close', async (t) => {
  void new Site(t)
  const first = keepNode('lunch', () => ({}))
  const heard: string[] = []
  first.subscribe(() => t.fail('the listener of a replaced module got a node'))
  first.status.subscribe(() => heard.push(summary(first.status.value)))
  const second = keepNode('lunch', () => ({}))
  await until('the last call had the node', () => second.value)
  await first.close()
  t.deepEqual([heard, second.value === null], [['ERR_CLOSED'], false])
  await second.close()
  const early = keepNode('lunch', () => ({}))
  await early.close()
  t.deepEqual([summary(second.status.value), summary(early.status.value)], ['', 'ERR_CLOSED'])
})

test("sends a user's offline write under no other login, and sends it when that user is back", async (t) => {
  const site = new Site(t)
  let user = 'ann'
  const writers: unknown[] = []
  const { pub, connect } = await pubOf(t, {
    host: 'pub',
    transports: { ws: ws({ admit: () => user }) },
    authorize: ({ id }) => ({ write: () => writers.push(id) > 0 })
  })
  pub.on('disconnect', () => {}).on('refused', () => {})
  const visit = async (expected: string): Promise<void> => {
    const tab = site.open(() => ({ kinds, connect }))
    await hears(tab, expected)
    await closeAtEnd(tab)
  }
  await visit('connected synced saved')
  const offline = site.open()
  await post(offline, 'order')
  await offline.close()
  user = 'bob'
  await visit('ERR_JOURNAL')
  t.deepEqual(writers, [])
  user = 'ann'
  await visit('connected synced saved')
  t.deepEqual(writers, ['ann'])
})

/** Options with the keys that the site has at each call. */
function keptBy(site: { person: Person }): Options {
  const follow = followGraph()
  return async () => ({ kinds, net, signed: await signed({ keys: site.person.keys, follow }) })
}

async function post(tab: Tab, name: string): Promise<string[]> {
  const { store } = await tab.node()
  store.register(name).write(1)
  await store.settled({ disk: true })
  return store.names().map((one) => one.name)
}

/** Starts a new page, and leaves it without a write. Returns the error code of its start, if that fails. */
async function codeOfVisit(t: Test, site: Site, options: Options): Promise<string | undefined> {
  beginPage(t)
  const tab = site.open(options)
  await until('the start had ended', () => tab.value ?? tab.status.value.error)
  const { error } = tab.status.value
  await tab.close()
  return error?.code
}

for (const how of ['clear', 'delete'] as const) {
  test(`starts empty with new keys after a ${how} of the data of an open page with unsent writes`, async (t) => {
    const [site, keys] = [new Site(t), { person: ann }]
    const before = site.open(keptBy(keys))
    await post(before, 'unsent')
    site.storage[how](database)
    keys.person = bob
    t.deepEqual(await post(before, 'later'), ['later', 'unsent'], 'the open page goes on')
    await before.close()
    beginPage(t)
    const after = site.open(keptBy(keys))
    t.deepEqual([await post(after, 'new'), /discarded/.test(String(site.warnings))], [['new'], true])
    await after.close()
    await hears(site.open(keptBy({ person: carl })), 'ERR_JOURNAL')
    t.deepEqual(await post(site.open(keptBy(keys)), 'next'), ['new', 'next'], 'the new journal is not discarded')
  })
}

test('keeps the unsent writes through a clearing that the keys survive, and then refuses other keys', async (t) => {
  const site = new Site(t)
  const before = site.open(keptBy({ person: ann }))
  await post(before, 'unsent')
  site.storage.clear()
  await before.close()
  beginPage(t)
  const after = site.open(keptBy({ person: ann }))
  t.deepEqual(await post(after, 'next'), ['next', 'unsent'])
  await after.close()
  await hears(site.open(keptBy({ person: bob })), 'ERR_JOURNAL')
})

test('starts with new keys after a waiting tab has used those from before a clearing', async (t) => {
  const site = new Site(t)
  const waiting = site.open(keptBy({ person: ann }))
  await waiting.node()
  const other = site.open(keptBy({ person: ann }))
  await other.node()
  await other.close()
  site.storage.clear()
  waiting.use()
  await post(waiting, 'old keys')
  beginPage(t)
  t.deepEqual(await post(site.open(keptBy({ person: bob })), 'new'), ['new'])
})

test('keeps a journal from before a clearing when the keys fit, and another option does not', async (t) => {
  const site = new Site(t)
  const before = site.open(keptBy({ person: ann }))
  await post(before, 'unsent')
  site.storage.clear()
  await before.close()
  t.equal(await codeOfVisit(t, site, async () => ({ kinds, ...await signedAs(ann), net: 'other' })), 'ERR_JOURNAL')
  t.deepEqual(await post(site.open(keptBy({ person: ann })), 'next'), ['next', 'unsent'])
})

test('starts empty after a clearing when the app has chosen a new host name', async (t) => {
  const site = new Site(t)
  const before = site.open(() => ({ kinds, host: 'old' }))
  await post(before, 'unsent')
  site.storage.clear()
  await before.close()
  beginPage(t)
  t.deepEqual(await post(site.open(() => ({ kinds, host: 'new' })), 'new'), ['new'])
})

test('starts with new keys when the first write came after a clearing', async (t) => {
  const site = new Site(t)
  const before = site.open(keptBy({ person: ann }))
  await before.node()
  await turn()
  site.storage.clear()
  await post(before, 'old keys')
  await before.close()
  t.equal(await codeOfVisit(t, site, keptBy({ person: bob })), undefined)
})

test('refuses other keys when two tabs have taken turns before the first write', async (t) => {
  const site = new Site(t)
  const first = site.open(keptBy({ person: ann }))
  await first.node()
  await site.open(keptBy({ person: ann })).node()
  first.use()
  await post(first, 'unsent')
  await first.close()
  t.equal(await codeOfVisit(t, site, keptBy({ person: bob })), 'ERR_JOURNAL')
})

test('refuses other keys when two tabs have competed at the first visit', async (t) => {
  const site = new Site(t)
  let isSigningIn = false
  site.open(() => new Promise(() => isSigningIn = true))
  await until('the first tab waited for its options', () => isSigningIn)
  // Only the answer comes from a visible tab.
  let reads = 0
  Object.defineProperty(site.document, 'hidden', { get: () => ++reads !== 2, configurable: true })
  const second = site.open(keptBy({ person: ann }))
  await hears(second, 'ERR_LOCKED')
  Object.defineProperty(site.document, 'hidden', { value: false })
  second.use()
  await post(second, 'unsent')
  await second.close()
  t.equal(await codeOfVisit(t, site, keptBy({ person: bob })), 'ERR_JOURNAL')
})

for (const aheadMs of [0, 86_400_000]) {
  test(`refuses other keys after visits that only read, when the clock was ${aheadMs} ms ahead at a clearing`, async (t) => {
    const site = new Site(t)
    const before = site.open(keptBy({ person: ann }))
    await post(before, 'unsent')
    const { now } = Date
    t.teardown(() => void (Date.now = now))
    Date.now = () => now() + aheadMs
    site.storage.clear()
    await until('the journal was stored again', () => site.storage.databases.get(database)?.has('cleared') === true)
    Date.now = now
    await before.close()
    for (let visit = 0; visit < 2; visit += 1) await codeOfVisit(t, site, keptBy({ person: ann }))
    t.equal(await codeOfVisit(t, site, keptBy({ person: bob })), 'ERR_JOURNAL')
  })
}

test('says at once that other code has deleted unsent writes, and leaves the database deleted until a write', async (t) => {
  const site = new Site(t)
  const tab = site.open()
  await post(tab, 'unsent')
  site.storage.delete(database)
  await hears(tab, 'ERR_LOST')
  await turn()
  t.deepEqual([site.storage.databases.has(database), /deleted/.test(String(site.warnings))], [false, true])
  await post(tab, 'later')
  await hears(tab, '')
  t.deepEqual(await post(site.open(), 'next'), ['later', 'next', 'unsent'])
})

test('says why it waits while the database does not answer, and loads when it does', async (t) => {
  const site = new Site(t)
  const timers = new Map<number, () => void>()
  let unblock = (): void => {}
  site.storage.blocker = new Promise((resolve) => unblock = resolve)
  const real = setTimeout
  defineGlobals(t, { setTimeout: (run: () => void, ms: number) => (timers.set(ms, run), real(run, ms)) })
  const tab = site.open()
  await until('it waited for the database', () => site.storage.openCount > 0)
  t.equal(tab.status.value.error, null)
  timers.get(5_000)?.()
  await hears(tab, 'ERR_LOCKED')
  t.match(String(tab.status.value.error), /does not answer/)
  unblock()
  await tab.node()
  await hears(tab, 'saved')
})

test('throws for a wrong call', (t) => {
  t.equal(thrown(() => keepNode('lunch', () => ({}))), 'ERR_OPTION', 'without a tab')
  void new Site(t)
  t.equal(thrown(() => keepNode('', () => ({}))), 'ERR_OPTION')
  t.equal(thrown(() => keepNode('lunch', {} as never)), 'ERR_OPTION')
  defineGlobals(t, { navigator: {} })
  t.equal(thrown(() => keepNode('lunch', () => ({}))), 'ERR_OPTION', 'from plain HTTP')
  t.end()
})

test('deletes an account from a page, at the pub and in the database', async (t) => {
  const site = new Site(t)
  const { pub, connect } = await pubOf(t, await signedAs(bob, ann))
  const tab = site.open(async () => ({ kinds, connect, ...await signedAs(ann) }))
  const { store } = await tab.node()
  store.register(`${ann.id}/post`).write('my own words')
  store.set(`${ann.id}/friends`).add('a dear friend')
  store.counter(`${ann.id}/visits`).increment()
  await store.settled()
  t.equal(await store.deleteAll({ prefix: '' }).catch(codeOf), 'ERR_OPTION')
  t.deepEqual([pub.store.names().length, await store.deleteAll({ prefix: `${ann.id}/` })], [3, 3])
  await store.settled()
  await tab.close()
  t.deepEqual([store.names(), pub.store.names()], [[], []])
  t.doesNotMatch(JSON.stringify([...site.storage.databases.get(database) ?? []]), /own words|dear friend/)
})
