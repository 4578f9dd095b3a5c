/**
 * Tests the status page of a signed host.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createNode } from '../../../lib/node/index.js'
import { createKeys, signed } from '../../../lib/signed/index.js'
import { ann, bob, net } from '../../signed/hosts.js'
import { folderOf } from '../../support/built.js'
import { skip } from '../../support/chromium.js'
import { freePort } from '../../support/loopback.js'
import { served } from '../../support/requests.js'
import { opened, picture } from './opened.js'

test('shows who signed a name, and the peer that does not follow that identity', { skip }, async (t) => {
  const folder = folderOf(t)
  const [secret, follows, connect] = [join(folder, 'secret'), join(folder, 'follows'), `tcp://127.0.0.1:${await freePort()}`]
  writeFileSync(secret, JSON.stringify(await createKeys()))
  writeFileSync(follows, `${ann.id}\n${bob.id}`)
  const { url } = await served(t, 'pub', '--net', net, '--identity-file', secret, '--follow-file', follows, '--listen', connect)
  for (const [i, { id, keys }] of [ann, bob].entries()) {
    const node = createNode({ signed: await signed({ keys, follow: [], device: 'phone' }), net, connect })
    t.teardown(() => node.close())
    node.store.register(`${id}/name`).write('Somebody')
    node.store.counter('likes').increment(i + 1)
    await node.store.settled()
  }
  const page = await opened(t, url)
  t.ok(ann.id.includes('/'), 'this identity has a slash, and is still one folder')
  await page.getByRole('button', { name: `${ann.id}/, 1 name` }).waitFor()
  await picture(page, 'pub')
  await page.locator('.row .name', { hasText: 'likes' }).click()
  await page.locator('.holders li', { hasText: `${bob.id}/phone` }).getByText('does not follow the identity').waitFor()
  await page.locator('.identities li').first().waitFor()
  t.deepEqual(await page.locator('.identities li').allTextContents(), [`${ann.id}1`, `${bob.id}2`].sort())
  await picture(page, 'pub-name')
})
