/**
 * Tests a group in a page: the vectors of the protocol, and boxes that Node opens.
 */
import { readFileSync } from 'node:fs'
import test from 'tape'
import { createStore, link } from '../../../index.js'
import { replicate } from '../../../addons/entries/stream.js'
import { openGroup, pubOptions } from '../../../addons/entries/private.js'
import { secretOf } from '../../addons/private/groups.js'
import { vectorsIn } from '../../addons/private/vectors.js'
import { host, inPage, pageOfCode, root, served, skip } from '../../support/chromium.js'
import { until } from '../../support/nodes.js'
import { opened } from './opened.js'
import { browserOf, skipFirefox } from './tabs.js'

for (const [kind, lacks] of [['chromium', skip], ['firefox', skipFirefox]] as const) {
  test(`opens only the good boxes when ${kind} gets many of all sizes at once`, { skip: lacks }, async (t) => {
    const port = await served(t, await pageOfCode('test/system/page/private-page.ts'), () => {})
    const page = await (await browserOf(t, kind)).newPage()
    await page.goto(`http://${host}:${port}`)
    t.deepEqual(await page.evaluate('wronglyOpened()'), [])
  })
}

test('gives the vectors of the protocol, and joins a group of Node by a link', { skip }, async (t) => {
  const secret = secretOf('family')
  const group = await openGroup(secret)
  const [ann, pub] = [
    createStore({ host: 'ann', group }),
    createStore({ host: 'pub', net: group.room, ...pubOptions(group.ticket) })
  ]
  t.teardown(() => void Promise.all([ann.close(), pub.close()]))
  link(ann, pub)
  ann.counter('née 0').increment(10)
  const port = await served(t, await pageOfCode('test/system/page/private-page.ts'), (socket) => void replicate(pub, socket))
  const page = await opened(t, `http://${host}:${port}`)

  const vectors = vectorsIn(readFileSync(`${root}spec/private-groups.md`, 'utf8'))
  t.equal(await inPage(page, `vectorsOf(${JSON.stringify(vectors)})`), vectors)
  t.equal((await openGroup(String(await inPage(page, 'createSecret()')))).room.length, 29)
  t.equal(await inPage(page, `location.hash = '${secret}', join()`), 11)
  await until('the count has arrived', () => ann.counter('née 499').value === 1)
  t.deepEqual([ann.counter('née 0').value, pub.counter('née 0').value], [11, 0])
})
