/**
 * Tests example/friends in a headless Chromium. `npm start` runs a copy of it with the packed package.
 */
import type { Page } from 'playwright-core'
import test from 'tape'
import { holds, skip } from '../../support/chromium.js'
import { lack } from '../../support/lack.js'
import { openRelease } from '../../support/released.js'
import { startExample } from './example.js'
import { opened, picture } from './opened.js'

/** Waits until the posts are these, the newest first. Each has its author, text and likes. */
async function shows(page: Page, ...posts: string[]): Promise<void> {
  const pattern = JSON.stringify(`^${posts.join(';')}$`)
  const lines =
    `[...document.querySelectorAll('#posts li')].map((li) => [...li.children].map((one) => one.textContent).join(' '))`
  await holds(page, `new RegExp(${pattern}).test(${lines}.join(';'))`)
}

test('shows friends of friends, keeps its key, and refuses the posts that the pub forges', { skip }, async (t) => {
  const { url } = await startExample(t, 'friends')
  const ann = await opened(t, url)
  const [carol, bob] = ['Carol The new soup place is good. ♥ 0', 'Bob Who comes to lunch today. ♥ ']
  await shows(ann, carol, `${bob}1`)
  await ann.getByRole('button', { name: '♥ 1' }).click()
  await ann.getByLabel('Your post').fill('<b>Me</b>')
  await ann.getByRole('button', { name: 'Post' }).click()
  const own = 'Ann <b>Me</b> ♥ 0'
  await shows(ann, own, carol, `${bob}2`)
  const identity = await ann.locator('#identity').textContent() ?? ''

  const zoe = await opened(t, `${url}/`)
  await zoe.getByLabel('An identity').fill(identity)
  await zoe.getByRole('button', { name: 'Add a friend' }).click()
  await shows(zoe, own, carol, `${bob}2`)
  await zoe.close()

  await ann.reload()
  await shows(ann, own, carol, `${bob}2`)
  t.equal(await ann.locator('#identity').textContent(), identity, 'the browser has kept the key')

  await ann.getByRole('switch').check()
  await ann.getByText('This page refused 1 change').waitFor()
  await shows(ann, own, carol, `${bob}2`)
  await picture(ann, 'friends')
  await ann.getByRole('switch').uncheck()
  const lunch = 'Bob Lunch is at [\\d:]+. ♥ 0'
  await shows(ann, lunch, own, carol, `${bob}2`)

  await ann.getByRole('button', { name: 'Follow', exact: true }).click()
  await shows(ann, lunch, own, 'Dave I only know Carol here. ♥ 0', carol, `${bob}3`)
  await ann.locator('#people li', { hasText: 'Bob' }).getByRole('button').click()
  await shows(ann, own, 'Dave I only know Carol here. ♥ 0', carol)

  await ann.evaluate(`for (let i = 0; i < 48; i += 1) {
    document.querySelector('#text').value = 'more'
    document.querySelector('#say').requestSubmit()
  }`)
  await shows(ann, `(Ann more ♥ 0;){48}${own}`, 'Dave [^;]*')
  await ann.getByRole('button', { name: 'Show older' }).click()
  await shows(ann, '.*', carol)
})

const { project, why } = openRelease('0.6.0')

test(
  'shows a post once, with its like, when the page of 0.6.0 has stored it',
  { skip: why === null ? skip : lack(why) },
  async (t) => {
    if (project === null) return
    const old = await startExample(t, 'friends', '0', { project, commit: '174065a2' })
    const ann = await opened(t, old.url)
    await ann.getByLabel('Your post').fill('Old')
    await ann.getByRole('button', { name: 'Post' }).click()
    await ann.locator('#posts li', { hasText: 'Old' }).getByRole('button').click()
    const posts = ['Ann Old ♥ 1', 'Carol [^;]*', 'Bob [^;]*']
    await shows(ann, ...posts)
    // A page sends only what its journal has.
    const zoe = await opened(t, old.url)
    await zoe.getByLabel('An identity').fill(await ann.locator('#identity').textContent() ?? '')
    await zoe.getByRole('button', { name: 'Add a friend' }).click()
    await shows(zoe, ...posts)
    await zoe.close()
    await ann.goto('about:blank')
    await old.stop()

    const { url } = await startExample(t, 'friends', new URL(old.url).port)
    for (let visit = 0; visit < 2; visit += 1) {
      await ann.goto(url)
      await shows(ann, ...posts)
      t.equal(await ann.locator('#problem').textContent(), '')
    }
  }
)
