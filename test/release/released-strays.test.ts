/**
 * Opens journals of signed stores with the released version, which deletes whoever is missing from its list.
 */
import test from 'tape'
import * as today from '../../index.js'
import * as todaysJournal from '../../addons/entries/journal.js'
import * as todaysSigned from '../../addons/entries/signed.js'
import { count } from '../addons/signed/follow-stories.js'
import { ann, bob, eve, hostOf, net } from '../addons/signed/hosts.js'
import { Clock } from '../support/clock.js'
import { chunksOf } from '../support/exports.js'
import { forEachRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

type Version = Pick<typeof today, 'createStore'> & Pick<typeof todaysJournal, 'openJournal'> & Pick<typeof todaysSigned, 'signed'>
type Use = (store: today.Store, me: todaysSigned.Signed) => unknown

const ours: Version = { ...today, ...todaysJournal, ...todaysSigned }

/** Opens and closes Ann's store. Returns its count, or the code with which the journal was refused. */
async function start(
  version: Version,
  folder: string,
  follow: todaysSigned.SignedOptions['follow'],
  use?: Use
): Promise<unknown> {
  const [me, journal] = [await version.signed({ keys: ann.keys, follow }), await version.openJournal(folder)]
  try {
    const store = version.createStore({ signed: me, net, journal })
    await use?.(store, me)
    const { value } = store.counter('n')
    await store.close()
    return value
  } catch (error) {
    await new Promise((done) => journal.close(done))
    return (error as { code?: string }).code
  }
}

/** Returns the folder of a journal in which a follow graph has stored Eve's count. */
async function graphJournal(): Promise<string> {
  const [folder, hers] = [scratchFolder(), await chunksOf(count(hostOf(new Clock(), eve), 1))]
  await start(ours, folder, todaysSigned.followGraph(), (store) => store.importFrom(hers))
  return folder
}

forEachRelease('journals with hidden data beside', (project, version) => {
  const load = async (): Promise<Version> => ({
    ...await project.load<typeof today>('.'),
    ...await project.load<typeof todaysJournal>('./journal'),
    ...await project.load<typeof todaysSigned>('./signed')
  })

  test(`makes ${version} refuse a list while a list hides what a follow graph has stored`, async (t) => {
    const [old, folder] = [await load(), await graphJournal()]
    t.equal(await start(ours, folder, [bob.id]), 0)
    t.equal(await start(old, folder, [bob.id]), 'ERR_JOURNAL')
    t.equal(await start(ours, folder, 'all'), 1, 'as a tool opens it')
    t.equal(await start(old, folder, [bob.id]), 'ERR_JOURNAL')
    t.equal(await start(old, folder, 'all'), 1)
  })

  test(`lets ${version} open the journal of a former follow graph once a list has all its people`, async (t) => {
    const [old, listed, pruned] = [await load(), await graphJournal(), await graphJournal()]
    await start(ours, listed, [])
    await start(ours, listed, [eve.id])
    await start(ours, pruned, [], (_, me) => me.prune())
    await start(ours, pruned, [])
    t.deepEqual([await start(old, listed, [eve.id]), await start(old, pruned, [])], [1, 0])
  })

  test(`lets ${version} open a journal in which a list has taken over a follow`, async (t) => {
    const [old, folder, hers] = [await load(), scratchFolder(), await chunksOf(count(hostOf(new Clock(), eve), 1))]
    await start(ours, folder, [], (_, me) => me.follow(eve.id))
    await start(ours, folder, [eve.id], (store) => store.importFrom(hers))
    t.deepEqual([await start(old, folder, 'all'), await start(old, folder, [eve.id])], [1, 1])
  })
})
