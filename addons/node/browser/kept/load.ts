/**
 * Loads a kept node from its journal, in slices.
 */
import { misuse } from '../../../../lib/base/errors.js'
import type { Work } from '../../../../lib/base/slices.js'
import { realTime } from '../../../../lib/base/time.js'
import { inSlices } from '../../../../lib/base/turns.js'
import { Core } from '../../../../lib/host/core/core.js'
import type { Loader } from '../../../../lib/host/core/loader.js'
import { withoutUnsetKey } from '../../../../lib/host/core/options.js'
import { journals } from '../../../../lib/host/core/parts.js'
import { SlicedLoader } from '../../../journal/sliced-loader.js'
import { BasicStore } from '../../../../lib/host/store/basic-store.js'
import type { PackedJournal } from '../../../journal/tabs/packed-journal.js'
import type { TabLock } from '../../../journal/tabs/tab-lock.js'
import type { Replica } from '../../../../lib/protocol/replica/replica.js'
import { userFeature } from '../../../../lib/protocol/sync/access/access.js'
import { pageAddress } from '../../../transports/browser-websocket.js'
import { checkNodeOptions, nodeOf, splitParts, type BrowserNodeOptions } from '../page-node.js'
import type { SmallNode } from '../small-node.js'
import { Receipt, receiptKey } from './receipt.js'

/** The options of `createNode`, without `journal`. */
export type KeptNodeOptions = Omit<BrowserNodeOptions, 'journal'>

export type Loaded = { node: SmallNode; receipt: Receipt }

/**
 * Call it before the journal is opened: its conversion cannot be undone.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function checkKeptOptions(options: BrowserNodeOptions): void {
  checkNodeOptions(options, 'keepNode')
  if (options.journal !== undefined) throw misuse('keepNode opens the journal itself: leave out the option journal')
  for (const address of [options.connect ?? []].flat()) pageAddress(address)
}

/**
 * Rejects like `createNode`, and with `ERR_LOCKED` once the lock is lost. The caller then closes
 * the journal. A journal that was written with other keys stays unchanged and causes `ERR_JOURNAL`,
 * unless the site's data was cleared (see `discardIfCleared`).
 */
export function loadNode(journal: PackedJournal, lock: TabLock, { connect, ...given }: KeptNodeOptions): Promise<Loaded> {
  const [options, parts] = splitParts({ ...withoutUnsetKey(given), journal })
  const time = options.time ?? realTime
  const receipt = new Receipt(journal)
  const sliced = new SlicedLoader(time)
  const loader: Loader = {
    time: sliced.time,
    read: (_, each) => sliced.read(journal, (key, value) => (key === receiptKey ? receipt.load(value) : each(key, value))),
    run: (load) => sliced.run(whileHeld(lock, load))
  }
  const core = new Core({ ...options, loader }, { journals, ...parts })
  const finish = (): Loaded => {
    // The journal of a signed store belongs to its keys, and its writes name their author.
    if (options.signed === undefined) checkUsers(core.replica, journal)
    return { node: nodeOf(new BasicStore(options, () => core), connect), receipt }
  }
  return inSlices(time, sliced.load(finish))
}

/** Ends each session at its hello if the server has admitted the page as another user than the journal's. */
function checkUsers({ accessControl }: Replica, journal: PackedJournal): void {
  const { authorize } = accessControl
  accessControl.setAuthorize((stream, peer) => {
    const permit = authorize(stream, peer)
    for (const one of peer.greeting?.features ?? [])
      if (one.startsWith(userFeature)) journal.bindUser(one.slice(userFeature.length))
    return permit
  })
}

function* whileHeld(lock: TabLock, work: Work): Work {
  for (const steps of work) {
    yield steps
    if (lock.lost !== null) throw lock.lost
  }
}
