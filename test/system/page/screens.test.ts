/**
 * Tests the program's page on narrow and wide screens, with a keyboard and for screen readers.
 */
import test from 'tape'
import { createNode } from '../../../addons/entries/node.js'
import { holds, skip } from '../../support/chromium.js'
import { hostWithLackingPeers, markup } from '../../cli/lacking-peers.js'
import { post, served } from '../../support/requests.js'
import { opened, picture } from './opened.js'

/** Hosts as they are called: in clouds, in other scripts, and by those who try what a name may be. */
const names = [
  'ip-10-0-12-234.eu-central-1.compute.internal.example.com',
  'x'.repeat(64),
  'שרת-ראשי',
  'خادم رقم ١',
  'rtl\u202eevil',
  'two\u2028lines',
  '<b>bold</b><img src=x>',
  ...Array.from({ length: 23 }, (_, i) => `node-${i}.lan`)
]

/** What of a page is cut off, reaches out of it, or covers a name in the picture of the network. */
const faults = `(() => {
  const faults = document.documentElement.scrollWidth > innerWidth ? ['the page is ' + document.documentElement.scrollWidth + ' wide'] : []
  const boxOf = (element) => element.getBoundingClientRect()
  for (const element of document.querySelectorAll('#page *')) {
    if (element.closest('svg, thead') !== null) continue
    const { left, right } = boxOf(element)
    const isCut = element.scrollWidth > element.clientWidth + 1 && getComputedStyle(element).display !== 'inline'
    if (left < 0 || right > innerWidth || isCut) faults.push(element.tagName + ' ' + element.textContent.slice(0, 60))
  }
  const labels = [...document.querySelectorAll('.topology .label')]
  const circles = [...document.querySelectorAll('.host circle')]
  const meet = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1
  labels.forEach((label, i) => {
    if (labels.slice(i + 1).some((other) => meet(boxOf(label), boxOf(other)))) faults.push('covered: ' + label.textContent)
    if (circles.filter((circle) => meet(boxOf(label), boxOf(circle))).length > 1) faults.push('over a host: ' + label.textContent)
  })
  return faults
})()`

/** Whether the network was drawn anew for its width. */
const isDrawn =
  "document.querySelector('.topology svg').viewBox.baseVal.width === document.querySelector('.topology').clientWidth"

test('nothing is cut off on any screen, however many peers there are and whatever they are called', { skip }, async (t) => {
  const { host, url } = await served(
    t,
    'α',
    '--http-write',
    '--listen',
    'tcp://127.0.0.1:0',
    ...names.slice(4).flatMap((name) => ['--expect', name])
  )
  const [, uri = ''] = await host.says(/ listens at (tcp:\S+)/)
  const nodes = names.slice(0, 8).map((name) => createNode({ host: name, connect: [uri] }))
  t.teardown(() => Promise.all(nodes.map((node) => node.close())))
  await Promise.all(nodes.map((node) => node.ready()))
  for (const { host: name, store } of nodes) {
    store.counter(`calls of ${name}`).increment()
    store.register('x'.repeat(256)).write([name, 'long '.repeat(50)])
  }
  const page = await opened(t, url)
  await page.locator('.peers tbody tr').nth(29).waitFor()
  nodes[0]?.bus.emit('two\nlines', 'y'.repeat(500))
  await page.locator('.tail li', { hasText: 'two\\u000alines' }).waitFor()
  await page.locator('.row', { hasText: 'calls of' }).first().waitFor()
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme })
    for (const width of [320, 400, 768, 900, 1_024, 1_280, 1_920, 2_560]) {
      await page.setViewportSize({ width, height: 900 })
      await holds(page, `innerWidth === ${width} && ${isDrawn}`)
      t.deepEqual(await page.evaluate(faults), [], `${width} pixels, ${colorScheme}`)
      if (width === 320 || width === 1_280) await picture(page, `peers-${width}-${colorScheme}`)
    }
  }
  t.equal(await page.locator('.peers th', { hasText: 'rtl\\u202eevil' }).count(), 1, 'marks that turn a text are written out')
})

test('the page is used with a keyboard, and read by a screen reader', { skip }, async (t) => {
  const { url } = await served(t, 'α', '--http-write', '--expect', 'β')
  const page = await opened(t, url)
  await page.getByRole('row', { name: /β/ }).waitFor()
  const focused = (): Promise<string> =>
    page.evaluate('document.activeElement.getAttribute("aria-label") ?? document.activeElement.textContent')
  const press = async (key: string): Promise<string> => {
    await page.keyboard.press(key)
    return focused()
  }
  t.deepEqual(
    [await press('Tab'), await press('Tab'), await press('Tab'), await press('Tab'), await press('Tab'), await press('Tab')],
    ['All names', 'Search names', 'Kind', 'Order', 'Names', 'Name of a counter']
  )
  await page.keyboard.type('calls')
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: '+1 to calls' }).waitFor()
  t.equal(await press('Shift+Tab'), '+1 to calls')
  t.notEqual(await page.evaluate('getComputedStyle(document.activeElement).outlineStyle'), 'none', 'and it is seen where one is')
  await page.keyboard.press('Enter')
  await page.locator('.row .value', { hasText: /^2$/ }).waitFor()
  await page.getByRole('list', { name: 'Newest changes and events' }).waitFor()
  for (const width of [1_240, 320]) {
    await page.setViewportSize({ width, height: 900 })
    const told = await page.locator('#page').ariaSnapshot()
    for (const part of [
      'heading "α"',
      'status: not coherent since',
      'navigation "Folders"',
      'button "counter calls"',
      'img "Network',
      'table "Peers"',
      'columnheader "round trip"',
      'rowheader "β"',
      /cell "(state )?away"/,
      'list "Newest changes and events"'
    ]) {
      t.ok(typeof part === 'string' ? told.includes(part) : part.test(told), `${width} pixels: ${part}`)
    }
  }
})

test('explains why each peer lacks a name when its button is pressed, also by keyboard', { skip }, async (t) => {
  const { url, port, uri } = await hostWithLackingPeers(t, 'α')
  // The name needs escaping in a URL, and a set has the same name.
  const name = '../a&b #1'
  await post(port, `/counters/${encodeURIComponent(name)}`, { increment: 1 })
  await post(port, `/sets/${encodeURIComponent(name)}`, { add: ['ann', 'bob'] })
  const page = await opened(t, url)
  const buttons = page.getByRole('button', { name }).and(page.locator('.name'))
  await buttons.nth(1).waitFor()
  await page.locator('.rows').focus()
  for (const key of ['Tab', 'Enter']) await page.keyboard.press(key)
  const dialog = page.getByRole('dialog', { name: `counter ${name}` })
  for (const text of ['(refused)', 'good holds']) await dialog.getByText(text).waitFor()
  t.deepEqual((await dialog.getByRole('listitem').allInnerTexts()).map((text) => text.replaceAll(/\s+/g, ' ')), [
    '<b>away</b>\\u202e has not acknowledged the change. The peer is expected, but it is not connected. (disconnected)',
    'full has not acknowledged the change. The change was sent, but the peer refused changes, perhaps this one. (refused)',
    'good holds every change.'
  ])
  await picture(page, 'explain')
  await page.keyboard.press('Escape')
  await page.locator('dialog').waitFor({ state: 'detached' })
  t.equal(
    await page.evaluate('document.activeElement.getAttribute("aria-label")'),
    `counter ${name}`,
    'the focus returns to the button'
  )

  await page.setViewportSize({ width: 320, height: 640 })
  await buttons.nth(1).click()
  await page.getByText('full has not acknowledged 2 of 2 changes').waitFor()
  t.ok(
    await page.evaluate(
      '(({ scrollWidth, clientWidth, offsetWidth }) => scrollWidth <= clientWidth && offsetWidth <= 320)(document.querySelector("dialog"))'
    ),
    'it fits a phone'
  )
  await picture(page, 'explain-narrow')
  const late = createNode({ host: markup, connect: uri })
  t.teardown(() => late.close())
  await page.getByText('<b>away</b>\\u202e holds every change').waitFor()
  t.pass('the open dialog shows that a peer has caught up')
  await page.getByRole('button', { name: 'Close' }).click()
  await page.locator('dialog').waitFor({ state: 'detached' })
})
