/**
 * Opens with today's package what `createGroups` of a released one kept in Chromium's IndexedDB.
 */
import test from 'tape'
import { profileOf } from '../../support/browser.js'
import { holds, inPage, skip } from '../../support/chromium.js'
import { forEachRelease, isAtLeast, openToday } from '../../support/released.js'
import { bundled, Front } from './front.js'

/** Each visit begins a group, adds to all groups, tries to log out offline, and closes nothing. */
const script = `
import { createGroups } from 'pull-gossip/groups'

globalThis.visit = async () => {
  const groups = await createGroups({ journal: 'ann' })
  await groups.create()
  const posts = []
  for (const { id } of groups.list.value) {
    const store = await groups.open(id)
    for (let i = 0; i < 300; i += 1) store.set('posts').add(groups.list.value.length + '/' + i)
    await store.settled({ disk: true })
    posts.push(store.set('posts').values().length)
  }
  const [{ link }] = groups.list.value
  localStorage.secret ??= link.split('#')[1]
  const logout = await groups.erase({ timeoutMs: 50 }).catch(({ code }) => code)
  return { posts, isSameLink: link.endsWith(localStorage.secret), logout }
}`

forEachRelease('groups in pages', (project, version) => {
  if (!isAtLeast(version, '0.6.0')) return

  test(`opens a device's groups whole when a page of ${version} has stored them`, { skip }, async (t) => {
    const front = await Front.open(t, {
      '/old.js': await bundled(script, project),
      '/today.js': await bundled(script, openToday())
    })
    const page = await (await profileOf(t)).newPage()
    for (const [i, path] of ['/old', '/old', '/today', '/today'].entries()) {
      await page.goto(front.url + path)
      await holds(page, 'globalThis.visit')
      const posts = [1_200, 900, 600, 300].slice(-1 - i)
      t.deepEqual(await inPage(page, 'visit()'), { posts, isSameLink: true, logout: 'ERR_UNSENT' }, path)
    }
  })
})
