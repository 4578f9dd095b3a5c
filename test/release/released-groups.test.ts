/**
 * Private groups beside released versions: such a pub holds boxes, and such a host opens no group's journal.
 */
import test from 'tape'
import { createStore } from '../../index.js'
import { openJournal } from '../../lib/entries/journal.js'
import { pubOptions } from '../../lib/entries/private.js'
import { Club } from '../private/groups.js'
import { lack } from '../support/lack.js'
import { openRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'

const { project, why } = openRelease('0.4.0')
const options = { skip: why !== null && lack(why) }

function load<Entry>(entry: string): Promise<Entry> {
  if (project === null) throw new Error(why)
  return project.load<Entry>(entry)
}

test('replicates a group through a pub of 0.4.0', options, async (t) => {
  const [club, old] = [await Club.open(), await load<typeof import('../../index.js')>('.')]
  const { clock, group } = club
  const { key, limits } = pubOptions(group.ticket)
  const pub = old.createStore({ host: 'pub', net: group.room, key, limits, time: clock, now: clock.date })
  const [ann, bob] = [club.member('ann'), club.member('bob')]
  for (const member of [ann, bob]) club.connect(member, pub)
  ann.set('list').add('tea')
  clock.run(60_000)
  t.deepEqual([bob.set('list').values(), bob.coherent, pub.set('list').values()], [['tea'], true, []])
})

test("is refused by 0.4.0, and stays whole, when the journal is a group's", options, async (t) => {
  const { group } = await Club.open()
  const folder = scratchFolder()
  const first = createStore({ host: 'ann', group, journal: await openJournal(folder) })
  first.counter('n').increment(5)
  await first.close()

  const old = await load<typeof import('../../index.js')>('.')
  const journal = await (await load<typeof import('../../lib/entries/journal.js')>('./journal')).openJournal(folder)
  t.throws(() => old.createStore({ host: 'ann', journal }), /ERR_JOURNAL/)
  await new Promise((resolve) => journal.close(resolve))

  const again = createStore({ host: 'ann', group, journal: await openJournal(folder) })
  t.equal(again.counter('n').value, 5)
  await again.close()
})
