/**
 * Lists the planted bugs of clients and their servers. Each is a plausible but wrong rule.
 */
import { KeptWrites } from '../../../../addons/client/page/kept-writes.js'
import { LentWrites } from '../../../../addons/client/page/lent-writes.js'
import { WriteOutbox } from '../../../../addons/client/page/outbox.js'
import { RemovalGate } from '../../../../addons/client/page/removal-gate.js'
import { Replicator } from '../../../../addons/client/page/replicator.js'
import { ServerClock } from '../../../../addons/client/page/server-clock.js'
import { ServerLink } from '../../../../addons/client/page/server-link.js'
import { Subscriptions } from '../../../../addons/client/page/subscriptions.js'
import { FirstSync } from '../../../../addons/common/first-sync.js'
import { ClientPresence } from '../../../../addons/client/server/presence.js'
import { SendRounds } from '../../../../addons/client/server/send-rounds.js'
import { ClientServer } from '../../../../addons/client/server/server.js'
import { VisitDeduplication } from '../../../../addons/client/server/visit-deduplication.js'
import { Transactions } from '../../../../lib/protocol/persistence/transactions.js'
import { replacerOf, type Patch } from '../../../sim/plant.js'
import { getter, method } from '../../../sim/spot.js'

/** `seed` is that of a history which breaks `rule` with the bug. */
export type Mutation = { name: string; rule: string; seed: number; patches: readonly Patch[] }

const replace = replacerOf({
  'whether a record may contradict a write': method(KeptWrites, (it) => it.mayContradict),
  'how writes are taken back': method(WriteOutbox, (it) => it.takeBack),
  'how writes are answered': method(WriteOutbox, (it) => it.answer),
  "how other users' writes are found": method(WriteOutbox, (it) => it.takeForeign),
  'how writes are adopted': method(WriteOutbox, (it) => it.adopt),
  'what removals wait for': method(RemovalGate, (it) => it.questions),
  'how many writes other tabs have': getter(Replicator, (it) => it.lent),
  'whether a write waits for another tab': method(LentWrites, (it) => it.holds),
  'how a confirmation is stored': method(KeptWrites, (it) => it.confirm),
  'how confirmations are deleted': method(KeptWrites, (it) => it.discard),
  "how the server's time is corrected": method(ServerClock, (it) => it.correct),
  'how a link stops': method(ServerLink, (it) => it.stop),
  'how listeners are told': method(Subscriptions, (it) => it.notify),
  'the phase of the first sync': getter(FirstSync, (it) => it.phase),
  'whether clients are served': getter(FirstSync, (it) => it.isServing),
  'how a presence ends': method(ClientPresence, (it) => it.leaveAll),
  'how a round waits for the journal': method(SendRounds, (it) => it['afterJournal']),
  'how the last round runs': method(SendRounds, (it) => it.close),
  'what makes a batch atomic': method(Transactions, (it) => it.record),
  'whether all values have arrived': getter(Subscriptions, (it) => it.isAnswered),
  "how a server takes a client's writes": method(ClientServer, (it) => it.write),
  'which writes are new': method(VisitDeduplication, (it) => it['newWrites'])
})

const nothing = (): void => {}

export const mutations: readonly Mutation[] = [
  {
    name: 'keep sends a write while a record has its old number',
    rule: 'twice',
    seed: 51,
    patches: [replace('whether a record may contradict a write', (real) => {
      const firstVisits = new WeakMap<object, string>()
      return function(one) {
        if (one.write === null || one.sent === undefined) return real.call(this, one)
        if (!firstVisits.has(one.write)) firstVisits.set(one.write, one.sent.visit)
        return firstVisits.get(one.write) === one.sent.visit && real.call(this, one)
      }
    })]
  },
  {
    name: 'keep sends a write while a record has it without a number',
    rule: 'twice',
    seed: 3,
    patches: [replace('whether a record may contradict a write', () => () => false)]
  },
  {
    name: 'a bye overtakes the last answers, and the page takes back all unanswered writes',
    rule: 'twice',
    seed: 15,
    patches: [
      replace('how the last round runs', () => (done) => done()),
      replace('how writes are taken back', (real) =>
        function(visit) {
          real.call(this, visit, 0)
        })
    ]
  },
  {
    name: 'a page takes back no write after a bye',
    rule: 'stall',
    seed: 4,
    patches: [replace('how writes are taken back', () => nothing)]
  },
  {
    name: 'the writes that are taken back lose their order',
    rule: 'lost',
    seed: 12,
    patches: [replace('how writes are taken back', (real) =>
      function(visit, last) {
        for (const one of this.all) if (one.sent?.visit === visit && one.sent.number > last) one.madeAt = -one.sent.number
        real.call(this, visit, last)
      })]
  },
  {
    name: 'a server applies a resent addition to a set again',
    rule: 'undead',
    seed: 58,
    patches: [replace("how a server takes a client's writes", (real) =>
      function(client, writes) {
        for (const write of writes[0] === client.hello.visit || !this.store.replica.isWritable ? [] : writes[4]) {
          const isAddition = Array.isArray(write) && write[0] === 'set' && write[3]
          if (isAddition && !write[2].includes('forbidden')) client.writes.apply(write)
        }
        real.call(this, client, writes)
      })]
  },
  {
    name: 'a crash can separate a write from its entry in the table of visits',
    rule: 'twice',
    seed: 43,
    patches: [replace('what makes a batch atomic', () => () => null)]
  },
  {
    name: 'a server applies a resent write again',
    rule: 'twice',
    seed: 2,
    patches: [replace('which writes are new', () => (_last, _first, writes) => writes)]
  },
  {
    name: 'a server confirms a write before its journal has it',
    rule: 'lost',
    seed: 87,
    patches: [replace('how a round waits for the journal', () => (run) => run(null))]
  },
  {
    name: "a new server serves clients without its peers' data",
    rule: 'lost on a page',
    seed: 12,
    patches: [replace('the phase of the first sync', () => () => 'done'), replace('whether clients are served', () => () => true)]
  },
  {
    name: 'a refusal loses the writes that the refused one has replaced',
    rule: 'lost',
    seed: 111,
    patches: [replace('how writes are answered', (real) =>
      function(did) {
        for (const one of this.all) delete one.replaced
        return real.call(this, did)
      })]
  },
  {
    name: 'writes go out under any login',
    rule: 'login',
    seed: 9,
    patches: [replace("how other users' writes are found", () => () => [])]
  },
  {
    name: 'a removal does not wait for the additions at the last server',
    rule: 'undead',
    seed: 17,
    patches: [replace('what removals wait for', () => () => [])]
  },
  {
    name: 'a page does not wait for the writes that another tab has taken',
    rule: 'settled',
    seed: 2,
    patches: [replace('how many writes other tabs have', () => () => 0)]
  },
  {
    name: 'keep drops the writes of a user who has logged out',
    rule: 'lost',
    seed: 18,
    patches: [replace('how writes are adopted', (real) =>
      function(writes) {
        real.call(this, writes.filter(({ isAside }) => !isAside))
      })]
  },
  {
    name: 'a write overtakes an earlier one that another tab has taken',
    rule: 'undead',
    seed: 2,
    patches: [replace('whether a write waits for another tab', () => () => false)]
  },
  {
    name: 'a tab does not tell a cached page which server has its additions',
    rule: 'undead on a page',
    seed: 179,
    patches: [replace('how a confirmation is stored', () => nothing)]
  },
  {
    name: 'what tabs store for a cached page is never deleted',
    rule: 'leak',
    seed: 2,
    patches: [replace('how confirmations are deleted', () => nothing)]
  },
  {
    name: "a page keeps the server's time of its hello",
    rule: 'now',
    seed: 1,
    patches: [replace("how the server's time is corrected", () => nothing)]
  },
  {
    name: 'a page is ready with the hello',
    rule: 'ready',
    seed: 12,
    patches: [replace('whether all values have arrived', () => () => true)]
  },
  {
    name: 'listeners are not called',
    rule: 'listener',
    seed: 1,
    patches: [replace('how listeners are told', () => nothing)]
  },
  {
    name: 'a presence outlasts its connection',
    rule: 'presence',
    seed: 53,
    patches: [replace('how a presence ends', () => nothing)]
  },
  {
    name: 'a closed client keeps its connection',
    rule: 'leak',
    seed: 1,
    patches: [replace('how a link stops', () => nothing)]
  }
]
