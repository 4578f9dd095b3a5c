/**
 * Writes the dumps of pages that use the package's journals in IndexedDB.
 */
import { holds, inPage, writesEnd } from '../../support/chromium.js'
import { bundled, Front } from '../page/front.js'
import type { Writer } from './dumps.js'
import { oldPageAt } from './old-page.js'
import * as scripts from './page-scripts.js'
import { dumpPage, type Stored } from './page-storage.js'

/** Loads a script twice, and runs its `visit` each time. */
function twoVisits(script: string): Writer<Stored> {
  return async (t, { project }) => {
    const front = await Front.open(t, { '/old.js': await bundled(script, project) })
    const page = await oldPageAt(t, front.url)
    for (let count = 0; count < 2; count += 1) {
      await page.goto(`${front.url}/old`)
      await holds(page, 'globalThis.visit')
      await inPage(page, 'visit()')
      await writesEnd(page)
    }
    return dumpPage(page)
  }
}

export const pageWriters = {
  'page-store': twoVisits(scripts.store),
  'page-client': twoVisits(scripts.client),
  'page-kept-node': twoVisits(scripts.keptNode),
  'page-rooms': twoVisits(scripts.rooms),
  'page-groups': twoVisits(scripts.groups)
}
