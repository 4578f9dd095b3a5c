/**
 * Public API of `pull-gossip/groups` in pages and workers. Bundlers choose it by the export condition
 * `browser`. It has the types of Node's entry (`addons/entries/groups.ts`).
 */
import { check } from '../../../lib/base/option-rules.js'
import { ignore } from '../../../lib/base/pull.js'
import { subtleOf } from '../../private/web-cipher.js'
import { replaceInPage } from '../../journal/tabs/tab-activity.js'
import { Groups } from '../groups.js'
import { checkGroupsOptions, type GroupsOptions } from '../options.js'
import { PageDevice } from './device.js'

/** The last close of each journal's groups in this page. A start before its end would take a second journal. */
const closings = /* @__PURE__ */ new Map<string, Promise<void>>()

/** Opens the groups of a page, and closes those of an earlier call with the same `journal`. */
export async function createGroups(options: GroupsOptions): Promise<Groups> {
  checkGroupsOptions(options)
  const { journal = '' } = options
  check('journal', ['a name without control characters', () => /^\P{Cc}+$/u.test(journal)], options.journal)
  // Servers at the edge render pages with the code for browsers.
  if (!('indexedDB' in globalThis) && !('document' in globalThis)) return new Groups(null, options)
  subtleOf()
  const device = new PageDevice(journal)
  const groups = new Groups(device, { ...options, linkBase: options.linkBase ?? device.address })
  const forget = replaceInPage(`groups\t${journal}`, () => void groups.close())
  groups.on('close', () => {
    forget()
    closings.set(journal, Promise.allSettled([closings.get(journal), groups.close()]).then(ignore))
  })
  await closings.get(journal)
  return groups.start()
}
