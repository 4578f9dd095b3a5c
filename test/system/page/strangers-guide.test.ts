/**
 * Runs the app of docs/guide/social-app.md as it is printed, with the packed package, in a headless Chromium.
 */
import type { BrowserContext, Page } from 'playwright-core'
import test, { type Test } from 'tape'
import { profileOf } from '../../support/browser.js'
import { holds, skip } from '../../support/chromium.js'
import { serveSocialGuide } from './guide-sites.js'

async function openTab(t: Test, profile: BrowserContext, url: string): Promise<Page> {
  const page = await profile.newPage()
  page.on('pageerror', (error) => t.fail(`the page threw ${error.message}`))
  await page.goto(url)
  await holds(page, `document.querySelector('#me').textContent !== ''`)
  return page
}

/** Waits until the feed has these posts, each with its likes. A reply begins with `>`. */
async function shows(page: Page, ...posts: string[]): Promise<void> {
  const line = `(p.closest('li li') ? '>' : '') + p.textContent.slice(11) + ' ' + p.nextSibling.textContent`
  await holds(page, `[...document.querySelectorAll('#feed p')].map((p) => ${line}).join() === ${JSON.stringify(posts.join())}`)
}

const says = (page: Page, status: string): Promise<void> =>
  holds(page, `document.querySelector('#status').textContent.includes('${status}')`)
const identityOf = async (page: Page): Promise<string> => await page.locator('#me').textContent() ?? ''

async function post(page: Page, text: string): Promise<void> {
  await page.getByLabel('Your post').fill(text)
  await page.getByRole('button', { name: 'Post' }).click()
  await holds(page, `document.querySelector('input').value === ''`)
}

async function answer(page: Page, button: string, text: string): Promise<void> {
  page.once('dialog', (dialog) => void dialog.accept(text))
  await page.getByRole('button', { name: button }).last().click()
}

test('shows friends of friends, threads, likes and hashtags, and blocks, also offline in two tabs', { skip }, async (t) => {
  const { url, startPub } = await serveSocialGuide(t)
  const stopPub = startPub()
  const profile = await profileOf(t)
  const ann = await openTab(t, profile, url)
  const bob = await openTab(t, await profileOf(t), url)
  const eve = await openTab(t, await profileOf(t), url)
  await post(eve, '<b>Soup</b> #Café')
  await post(bob, 'Lunch?')
  await answer(bob, 'Follow somebody', await identityOf(eve))
  await answer(ann, 'Follow somebody', await identityOf(bob))
  await answer(bob, 'Follow somebody', await identityOf(ann))
  await shows(ann, 'Lunch? ♥ 0', '<b>Soup</b> #Café ♥ 0')

  await ann.getByRole('button', { name: '♥' }).last().hover()
  await ann.mouse.down()
  // The page wants to draw during the click.
  await ann.evaluate('onhashchange(), new Promise(requestAnimationFrame)')
  await ann.mouse.up()
  await answer(ann, 'Reply', 'Yes')
  const soup = ['<b>Soup</b> #Café ♥ 1', '>Yes ♥ 0']
  await shows(bob, 'Lunch? ♥ 0', ...soup)
  await ann.getByRole('link', { name: '#café' }).click()
  await shows(ann, ...soup)
  await ann.getByRole('link', { name: 'All posts' }).click()
  await says(ann, 'online, all sent')

  await stopPub()
  await says(ann, 'offline, all sent')
  await post(ann, 'First tab')
  const second = await openTab(t, profile, url)
  await says(ann, 'another tab')
  await post(second, 'Second tab')
  await says(second, 'offline, not all sent')
  const own = ['Second tab ♥ 0', 'First tab ♥ 0', 'Lunch? ♥ 0']
  await shows(second, ...own, ...soup)
  await ann.mouse.click(5, 5)
  await shows(ann, ...own, ...soup)
  await second.close()

  await ann.locator('#people li', { hasText: await identityOf(eve) }).getByRole('button', { name: 'block' }).click()
  await shows(ann, ...own)
  await post(ann, 'Bye') // It waits for the disk, so the reload cannot lose the block.
  own.unshift('Bye ♥ 0')
  startPub()
  await bob.reload()
  await ann.reload()
  await shows(bob, ...own, ...soup)
  await says(ann, 'online, all sent')
  await shows(ann, ...own)
  await ann.getByRole('button', { name: 'unblock' }).click()
  await shows(ann, ...own, ...soup)
  t.equal(await ann.locator('#feed b').count(), 0, 'text stays text')

  await ann.setViewportSize({ width: 360, height: 740 })
  await post(ann, `${'long'.repeat(30)} #صباح_الخير`)
  await ann.getByRole('link', { name: '#صباح_الخير', exact: true }).waitFor()
  t.ok(await ann.evaluate('document.documentElement.scrollWidth <= 360'), 'the page fits a phone')

  const before = await identityOf(ann)
  await ann.evaluate('localStorage.clear()')
  await ann.reload()
  await says(ann, 'online, all sent')
  t.equal(await identityOf(ann), before, 'a crash that loses localStorage does not lose the identity')

  await (await profile.newCDPSession(ann)).send('Storage.clearDataForOrigin', {
    origin: new URL(url).origin,
    storageTypes: 'all'
  })
  await post(ann, 'Cleared') // The open page stores its journal again, although its keys are gone.
  await ann.reload()
  await says(ann, 'online')
  await post(ann, 'Hello again')
  await shows(ann, 'Hello again ♥ 0')
  t.notEqual(await identityOf(ann), before, "the app starts with a new identity after the site's data was cleared")
})
