/**
 * Names the spots of private groups where tests plant mistakes, as test/sim/spots.ts does for stores.
 */
import { Anchors } from '../../../../addons/private/anchors/anchors.js'
import { AnchorComparison } from '../../../../addons/private/anchors/comparison.js'
import { RepairExchange } from '../../../../addons/private/anchors/repair-exchange.js'
import { LastWritesMark } from '../../../../addons/private/anchors/last-writes-mark.js'
import { UntrustedPubRules } from '../../../../addons/private/anchors/untrusted-pub-rules.js'
import { OfflineWrites } from '../../../../addons/private/anchors/offline-writes.js'
import { PartialValues } from '../../../../addons/private/anchors/partial-values.js'
import { RepairPlan } from '../../../../addons/private/anchors/repair-plan.js'
import { AnchorDelay } from '../../../../addons/private/anchors/anchor-delay.js'
import { AuthorNumbers } from '../../../../addons/private/author-numbers.js'
import { Boxes } from '../../../../addons/private/boxes.js'
import { ClockCheck } from '../../../../addons/private/clock-check.js'
import { EventRing } from '../../../../addons/private/event-ring.js'
import { Group } from '../../../../addons/private/group.js'
import { Decryptor } from '../../../../addons/private/decryptor.js'
import { Encryptor } from '../../../../addons/private/encryptor.js'
import { Secret } from '../../../../addons/private/secret.js'
import { SupersededBoxes } from '../../../../addons/private/superseded-boxes.js'
import { GaugeSender } from '../../../../lib/protocol/sync/vectors/gauge.js'
import { replacerOf } from '../../../sim/plant.js'
import { getter, method } from '../../../sim/spot.js'

/** Its constructor is private. */
const secretClass = Secret as unknown as Parameters<typeof method<Secret, [], void>>[0]

export const replace = replacerOf({
  'whether a secret is spelled right': method(secretClass, (it) => it['isCheckedBy']),
  'the key for a use': method(secretClass, (it) => it['key']),
  'the hash of a name': method(Boxes, (it) => it.nameOf),
  'the hash of a part': method(Boxes, (it) => it.partOf),
  'the associated data': method(Boxes, (it) => it['boundOf']),
  'the input of a nonce': method(Boxes, (it) => it['nonceSeedOf']),
  'the fields that are sent': method(Encryptor, (it) => it['fieldsOf']),
  'the timeline that is sent': method(Encryptor, (it) => it['timelineOf']),
  'the message that a session gets': method(Decryptor, (it) => it['rebuilt']),
  'the changes in a message of boxes': method(Decryptor, (it) => it['unboxed']),
  'the messages for opened boxes': method(Decryptor, (it) => it['byKind']),
  'the message for one kind': method(Decryptor, (it) => it['messageOf']),
  'the known expiries': method(Decryptor, (it) => it['withKnown']),
  'whether a number is taken': method(AuthorNumbers, (it) => it['isTaken']),
  "the options of a member's core": method(Group, (it) => it.adapt),
  'the encryption of a core': method(Group, (it) => it.attach),
  'how far a clear believes the vector': method(UntrustedPubRules, (it) => it.completeUpto),
  'the expiry of markers': method(UntrustedPubRules, (it) => it.markerExpiryOf),
  'the last write that a user waits for': getter(UntrustedPubRules, (it) => it.lastWrite),
  'the writing of an anchor': method(Anchors, (it) => it['write']),
  'the anchor at close': method(Anchors, (it) => it['close']),
  'whether a member is settled': getter(Anchors, (it) => it.isSettled),
  'the difference to an anchor': method(AnchorComparison, (it) => it.differenceTo),
  'the gaps in a mark': method(LastWritesMark, (it) => it['edgesOf']),
  'the base of an anchor': method(OfflineWrites, (it) => it['baseOf']),
  'the names that a peer has changed': method(OfflineWrites, (it) => it.hear),
  'the exchange after a visit': method(RepairPlan, (it) => it.afterVisit),
  'the memory of a difference': method(RepairPlan, (it) => it.note),
  'whether an absent member is served': method(RepairPlan, (it) => it.isServed),
  'the names of a small exchange': method(RepairExchange, (it) => it['namesIn']),
  'the partial values to ask for': method(PartialValues, (it) => it.addressesFor),
  'the anchor of a lone write': method(Anchors, (it) => it['accompany']),
  'the wait before an answer': method(AnchorDelay, (it) => it.answerMs),
  'the wait of transient writes': getter(AnchorDelay, (it) => it.deferralMs),
  'whether a change can wait': method(Anchors, (it) => it['canDefer']),
  'whether kinds are equal': method(AnchorComparison, (it) => it['knowsSameKinds']),
  'the cell of an event': method(EventRing, (it) => it.addressOf),
  'whether a cell of a ring is free': method(EventRing, (it) => it['take']),
  'whether a reader agrees': method(ClockCheck, (it) => it['doesReaderAgree']),
  'whether a write is early': method(ClockCheck, (it) => it['isEarly']),
  'the vector without a write': method(ClockCheck, (it) => it['hide']),
  "the pub's figures": method(GaugeSender, (it) => it.tell),
  'whether an answer is owed': getter(AnchorComparison, (it) => it.owesAnswer),
  'whether an anchor is lacking': getter(AnchorComparison, (it) => it.lacksAnchor),
  'the differences of a session': method(RepairExchange, (it) => it.take),
  'whether an exchange is under way': getter(RepairExchange, (it) => it.isUnderWay),
  'the exchange of all changes': method(RepairExchange, (it) => it.begin),
  'whether a superseded change may return': method(SupersededBoxes, (it) => it['mayReturn']),
  'whether a winner holds up the forgetting': method(SupersededBoxes, (it) => it['isAwaited']),
  'whether a winner is in the future': method(SupersededBoxes, (it) => it['isEarly']),
  'the kinds that members lack': method(SupersededBoxes, (it) => it['unknownKinds']),
  'the count of cells for the pub': method(SupersededBoxes, (it) => it['count'])
})
