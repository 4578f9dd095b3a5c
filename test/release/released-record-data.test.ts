/**
 * Shares rows and presence between the released version and today's.
 */
import test from 'tape'
import { eventually } from '../support/deadline.js'
import { forEachRelease } from '../support/released.js'
import { scratchFolder } from '../support/scratch.js'
import { entries, fill, start, today, type Package } from './stored/records.js'
import { load } from './stored/sample.js'

forEachRelease('records and presence', (project, version) => {
  for (const sort of ['plain', 'signed']) {
    test(`shares rows and presence with a ${sort} store of ${version}`, async (t) => {
      const old = await load<Package>(project, ...entries)
      const keys = sort === 'signed' ? await old.createKeys() : null
      const phone = await start(today, { name: 'phone', folder: scratchFolder(), keys })
      const laptop = await start(old, { name: 'laptop', folder: scratchFolder(), keys })
      for (const { store } of [phone, laptop]) t.teardown(() => store.close())
      fill(phone.list)
      today.link(phone.store, laptop.store)
      for (const [writer, reader] of [[phone, laptop], [laptop, phone]] as const) {
        const [first, second] = writer.list.value
        writer.list.update(first?.id ?? '', { title: `edited by ${writer.store.host}` })
        writer.list.move(second?.id ?? '', { before: null })
        writer.list.insert({ title: 'new' })
        await writer.store.settled()
        t.deepEqual(reader.list.value, writer.list.value, 'the other version shows the same rows')
        writer.online.here({ name: writer.store.host })
      }
      await eventually(() => laptop.online.value.length === 2 && phone.online.value.length === 2)
      t.deepEqual(phone.online.value, laptop.online.value, 'both versions list both devices')
    })
  }
})
