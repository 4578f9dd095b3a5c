/**
 * Holds that the built package keeps an image by default, and that the released version opens such a folder
 * and syncs with its host.
 */
import { copyFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { format } from 'node:util'
import test from 'tape'
import type * as Main from '../../index.js'
import { createStore, link } from '../../index.js'
import type * as Journals from '../../addons/entries/journal.js'
import { openJournal } from '../../addons/entries/journal.js'
import { lack } from '../support/lack.js'
import { forEachRelease, openToday } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

/** Unbundled code gets images only with a hash of its sources, which it reads from this global. */
function useSources(hash: string): void {
  Object.assign(globalThis, { PULL_GOSSIP_SOURCES: hash })
}

/** Starts today's store on a folder. `start` is what `debug` has said about the image. */
async function startIn(folder: string) {
  useSources('these sources')
  const lines: string[] = []
  const store = createStore({
    host: 'alpha',
    journal: await openJournal(folder),
    debug: (...args) => lines.push(format(...args))
  })
  return { store, start: lines.find((line) => line.includes('image')) ?? '' }
}

forEachRelease('opens a folder with an image', (project, version) => {
  test(`${version} opens a folder with an image, and its compaction makes the image unreadable`, async (t) => {
    const folder = scratchFolder()
    const [old, journals] = await Promise.all([project.load<typeof Main>('.'), project.load<typeof Journals>('./journal')])
    const { store: first } = await startIn(folder)
    for (let i = 0; i < 600; i += 1) first.counter(`n${i}`).increment()
    await first.settled({ disk: true })
    await first.close()

    useSources(version)
    const downgraded = old.createStore({ host: 'alpha', journal: await journals.openJournal(folder) })
    downgraded.counter('n0').increment(2)
    t.equal(downgraded.counter('n599').value, 1)
    await downgraded.close()
    const upgraded = await startIn(folder)
    // The release has replaced today's image by its own, which other code must not use.
    t.match(upgraded.start, /without an image.*version/)
    t.equal(upgraded.store.counter('n0').value, 3)
    await upgraded.store.close()

    // The release rewrites a copied journal at its first write.
    const copy = scratchFolder()
    for (const name of ['journal', 'journal.image']) copyFileSync(join(folder, name), join(copy, name))
    useSources(version)
    const compacting = old.createStore({ host: 'alpha', journal: await journals.openJournal(copy) })
    compacting.counter('n0').increment()
    await compacting.close()
    t.ok(readdirSync(copy).includes('journal.image'), 'the image stays behind')
    const last = await startIn(copy)
    t.match(last.start, /without an image.*version/)
    t.equal(last.store.counter('n0').value, 4)
    await last.store.close()
  })

  test(`${version} gets all values from a host that has started from an image, and sends its own`, async (t) => {
    const folder = scratchFolder()
    const old = await project.load<typeof Main>('.')
    const { store: first } = await startIn(folder)
    const texts = Array.from({ length: 600 }, (_, i) => `text ${i}`)
    for (const text of texts) first.register(text).write(text)
    first.counter('calls').increment(2)
    first.set('letters').add('a')
    await first.close()

    const { store: restarted, start } = await startIn(folder)
    const peer = old.createStore({ host: 'beta' })
    peer.counter('calls').increment(3)
    peer.set('letters').add('b')
    link(restarted, peer)
    await Promise.all([restarted.settled(), peer.settled()])
    t.match(start, /starts from an image/)
    for (const store of [restarted, peer]) {
      t.deepEqual(texts.map((text) => store.register(text).value), texts)
      t.deepEqual([store.counter('calls').value, store.set('letters').values().sort()], [5, ['a', 'b']])
    }
    await Promise.all([restarted.close(), peer.close()])
  })
})

const skip = process.env['PROGRAM'] === undefined && lack('the installed package: run it with npm run test:all')

for (const format of ['import', 'require'] as const) {
  test(`by ${format}, a store keeps an image unless it is turned off, and rooms keep none`, { skip }, async (t) => {
    const { out, err } = await openToday().run(
      `import { readdirSync } from 'node:fs'
      import { createStore } from 'pull-gossip'
      import { openJournal } from 'pull-gossip/journal'
      import { createRooms } from 'pull-gossip/rooms'
      const root = ${JSON.stringify(scratchFolder())}
      const fill = async (store) => {
        for (let i = 0; i < 600; i += 1) store.counter('n' + i).increment()
        await store.settled({ disk: true })
      }
      for (const [name, options] of [['on', {}], ['off', { image: false }]]) {
        const store = createStore({ host: 'alpha', journal: await openJournal(root + '/' + name, options) })
        await fill(store)
        await store.close()
      }
      const rooms = await createRooms({ host: 'alpha', journal: root + '/rooms' })
      await fill(await rooms.open('lunch'))
      await rooms.close()
      console.log(readdirSync(root, { recursive: true }).filter((path) => path.includes('image')).join())
      const debug = (_, host, step) => console.log(step)
      await createStore({ host: 'alpha', journal: await openJournal(root + '/on'), debug }).close()`,
      { format }
    )
    t.match(out, /^on.journal\.image\nstarts from an image\n$/, err)
  })
}
