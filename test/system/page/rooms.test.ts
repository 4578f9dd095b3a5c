/**
 * Runs `pull-gossip/rooms` of the installed package in Chromium, with IndexedDB, React and a pub in
 * another process.
 */
import test from 'tape'
import { createSecret, openGroup } from '../../../addons/entries/private.js'
import { createKeys } from '../../../addons/entries/signed.js'
import { holds, inPage, writesEnd } from '../../support/chromium.js'
import { fetched, reload, shows, Site, skip } from './rooms-site.js'

const soup = "store.counter('soup').value"
const databases = 'indexedDB.databases().then((all) => all.map(({ name }) => name).sort())'

test('delivers offline writes after a killed pub, a reload and a closed tab, without opening their room', { skip }, async (t) => {
  const site = await Site.start(t)
  await site.startPub()
  const ann = await site.user()
  const host = await inPage(ann, 'render(), rooms.host')
  await shows(ann, 'output', 'saved')
  await inPage(ann, "choose('lunch')")
  await ann.click('button')
  await inPage(ann, 'connection.ready()')
  await site.killPub()
  await shows(ann, 'output', 'offline')
  // Only earlier writes end here. The reload must not wait for the click's write.
  await writesEnd(ann)
  await ann.click('button')
  await reload(ann)
  await inPage(ann, 'render()')
  await shows(ann, 'output', 'offline')
  await inPage(ann, "choose('lunch')")
  await shows(ann, 'button', 'lunch 2')
  await writesEnd(ann)
  await ann.click('button')
  await ann.close()

  const again = await site.user(ann.context())
  t.deepEqual(await inPage(again, '[rooms.host, rooms.names()]'), [host, ['lunch']], 'is the same host')
  await site.startPub()
  await inPage(again, 'connection.ready()')
  t.equal(await inPage(again, 'rooms.statistics().held'), 0)
  const bob = await site.user()
  t.deepEqual(await fetched(bob, 'lunch', `[${soup}, store.statistics().authors]`), [3, 2], 'with one author for ann')
  t.notEqual(await inPage(bob, 'rooms.host'), host)

  await inPage(again, "use('secret', (store) => store.counter('soup').increment())")
  await holds(again, "connection.status.value.error?.code === 'ERR_RIGHT'")
  t.equal(await inPage(again, 'connection.status.value.synced'), false, 'is not in sync while the pub refuses a room')
})

test('runs the page of the manual', { skip }, async (t) => {
  const site = await Site.start(t)
  await site.startPub()
  const page = await site.tab()
  await page.goto(`${site.url}manual`)
  await holds(page, 'indexedDB.databases().then(({ length }) => length === 2)')
  await shows(page, 'button', '0, saved')
  await page.click('button')
  await shows(page, 'button', '1, saved')
  await site.killPub()
  await shows(page, 'button', '1, offline')
  t.pass('shows the count and the state')
})

test('holds only the room that React shows, when its name changes fast in StrictMode', { skip }, async (t) => {
  const page = await (await Site.start(t)).user()
  await inPage(page, 'render()')
  await shows(page, 'output', 'offline')
  const flip = "choose('r' + i % 3), await new Promise((done) => setTimeout(done, i % 7))"
  await inPage(page, `(async () => { for (let i = 0; i < 41; i++) ${flip} })()`)
  await page.click('text=r1 0')
  await shows(page, 'button', 'r1 1')
  await holds(page, 'rooms.statistics().held === 1')
  await inPage(page, "choose('broken')")
  await page.waitForSelector('button:has-text("no options")')
  await holds(page, 'rooms.statistics().held === 0')
  t.pass('gives an error to the boundary, and releases all rooms')
})

test('refuses a second tab without the option takeover, until the first is closed', { skip }, async (t) => {
  const site = await Site.start(t)
  const first = await site.user()
  const add = "use('lunch', (store) => (store.counter('soup').increment(), store.counter('soup').value))"
  await inPage(first, add)
  const second = await site.tab(first.context())
  t.match(String(await inPage(second, 'start().catch(String)')), /ERR_LOCKED: the rooms "ann" are open in another tab/)
  t.equal(await inPage(first, add), 2, 'the first tab goes on')
  await first.close()
  await inPage(second, 'start()')
  t.equal(await inPage(second, add), 3)
})

test('opens its rooms after a reload or a return, also when the page was busy as it was left', { skip }, async (t) => {
  const site = await Site.start(t)
  const page = await site.user()
  const leave = "addEventListener('pagehide', () => { for (const until = Date.now() + busyMs; Date.now() < until;); })"
  for (const busyMs of [0, 0, 0, 0, 500]) {
    await inPage(page, `globalThis.busyMs = ${busyMs}; ${leave}; rooms.open('lunch').then((s) => { globalThis.store = s })`)
    await writesEnd(page)
    const loaded = page.waitForEvent('load')
    await inPage(page, "store.counter('soup').increment(); location.reload()")
    await loaded
    await inPage(page, 'start()')
  }
  await page.goto(`${site.url}other`)
  await page.goBack()
  await inPage(page, 'start()')
  t.equal(await inPage(page, `use('lunch', (store) => ${soup})`), 5)
})

test('says so when it loses its lock, and leaves the rooms to the tab that has them now', { skip }, async (t) => {
  const site = await Site.start(t)
  const first = await site.user()
  await inPage(first, "use('lunch', (store) => store.counter('soup').increment()).then(() => rooms.review('lunch'))")
  await holds(first, 'navigator.locks.query().then(({ held }) => !held.some(({ name }) => /lunch/.test(name)))')
  const second = await site.tab(first.context())
  await inPage(second, "navigator.locks.request('pull-gossip rooms ann/', { steal: true }, () => {}).then(() => start())")
  await holds(first, 'errors.some((error) => /ERR_LOCKED/.test(error))')
  await inPage(first, "use('lunch', (store) => store.counter('soup').increment(10)).catch(() => {})")
  await inPage(first, 'rooms.close().catch(() => {})')
  t.equal(await inPage(second, `use('lunch', (store) => ${soup})`), 1)
})

test('dials at once when the browser is online again', { skip }, async (t) => {
  const site = await Site.start(t)
  const page = await site.tab()
  await inPage(page, 'Math.random = () => 0.5; start({ limits: { backoffMsMin: 1e9, backoffMsMax: 1e9 } })')
  await holds(page, 'connection.status.value.error !== null')
  await page.context().setOffline(true)
  await site.startPub()
  await page.context().setOffline(false)
  await inPage(page, 'connection.ready()')
  t.deepEqual(await inPage(page, 'connection.status.value'), { connected: true, synced: true, error: null })
})

test('deletes, expires, renames and drops in IndexedDB', { skip }, async (t) => {
  const site = await Site.start(t)
  await site.startPub()
  const ann = await site.user()
  await fetched(ann, 'a/b', "['old/1', 'old/2', 'gone', 'kept'].forEach((name) => store.register(name).write(`text of ${name}`))")
  await fetched(ann, 'a/b', "store.set('tags').add('red'), store.register('brief', { expire: store.now() + 300 }).write(1)")
  await inPage(ann, 'connection.ready()')
  t.match(String(await inPage(ann, 'stored()')), /text of gone/)
  await fetched(ann, 'a/b', "store.delete({ kind: 'register', name: 'gone' }), store.deleteAll({ prefix: 'old/' })")
  await inPage(ann, 'new Promise((done) => setTimeout(done, 300)).then(() => connection.ready()).then(() => rooms.close())')
  t.doesNotMatch(String(await inPage(ann, 'stored()')), /text of (gone|old)/, 'keeps no deleted text')
  await reload(ann)
  const names = 'store.names().map(({ name }) => name)'
  t.deepEqual(await inPage(ann, `use('a/b', (store) => ${names})`), ['kept', 'tags'])
  t.deepEqual(await fetched(await site.user(), 'a/b', names), ['kept', 'tags'], 'also at a new device')

  await inPage(ann, "connection.close(), use('A/b', () => {}).then(() => rooms.rename('a/b', '..'))")
  await reload(ann)
  t.deepEqual(await inPage(ann, `use('..', (store) => ${names})`), ['kept', 'tags'])
  await inPage(ann, "createRooms({ journal: 'ann/A' }).then((other) => other.open('b').then(() => other.close()))")
  await inPage(ann, "rooms.drop('..').then(() => rooms.close())")
  await reload(ann)
  t.deepEqual(await inPage(ann, 'rooms.names()'), ['A/b'], 'keeps the rooms of another journal apart')
  const all = ['ann/', 'ann/A%2Fb', 'ann/A/', 'ann/A/b'].map((name) => `pull-gossip rooms ${name}`)
  t.deepEqual(await inPage(ann, databases), all)
})

test('names the part that a call needs, and frees the lock after a failed start', { skip }, async (t) => {
  const page = await (await Site.start(t)).tab()
  t.match(String(await inPage(page, 'start({ limits: { nothing: 1 } }).catch(String)')), /ERR_OPTION/)
  await inPage(page, 'start()')
  const rows = "use('lunch', async (store) => (store.counter('n').increment(), (await store.query().ready()).rows.length))"
  t.match(String(await inPage(page, `${rows}.catch(String)`)), /ERR_OPTION.*parts: { query }/)
  await inPage(page, 'rooms.close().then(() => start({ parts: { query } }))')
  t.equal(await inPage(page, rows), 1)
  const cells = "use('lunch', (store) => store.explain('n').length)"
  t.match(String(await inPage(page, `${cells}.catch(String)`)), /ERR_OPTION.*parts: allParts/)
  await inPage(page, 'rooms.close().then(() => start({ parts: allParts }))')
  t.equal(await inPage(page, cells), 1)
})

test('keeps a signed room through a reload while offline', { skip }, async (t) => {
  const site = await Site.start(t)
  const [keys, others, pubs] = await Promise.all([createKeys(), createKeys(), createKeys()])
  const [ann, bob] = [await site.user(), await site.user()]
  const follow = [keys.id, others.id, pubs.id]
  await inPage(ann, `localStorage.signer = JSON.stringify(${JSON.stringify({ keys, follow })})`)
  await inPage(bob, `localStorage.signer = JSON.stringify(${JSON.stringify({ keys: others, follow })})`)
  const title = `store.register('${keys.id}/title')`
  await inPage(ann, `use('signed', (store) => ${title}.write('offline'))`)
  await reload(ann)
  await site.startPub({ signer: { keys: pubs, follow } })
  await inPage(ann, 'connection.ready()')
  t.equal(await fetched(bob, 'signed', `${title}.value`), 'offline')
  t.match(String(await inPage(bob, `use('signed', (store) => ${title}.write('forged')).catch(String)`)), /ERR_RIGHT/)
  t.deepEqual([await inPage(ann, 'errors'), await inPage(bob, 'errors')], [[], []])
})

test('moves a private group with its offline writes', { skip }, async (t) => {
  const site = await Site.start(t)
  const [before, after] = [await createSecret(), await createSecret()]
  const [old, fresh] = [await openGroup(before), await openGroup(after)]
  await site.startPub({ tickets: [old.ticket] })
  const ann = await site.user()
  await inPage(ann, `join('${before}')`)
  await fetched(ann, old.room, "store.counter('soup').increment()")
  await site.killPub()
  await inPage(ann, `use('${old.room}', (store) => store.counter('soup').increment(10))`)
  await inPage(ann, `join('${after}').then((room) => rooms.rename('${old.room}', room))`)
  await site.startPub({ tickets: [fresh.ticket] })
  await inPage(ann, 'connection.ready()')
  const bob = await site.user()
  await inPage(bob, `join('${after}')`)
  t.equal(await fetched(bob, fresh.room, soup), 11)
  t.deepEqual([await inPage(ann, 'errors'), await inPage(bob, 'errors')], [[], []])
})
