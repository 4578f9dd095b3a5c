/**
 * Holds a user's journal and the link to the server for all tabs. Reports to the tabs whether the server is reachable.
 */
import { createNode, joinTab, openJournal } from 'pull-gossip/browser'
import { register, set } from 'pull-gossip/kinds'

const state = new BroadcastChannel(`state of ${self.name}`)

/** How far the clock of this machine is ahead of that of the server. Either may be set meanwhile. */
let aheadMs = 0
async function compareClocks() {
  // A cache may answer GET with an old date, but not OPTIONS.
  const { headers } = await fetch('/', { method: 'OPTIONS', signal: AbortSignal.timeout(3_000) })
  aheadMs = Date.now() - Date.parse(headers.get('date'))
}
setInterval(() => compareClocks().catch(() => {}), 60_000)

function start(journal) {
  const node = createNode({ journal, kinds: [register, set], connect: '/gossip', now: () => Date.now() - aheadMs })
  const { store } = node
  const tell = () =>
    state.postMessage(
      store.coherent ? 'in sync' : store.doubts().some(({ why }) => why === 'refused') ? 'something was refused' : 'offline'
    )
  store.on('coherent', tell).on('incoherent', tell)
  state.onmessage = tell
  tell()
  // The disk is full: the tabs hold all, and bring it to a node without a journal.
  store.once('unwritable', () => {
    store.off('coherent', tell).off('incoherent', tell)
    current = start()
    node.close()
  })
  return store
}

let current = Promise.all([openJournal(`lists of ${self.name}`).catch(() => undefined), compareClocks().catch(() => {})]).then((
  [journal]
) => start(journal))
self.onconnect = async ({ ports: [port] }) => joinTab(await current, port)
