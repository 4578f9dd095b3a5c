/**
 * Runs the pages of the README and the guides, and the club, in WebKit, the engine of Safari.
 */
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test, { type Test } from 'tape'
import { createPub } from '../../../addons/entries/pub.js'
import { host, root } from '../../support/chromium.js'
import { eventually, until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { freePort } from '../../support/loopback.js'
import { scratchFolder } from '../../support/scratch.js'
import { startExample } from '../page/example.js'
import { serveGroupsGuide, serveSocialGuide } from '../page/guide-sites.js'
import { Browser, enterKey } from './browser.js'
import { skip } from './processes.js'
import { blockOf, offlineApp, offlineBody, serve, startHub } from './site.js'

const hasReact = existsSync(join(root, 'test/system/runtimes/node_modules/react-dom'))
const skipReact = skip || lack(hasReact ? null : 'React is not installed: npm ci --prefix test/system/runtimes')

test("the README's page keeps a click over a reload without its hub, and counts in two windows", { skip }, async (t) => {
  const port = await freePort()
  const [body = '', script = ''] = blockOf('README.md', '<!-- index.html').split(/<\/?script.*>/)
  const countCommits = `const { commit } = IDBTransaction.prototype
    IDBTransaction.prototype.commit = function () {
      this.addEventListener('complete', () => window.running -= 1)
      window.running = (window.running ?? 0) + 1
      commit.call(this)
    }`
  const url = await serve(t, `${body}<script>${countCommits}</script>`, {
    page: script.replace('localhost:4000', `${host}:${port}`)
  })
  const ann = await Browser.open(t, url)
  await eventually(() => ann.run('window.running === 0'))
  await ann.click('button')
  await ann.shows('button', /^1$/)
  await eventually(() => ann.run('window.running === 0'))
  await ann.reload()
  await ann.shows('button', /^1$/)

  const calls = (await startHub(t, port)).store.counter('clicks')
  const toFirst = await ann.openWindow(url)
  await ann.click('button')
  await ann.shows('button', /^2$/)
  await toFirst()
  await ann.shows('button', /^2$/)
  await eventually(() => calls.value >= 2)
  t.equal(calls.value, 2, 'the hub counts each click once')
})

test("the offline guide's page keeps its clicks over a lost server, a reload and two takeovers", { skip }, async (t) => {
  const port = await freePort()
  const first = await startHub(t, port)
  const url = await serve(t, offlineBody, { page: offlineApp(port) })
  const ann = await Browser.open(t, url)
  async function count(to: number): Promise<void> {
    await ann.shows('button:enabled', new RegExp(`^${to - 1}$`))
    await ann.click('button')
    await ann.shows('button', new RegExp(`^${to}$`))
  }
  await count(1)
  await eventually(() => first.store.counter('calls').value === 1)
  await ann.shows('output', /^saved$/)

  await first.close()
  await ann.shows('output', /ERR_/)
  await count(2)
  // A takeover waits for the disk, which a reload does not.
  const toFirst = await ann.openWindow(url)
  await ann.shows('button:enabled', /^2$/)
  await ann.reload()
  await count(3)
  await toFirst()
  await ann.click('output')
  await count(4)

  const calls = (await startHub(t, port)).store.counter('calls')
  await ann.shows('output', /^saved$/)
  t.equal(calls.value, 4, 'an empty server gets all clicks')
})

test("the social guide's page shows the signed post of a friend, also after a reload without the pub", { skip }, async (t) => {
  const { url, startPub } = await serveSocialGuide(t)
  const stopPub = startPub()
  const [ann, bob] = await Promise.all([Browser.open(t, url), Browser.open(t, url)])
  for (const person of [ann, bob]) await person.shows('#me', /^@/)
  const identityOf = (person: Browser): Promise<string> => person.run("document.querySelector('#me').textContent")
  const identity = await identityOf(bob)
  await ann.run(`void (window.prompt = () => '${identity}')`)
  await ann.click('#follow')
  await bob.type('input', `Lunch?${enterKey}`)
  await ann.shows('#feed', /Lunch\?/)
  // A write is stored after all that the page has received before.
  await ann.type('input', `Soup!${enterKey}`)
  await eventually(() => ann.run("document.querySelector('input').value === ''"))

  await stopPub()
  await Promise.all([ann.reload(), bob.reload()])
  await ann.shows('#feed', /Soup!.*Lunch\?/s)
  await bob.shows('#me', /^@/)
  t.equal(await identityOf(bob), identity, 'the browser has kept the keys')
})

test(
  'two members of a private group share a list through its link, and find it after a reload',
  { skip: skipReact },
  async (t) => {
    const pub = await createPub({ host: 'pub', journal: scratchFolder() })
    const url = await serveGroupsGuide(t, pub)
    const ann = await Browser.open(t, url)
    // A reload should not cut off the page's start, which creates its databases.
    await ann.shows('main > button', /./)
    await ann.run(`localStorage.setItem('token', '${await pub.issueToken('ann')}')`)
    await ann.reload()
    await ann.click('main > button')
    await ann.type('[name=item]', `milk${enterKey}`)
    await ann.shows('section', /saved.*milk/s)

    const bob = await Browser.open(t, await ann.run("document.querySelector('legend a').href"))
    await bob.shows('section', /milk/)
    await bob.type('[name=item]', `tea${enterKey}`)
    await ann.shows('section', /tea/)
    await pub.close()
    await bob.reload()
    await bob.shows('section', /milk.*tea/s)
    t.pass('the list is on the device')
  }
)

test('two people join the club, and one sees the post and the photo of the other', { skip }, async (t) => {
  const { url } = await startExample(t, 'friends', ['--club', '0'])
  const [ann, zoe] = await Promise.all([joinClub(t, url, 'Ann'), joinClub(t, url, 'Zoe')])
  const photo = join(scratchFolder(), 'photo.png')
  const drawn = await ann.run<string>("document.createElement('canvas').toDataURL()")
  writeFileSync(photo, drawn.split(',')[1] ?? '', 'base64')
  await ann.type('#photo-files', photo)
  await eventually(() => ann.run("document.querySelector('#chosen img') !== null"))
  await ann.type('#say textarea', 'Soup?')
  await ann.click('#say [name=send]')
  await zoe.shows('article', /Ann.*Soup\?/s)
  t.equal(await until('the photo had loaded', () => zoe.run("document.querySelector('.photo img')?.naturalWidth || null")), 300)
})

async function joinClub(t: Test, url: string, name: string): Promise<Browser> {
  const person = await Browser.open(t, url)
  await eventually(() => person.run("document.querySelector('#join').offsetParent !== null"))
  await person.type('#join input', name + enterKey)
  await person.shows('#status', /Up to date/)
  return person
}
