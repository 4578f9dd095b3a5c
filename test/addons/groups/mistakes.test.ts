/**
 * Plants mistakes that apps have made with groups, and bugs of admission. Checks that a story finds each.
 * test/system/page/groups-tabs.test.ts plants two more, in the names of a browser's databases.
 */
import { mock } from 'node:test'
import test from 'tape'
import { Pub } from '../../../addons/admission/pub.js'
import { RequestResponder } from '../../../addons/admission/request-responder.js'
import { AdmissionRules } from '../../../addons/admission/rules.js'
import { GroupCatalog, groupIn, type Contents } from '../../../addons/groups/catalog.js'
import { moveTo, newGroup } from '../../../addons/groups/group-row.js'
import { Groups } from '../../../addons/groups/groups.js'
import { invitationOf, readLink } from '../../../addons/groups/invitation.js'
import { GroupMoves } from '../../../addons/groups/pub/group-moves.js'
import { PubLink } from '../../../addons/groups/pub/pub-link.js'
import { GroupRemoval } from '../../../addons/groups/group-removal.js'
import { createSecret } from '../../../addons/entries/private.js'
import { SeqSet } from '../../../lib/protocol/log/seq-set.js'
import { Peer } from '../../../lib/protocol/sync/peer.js'
import { RoomIndex } from '../../../addons/rooms/storage/room-index.js'
import { slow } from '../../support/slow.js'
import { stories } from './stories/index.js'
import { confirmations } from './world/confirmations.js'
import { SimTab } from './world/profile.js'
import { play } from './world/world.js'

type Method = (...args: never[]) => unknown

/** Replaces a method. `wrong` gets the object, and the right method bound to it. */
function plant<Self extends object, Right extends Method>(
  prototype: Self,
  choose: (prototype: Self) => Right,
  wrong: (self: Self, right: Right, ...args: Parameters<Right>) => unknown
): void {
  const right = choose(prototype)
  mock.method(prototype as Record<string, Method>, right.name, function(this: Self, ...args: Parameters<Right>) {
    return wrong(this, right.bind(this) as Right, ...args)
  })
}

const deadline = { timeoutMs: 30_000, outcome: 'nothing was changed' }

const mistakes: Record<string, [story: keyof typeof stories, plant: () => void]> = {
  'a logout skips a journal': [
    "sends a closed tab's write before a logout",
    () => plant(GroupRemoval.prototype, (one) => one['collectAll'], async () => [])
  ],
  'a logout believes an earlier answer': [
    'refuses a logout when the pub has just died, and the connection still seems open',
    () => plant(PubLink.prototype, (one) => one['askAgain'], () => {})
  ],
  'a device ignores that its group has another owner': [
    'leaves a reassigned group to its new owner when the former one comes first to a new pub',
    () => plant(PubLink.prototype, (one) => one['record'], (_, right, id, room, { state, isOwner }) => {
      return right(id, room, { state, isOwner })
    })
  ],
  'a replay leaves out the rooms between the first and the last': [
    'lets a late member of a middle room follow the true link at an empty pub',
    () =>
      plant(AdmissionRules.prototype, (one) => one['replay'], (_, right, asker, first, __, last) => right(asker, first, [], last))
  ],
  'a logout forgets the secrets first': [
    "sends a frozen tab's write before a logout",
    () => plant(GroupRemoval.prototype, (one) => one['erase'], async (self, right, options) => {
      await self['tab'].update((draft) => (draft.groups = []))
      await right(options)
    })
  ],
  'a move fetches nothing after the replacement': [
    'keeps a saved write that only the pub has when the group moves',
    () => plant(GroupMoves.prototype, (one) => one['fetch'], async () => true)
  ],
  'the secret is stored after the admission': [
    'keeps the new secret when the answer is lost, and the next tab has no token',
    () => plant(Groups.prototype, (one) => one['move'], async (self, _, id) => {
      const [{ tab }, next] = [self['running'](), await invitationOf(await createSecret())]
      await tab.ask(({ requests }) => requests.replace(id, next.ticket, 'move'), deadline)
      await tab.update((draft) => moveTo(groupIn(draft, id), next))
    })
  ],
  'all members have one token': [
    'shuts a removed member out, whose copy is then read-only',
    () => plant(Pub.prototype, (one) => one['createStream'], (_, right, options) => right({ ...options, owner: 'all' }))
  ],
  "a newcomer's link does not name the group": [
    'keeps one group when a member has missed two moves, and a newcomer sends the link',
    () => plant(Groups.prototype, (one) => one['join'], async (self, right, link) => {
      if (self.list.value.length === 0) return right(link)
      const invitation = await invitationOf((await readLink(link)).secret)
      return self['running']().tab.update(({ groups }) => groups.push(newGroup(invitation)))
    })
  ],
  'a move waits for all groups': [
    'moves and logs out when another group is gone',
    () => plant(Groups.prototype, (one) => one['move'], async (self, right, id) => {
      await self['running']().tab.until(() => self.list.value.every(({ state }) => state === 'saved'), deadline)
      return right(id)
    })
  ],
  'members rename their journals into a copy': [
    'copies values and expiries once, and leaves unsent writes in the old group when it is renewed',
    () => plant(GroupCatalog.prototype, (one) => one['update'], (_, right, change) => right((draft: Contents) => {
      const result = change(draft)
      const [old, fresh] = draft.groups
      if (old !== undefined && fresh?.isOwner === false) draft.groups = [{ ...fresh, former: [old.room] }]
      return result
    }))
  ],
  'the author stays the same after a move': [
    'keeps later adds when the removed member has planted a clear',
    () => plant(RoomIndex.prototype, (one) => one['rename'], (_, right, from, to) => right(from, to))
  ],
  'a pub goes on serving a replaced room': [
    'shuts a removed member out before the move is finished',
    () => plant(RequestResponder.prototype, (one) => one['allows'], (self, _, room) => {
      return self['context'].admissions.rules.ticketOf(room) !== undefined
    })
  ],
  'a replay leaves the first room open': [
    'brings a moved group to a new pub, where the removed member waits beside a late one',
    () => plant(AdmissionRules.prototype, (one) => one['replay'], (self, right, asker, first, ...later) => {
      const change = right(asker, first, ...later)
      return change && { ...change, rooms: [...change.rooms ?? [], ...self.admit(asker, first)?.rooms ?? []] }
    })
  ],
  "a replay takes another owner's room": [
    'copies a group when the removed member has come first to an empty pub',
    () => plant(AdmissionRules.prototype, (one) => one['replay'], (self, right, asker, first, ...later) => {
      return right(self.ledger.room(first.room)?.owner ?? asker, first, ...later)
    })
  ],
  'a pub replaces a room twice': [
    'lets one of two moves win when two devices of the owner move at once',
    () => plant(AdmissionRules.prototype, (one) => one['isRetired'], () => false)
  ],
  "a pub confirms a link without comparing the group's id": [
    'refuses old, forged and unconfirmed links',
    () => plant(AdmissionRules.prototype, (one) => one['stateOf'], (self, right, id, room, isStored) => {
      return right(self.ledger.room(room)?.id ?? id, room, isStored)
    })
  ],
  'a pub releases the old room with the replacement': [
    'keeps a saved write that only the pub has when the group moves',
    () => plant(AdmissionRules.prototype, (one) => one['replace'], (_, right, ...request) => {
      const change = right(...request)
      return change && { ...change, rooms: change.rooms?.map((one) => (one.next === null ? one : { ...one, data: 'released' })) }
    })
  ],
  'a pub lets an uploaded renewal be repeated': [
    "doubles no count when a device's backup repeats a renewal",
    () => plant(AdmissionRules.prototype, (one) => one['replace'], (_, right, asker, room, fresh, how) => {
      return right(asker, room, { ...fresh, isStored: false }, how)
    })
  ],
  'all tabs share one channel': [
    'sends few messages between six windows, and keeps four journals when they close',
    () => plant(SimTab.prototype, (one) => one['channel'], (_, right, name, receive) => {
      const shared = right('', (text) => text.startsWith(`${name} `) && receive(text.slice(name.length + 1)))
      return { ...shared, post: (text: string) => shared.post(`${name} ${text}`) }
    })
  ]
}

for (const [mistake, [story, plantIt]] of Object.entries(mistakes)) {
  test(`fails a story when ${mistake}`, slow, async (t) => {
    t.teardown(() => mock.restoreAll())
    plantIt()
    const outcome = await play(stories[story]).then(() => 'the story passed', String)
    t.match(outcome, /^(AssertionError|GossipError)/, outcome.replace(/\s+/g, ' ').slice(0, 160))
  })
}

/** Each has a seed that finds it, and the invariant that it breaks. */
const falseConfirmations: Record<string, [seed: number, fault: RegExp, plant: () => void]> = {
  'a start that has lost data takes the remaining writes for confirmed': [
    4,
    /has confirmed what the pub lacks/,
    () => plant(Peer.prototype, (one) => one['owed'], (self, right, author) => {
      return self['log'].livesOf(author.host).length > 1 ? new SeqSet() : right(author)
    })
  ],
  "a group hides its session's obstacle": [
    43,
    /names no obstacle/,
    () => plant(PubLink.prototype, (one) => one['errorOf'], () => null)
  ]
}

for (const [mistake, [firstSeed, fault, plantIt]] of Object.entries(falseConfirmations)) {
  test(`fails a history when ${mistake}`, slow, async (t) => {
    t.teardown(() => mock.restoreAll())
    plantIt()
    let outcome = ''
    let seed = firstSeed
    for (; seed <= 100 && !fault.test(outcome); seed += 1) outcome = await play(confirmations, seed).then(() => '', String)
    t.match(outcome, fault, `seed ${seed - 1}`)
  })
}
