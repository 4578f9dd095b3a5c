/**
 * Opens with today's package the rooms and groups that a released one kept in Chromium's IndexedDB.
 */
import test from 'tape'
import { profileOf } from '../../support/browser.js'
import { holds, inPage, skip } from '../../support/chromium.js'
import { forEachRelease, isAtLeast, openToday } from '../../support/released.js'
import { bundled, Front } from './front.js'

/** Each visit adds to a room and a group, and does not close them. */
const script = `
import { createSecret, openGroup } from 'pull-gossip/private'
import { createRooms } from 'pull-gossip/rooms'

globalThis.visit = async () => {
  const group = await openGroup(localStorage.secret ??= await createSecret())
  const rooms = await createRooms({ journal: 'ann', options: (name) => name === group.room ? { group } : {} })
  const found = { isSameHost: rooms.host === (localStorage.host ??= rooms.host), rooms: rooms.names().length, values: [] }
  for (const name of ['lunch', group.room]) {
    const store = await rooms.open(name)
    const [visits, posts] = [store.counter('visits'), store.set('posts')]
    visits.increment()
    for (let i = 0; i < 300; i += 1) posts.add(visits.value + '/' + i)
    posts.delete('1/' + visits.value)
    await store.settled({ disk: true })
    found.values.push([visits.value, posts.values().length])
  }
  return found
}`

forEachRelease('rooms in pages', (project, version) => {
  if (!isAtLeast(version, '0.5.0')) return

  test(`opens rooms and groups whole when a page of ${version} has stored them`, { skip }, async (t) => {
    const front = await Front.open(t, {
      '/old.js': await bundled(script, project),
      '/today.js': await bundled(script, openToday())
    })
    const page = await (await profileOf(t)).newPage()
    for (const [i, path] of ['/old', '/old', '/today', '/today'].entries()) {
      await page.goto(front.url + path)
      await holds(page, 'globalThis.visit')
      const held = [i + 1, 299 * (i + 1)]
      t.deepEqual(await inPage(page, 'visit()'), { isSameHost: true, rooms: i === 0 ? 0 : 2, values: [held, held] }, path)
    }
  })
})
