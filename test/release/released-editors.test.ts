/**
 * Runs rows with editors through a pub of the released version, which knows no editors.
 */
import test from 'tape'
import { z } from 'zod'
import type * as lists from '../../addons/entries/records.js'
import { signedRecords, withEditors } from '../../addons/entries/records.js'
import { ann, bob, carl, hostOf, meet, net } from '../addons/signed/hosts.js'
import { Clock } from '../support/clock.js'
import { forEachRelease } from '../support/released.js'
import { load } from './stored/sample.js'
import type { Package } from './stored/signed.js'

const Fields = z.object({ assignee: z.string(), open: z.boolean() })
const Issue = withEditors(Fields, { open: 'assignee' })

forEachRelease('rows with editors', (project, version) => {
  test(`lets a pub of ${version} relay an edit, while its own list shows the author's value`, async (t) => {
    const [old, clock] = [await load<Package & typeof lists>(project, '.', './signed', './records'), new Clock()]
    const signed = await old.signed({ keys: carl.keys, follow: [ann.id, bob.id] })
    const pub = old.createStore({ signed, net, time: clock, now: clock.date })
    const [anns, bobs] = [hostOf(clock, ann), hostOf(clock, bob)]
    const id = signedRecords(anns, 'issue/', Issue).insert({ assignee: bob.id, open: true })
    for (const store of [anns, bobs]) meet(clock, store, pub)
    signedRecords(bobs, 'issue/', Issue).update(id, { open: false })
    for (const store of [bobs, anns]) meet(clock, store, pub)
    const row = { id, $by: ann.id, assignee: bob.id }
    t.deepEqual(signedRecords(anns, 'issue/', Issue).value, [{ ...row, open: false, $editedBy: { open: bob.id } }])
    t.deepEqual(old.records(pub, 'issue/', Fields).value, [{ ...row, open: true }])
  })
})
