/**
 * Tests the status page of a signed host.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createNode, type GossipNode } from '../../../addons/entries/node.js'
import { scratchFolder } from '../../support/scratch.js'
import { createKeys, signed } from '../../../addons/entries/signed.js'
import { ann, bob, eve, net, type Person } from '../../addons/signed/hosts.js'
import { skip } from '../../support/chromium.js'
import { freePort } from '../../support/loopback.js'
import { asOperator, served } from '../../support/requests.js'
import { opened, picture } from './opened.js'

const short = ({ id }: Person): string => `${id.slice(0, 9)}…`

type Pub = { url: string; follows: string; nodeOf: (person: Person) => Promise<GossipNode> }

async function pubOf(t: Test, lines: readonly string[]): Promise<Pub> {
  const folder = scratchFolder()
  const [secret, follows, connect] = [join(folder, 'secret'), join(folder, 'follows'), `tcp://127.0.0.1:${await freePort()}`]
  writeFileSync(secret, JSON.stringify(await createKeys()))
  writeFileSync(follows, `${lines.join('\n')}\n`)
  const files = ['--identity-file', secret, '--follow-file', follows]
  const { url } = await served(t, 'pub', '--net', net, '--listen', connect, '--http-write', ...asOperator, ...files)
  const nodeOf = async ({ keys }: Person): Promise<GossipNode> => {
    const node = createNode({ signed: await signed({ keys, follow: [], device: 'phone' }), net, connect })
    t.teardown(() => node.close())
    return node
  }
  return { url, follows, nodeOf }
}

test('shows who signed a name, and the peer that does not follow that identity', { skip }, async (t) => {
  const { url, nodeOf } = await pubOf(t, [`${ann.id} # Ann`, bob.id])
  for (const [i, person] of [ann, bob].entries()) {
    const node = await nodeOf(person)
    node.store.register(`${person.id}/name`).write('Somebody')
    node.store.counter('likes').increment(i + 1)
    await node.store.settled()
  }
  const page = await opened(t, url)
  t.ok(ann.id.includes('/'), 'this identity has a slash, and is still one folder')
  await page.getByRole('button', { name: 'Ann/, 1 name' }).waitFor()
  await picture(page, 'pub')
  await page.locator('.row .name', { hasText: 'likes' }).click()
  await page.locator('.holders li', { hasText: `${short(bob)}/phone` }).getByText('does not follow the identity').waitFor()
  await page.locator('.identities li').first().waitFor()
  t.deepEqual((await page.locator('.identities li').allTextContents()).sort(), [`${short(bob)}2`, `Ann ${short(ann)}1`])
  await picture(page, 'pub-name')
})

test('lists the followed by name and use, and who waits, when a phone shows 10,000', { skip }, async (t) => {
  const markup = '<img src=x onerror=alert(1)>'
  const others = Array.from(
    { length: 10_000 },
    (_, i) => `@${createHash('sha256').update(`${i}`).digest('base64')}.ed25519 # Member ${i}`
  )
  const { url, follows, nodeOf } = await pubOf(t, [...others, `${ann.id} # ${markup}`, `-${eve.id} # Eve`])
  const [{ store }, atBob] = await Promise.all([nodeOf(ann), nodeOf(bob), nodeOf(eve)])
  store.register(`${ann.id}/posts/1`).write('x'.repeat(5_000))
  atBob.store.register(`${bob.id}/name`).write('Bob')
  await store.settled()
  const page = await opened(t, url)
  await page.setViewportSize({ width: 360, height: 740 })
  const people = page.locator('.people li')
  await people.first().getByText(markup).waitFor()
  t.match(await people.first().innerText(), /connected\s+\d+\.\d kB, < 1 %/)
  t.deepEqual([await people.count(), await page.locator('.follows img').count()], [20, 0])
  await page.locator('.unfollowed li', { hasText: /Eve .* is blocked/ }).waitFor()
  await page.locator('.peers tr', { hasText: short(bob) }).getByText('not followed').waitFor()
  const line = await page.locator('.unfollowed code').innerText()
  t.equal(line, bob.id)
  t.equal(await page.evaluate('document.documentElement.scrollWidth'), 360)
  t.equal(await page.locator('.topology .label').count(), 4, 'each host has a label')
  t.doesNotMatch((await page.locator('option').allTextContents()).join(), /budget|distinct|expiring/)
  await picture(page, 'pub-phone')

  await page.getByLabel('Search people').fill('member 9999')
  await people.first().getByText('Member 9999').waitFor()
  t.equal(await people.count(), 1)
  appendFileSync(follows, `${line} # Bob\n`)
  await page.getByLabel('Search people').fill(bob.id)
  await people.getByRole('link', { name: 'Bob' }).click()
  await page.locator('.row', { hasText: 'posts/1' }).waitFor({ state: 'detached' })
  await page.locator('.row', { hasText: '"Bob"' }).waitFor()
  t.deepEqual(await page.locator('.row .name').allTextContents(), ['name'])
})

test('shows the signatures and authors of a member when they take more than its values', { skip }, async (t) => {
  const { url, nodeOf } = await pubOf(t, [`${ann.id} # Ann`])
  // Two starts of one device. At the same time, they would take the pub's link from each other.
  for (let start = 0; start < 2; start += 1) {
    const node = await nodeOf(ann)
    for (let i = 0; i < 32; i += 1) {
      node.store.counter(i === 0 ? 'days' : 'steps').increment()
      await node.store.settled()
    }
    await node.close()
  }
  const line = (await opened(t, url)).locator('.people li', { hasText: 'Ann' })
  t.match(await line.innerText(), /kB of signatures\s+2 authors/)
})

test('says what stays when the operator deletes what a member wrote', { skip }, async (t) => {
  const { url, nodeOf } = await pubOf(t, [`${ann.id} # Ann`])
  const { store } = await nodeOf(ann)
  for (const name of ['ads/1', `${ann.id}/name`]) store.register(name).write('hers')
  store.set('tags').add('soup')
  await store.settled()
  const page = await opened(t, url)
  const press = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()
  for (const buttons of [['register ads/1', 'Delete…'], ['set tags', 'remove soup'], ['ads/, 1 name', 'Delete folder…']]) {
    for (const name of [...buttons, 'Delete']) await press(name)
    t.match(await page.getByRole('alertdialog').getByRole('alert').innerText(), /^Nothing was removed. 1 \w+ stays/, buttons[1])
    while (await page.locator('dialog[open]').count() > 0) await page.keyboard.press('Escape')
    t.doesNotMatch(await page.locator('.told').innerText(), /: deleted/)
  }
  await press('Ann/, 1 name')
  await press('register Ann/name')
  await page.getByRole('dialog').getByText('"hers"').first().waitFor()
  t.equal(await page.locator('button.danger').count(), 0, 'it offers no deletion of an owned name')
})
