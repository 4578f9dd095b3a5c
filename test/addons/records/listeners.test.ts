/**
 * Tests listeners that write at each call, because a flag no longer guards them.
 */
import test from 'tape'
import { records, type Records } from '../../../addons/entries/records.js'
import { Clock } from '../../support/clock.js'
import { slow } from '../../support/slow.js'
import { storeAt } from '../../support/stores.js'

type Note = { revision: number }
type Listen = (notes: Records<Note>, id: string, listener: () => void) => void

const ways: Record<string, Listen> = {
  'listens to a list': (notes, _, listener) => notes.subscribe(listener),
  'listens to one row': (notes, id, listener) => notes.row(id).subscribe(listener),
  'subscribes anew at each call': function listen(notes, id, listener) {
    const stop = notes.newest(1).subscribe(() => {
      stop()
      listen(notes, id, listener)
      listener()
    })
  }
}

for (const [when, listen] of Object.entries(ways)) {
  test(`stops a listener that keeps writing once, and names the flag, when it ${when}`, slow, (t) => {
    const clock = new Clock()
    const store = storeAt(clock, 'ann')
    const errors: string[] = []
    const notes = records<Note>(store, 'note/')
    const id = notes.insert({ revision: 0 })
    let revision = 1
    let drawn: number | undefined
    let isBusy = false
    store.on('error', (error) => errors.push(String(error)))
    notes.subscribe(() => drawn = notes.get(id)?.revision)
    listen(notes, id, () => {
      if (isBusy || errors.length > 1) return
      isBusy = true
      revision += 1
      notes.update(id, { revision })
      isBusy = false
    })
    notes.update(id, { revision })
    const atStop = revision
    clock.run(1_000)
    t.deepEqual([revision, errors.length], [atStop, 1])
    t.match(errors[0] ?? '', /ERR_OPTION.*flag/)
    if (when !== 'subscribes anew at each call') t.equal(drawn, revision, 'other listeners hear of the last write')
    t.end()
  })
}
