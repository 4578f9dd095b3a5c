/**
 * Runs the stories of stories.ts and edit-stories.ts, and plants bugs that they must find.
 */
import { isDeepStrictEqual } from 'node:util'
import test from 'tape'
import { SendRounds } from '../../../addons/client/server/send-rounds.js'
import { VisitDeduplication } from '../../../addons/client/server/visit-deduplication.js'
import { ClientWrites } from '../../../addons/client/server/client-writes.js'
import { WriteOutbox } from '../../../addons/client/page/outbox.js'
import { PendingWriteIndex } from '../../../addons/client/page/pending-writes.js'
import { RemovalGate } from '../../../addons/client/page/removal-gate.js'
import { ServerClock } from '../../../addons/client/page/server-clock.js'
import { Transactions } from '../../../lib/protocol/persistence/transactions.js'
import { editStories } from './edit-stories.js'
import { stories as counterStories, type Story } from './stories.js'

const stories = { ...counterStories, ...editStories }

/** Replaces a method until the returned function is called. */
function replace<Method>(
  owner: { prototype: object },
  name: string,
  real: Method,
  mutate: (real: Method) => NoInfer<Method>
): () => void {
  Reflect.set(owner.prototype, name, mutate(real))
  return () => void Reflect.set(owner.prototype, name, real)
}

const [visits, outbox] = [VisitDeduplication.prototype, WriteOutbox.prototype]
const noRedo = (): () => void => replace(Transactions, 'record', Transactions.prototype.record, () => () => null)

const bugs: [name: string, story: keyof typeof stories, plant: () => () => void][] = [
  [
    'numbers are not checked',
    'counts a write once when a tunnel swallows its answer',
    () => replace(VisitDeduplication, 'newWrites', visits['newWrites'], () => (_last, _first, writes) => writes)
  ],
  [
    'there is no floor',
    'tells that a write is unsure when the server has forgotten its visit',
    () =>
      replace(VisitDeduplication, 'forget', visits['forget'], () =>
        function(this: VisitDeduplication, key) {
          this['set'](key, null)
        })
  ],
  [
    'the visit of an open connection is forgotten',
    'remembers the visit of an open connection when the table is full',
    () => replace(VisitDeduplication, 'isKept', visits['isKept'], () => () => false)
  ],
  [
    'a batch has table and values in two records',
    'counts a write once when the server is killed while its journal is written',
    noRedo
  ],
  [
    'a rewrite has them in two records',
    'counts a write once when the server is killed after a rewrite of its journal that met the write',
    noRedo
  ],
  [
    'clients are told before the journal has it',
    'keeps a write that it has confirmed when the server is killed at that moment',
    () => replace(SendRounds, 'afterJournal', SendRounds.prototype['afterJournal'], () => (run) => run(null))
  ],
  [
    'writes are sent anew to another server',
    'counts a write once when a load balancer leads the page to another server',
    () => replace(WriteOutbox, 'begin', outbox.begin, (real) =>
      function(this: WriteOutbox, hello) {
        this.adopt(this.clear().map(({ write, stamp }) => ({ write, stamp })))
        real.call(this, hello)
      })
  ],
  [
    'a number is stored after it is sent',
    'counts a write once when the page crashes just after it was sent',
    () =>
      replace(WriteOutbox, 'take', outbox.take, (real) =>
        function(this: WriteOutbox) {
          return real.call(this, () => false, false)
        })
  ],
  [
    'a write that another page has sent is added to the value of the server',
    'shows a write once when it takes over the write from a closed tab',
    () => replace(PendingWriteIndex, 'add', PendingWriteIndex.prototype.add, (real) =>
      function(this: PendingWriteIndex, one) {
        real.call(this, one, false)
      })
  ],
  [
    'an offline write is stamped when it is sent',
    'lets the newer draft win when tabs wrote before they had heard a server',
    () => replace(ServerClock, 'stamp', ServerClock.prototype.stamp, (real) =>
      function(this: ServerClock, name, above) {
        return real.call(this, name, above)
      })
  ],
  [
    'the redo record lacks the cells of a write',
    'keeps a deletion and the writes to a set whole when the server is killed while its journal is written',
    () => replace(Transactions, 'commit', Transactions.prototype.commit, (real) =>
      function(this: Transactions, key) {
        real.call(this, key, null)
      })
  ],
  [
    'a deletion of a register is stamped on arrival',
    'keeps a write to a register that follows its deletion, when both were made offline',
    () => replace(ClientWrites, 'apply', ClientWrites.prototype.apply, (real) =>
      function(this: ClientWrites, write) {
        if (Array.isArray(write) && write[0] === 'delete') this['store'].delete({ kind: write[3], name: write[1] })
        else real.call(this, write)
      })
  ],
  [
    'keep forgets what a removal waits for',
    "removes a page's addition when the page reloads while its new server lacks that addition",
    () => replace(RemovalGate, 'share', RemovalGate.prototype.share, () => () => {})
  ],
  [
    'a register is stamped on arrival',
    'lets a later value win when a register write of an offline page arrives after it',
    () => replace(ClientWrites, 'apply', ClientWrites.prototype.apply, () =>
      function(this: ClientWrites, write) {
        if (Array.isArray(write)) this['store'].register(write[1]).write(write[3] ?? null)
      })
  ]
]

for (const [name, story] of Object.entries<Story>(stories)) {
  test(name, async (t) => {
    const [seen, expected] = await story()
    t.deepEqual(seen, expected)
  })
}

for (const [name, story, plant] of bugs) {
  test(`finds the planted bug: ${name}`, async (t) => {
    t.teardown(plant())
    const [seen, expected] = await stories[story]()
    t.notOk(isDeepStrictEqual(seen, expected), JSON.stringify(seen))
  })
}
