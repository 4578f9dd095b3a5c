/**
 * Opens a *group*: an unsigned store whose members share a secret, and send only boxes.
 */
import { misuse, shown } from '../../lib/base/errors.js'
import { Shown } from '../../lib/base/inspectable.js'
import type { Limits } from '../../lib/base/limits.js'
import type { Core } from '../../lib/host/core/core.js'
import type { GroupPart, Encryption } from '../../lib/host/core/group-part.js'
import type { LoadOptions } from '../../lib/host/core/loader.js'
import { chosenStamps, type CoreOptions } from '../../lib/host/core/options.js'
import type { Cautions } from '../../lib/protocol/replica/replica-options.js'
import { Anchors, checkMember, memberRules, ownWritesLast } from './anchors/index.js'
import { BoxedSession } from './boxed-session.js'
import { Boxes } from './boxes.js'
import type { Cipher, CipherKeys } from './cipher.js'
import { ClockWatch } from './clock-watch.js'
import { nodeCipher } from './node-cipher.js'
import { PubGauge } from './pub-gauge.js'
import { roomOf, Secret } from './secret.js'
import { memberLimits } from './frame-sizes.js'
import { webCipher } from './web-cipher.js'

/** The options that a group excludes, each with the reason. */
const excluded = {
  signed: 'a store is either signed or private',
  key: 'its ticket is the key',
  generation: 'a group moves to a new secret, and is not renewed'
} as const

/** The calls that a group refuses, each with its message. */
const lacking = {
  rekey: "a group's key is its ticket, so it has no rekey: move the group to a new secret",
  prove: 'a group has no audits, so it has neither prove nor read({ peers })'
} as const

/**
 * Resolves with the group of a secret, for the option `group`. The text may be a whole link.
 *
 * Rejects with `ERR_OPTION` unless the text has one secret, and in a page without WebCrypto.
 *
 * @example
 * ```ts
 * import { createStore, link } from 'pull-gossip'
 * import { createSecret, openGroup } from 'pull-gossip/private'
 *
 * const group = await openGroup(await createSecret())
 * const [ann, bob] = [createStore({ host: 'k3f9', group }), createStore({ host: 'x71c', group })]
 * link(ann, bob)
 * ann.set('list').add('milk')
 * await ann.settled()
 * console.log(bob.set('list').values()) // prints: [ 'milk' ]
 * await Promise.all([ann.close(), bob.close()])
 * ```
 */
export function openGroup(secret: string | { readonly href: string }): Promise<Group> {
  return openGroupWith(secret, async (keys) => nodeCipher(keys) ?? webCipher(keys))
}

/** @internal */
export async function openGroupWith(text: unknown, cipherOf: (keys: CipherKeys) => Promise<Cipher>): Promise<Group> {
  const secret = await Secret.read(text)
  const ticket = await secret.ticket()
  return new Group(await roomOf(ticket), ticket, new Boxes(await cipherOf(await secret.cipherKeys())))
}

/** The keys of a group. Any number of stores may use it. A log shows only its room. */
export class Group extends Shown implements GroupPart {
  /** A hidden function, so that no copy or log of the group has them. `#name` would fail through a proxy. */
  declare private readonly keys: () => { ticket: string; boxes: Boxes; rules: Cautions }

  /** @internal */
  constructor(
    /** The name of the group's room. It tells nothing about the secret. */
    readonly room: string,
    ticket: string,
    boxes: Boxes,
    rules = memberRules
  ) {
    super()
    Object.defineProperty(this, 'keys', { value: () => ({ ticket, boxes, rules }) })
  }

  /** What a pub needs to hold the room. Its holder cannot read the group. */
  get ticket(): string {
    return this.keys().ticket
  }

  /** @internal */
  get journalMark(): string {
    return 'group'
  }

  toJSON(): { room: string } {
    return { room: this.room }
  }

  /** @internal Returns the same group, for a device that writes as several hosts. */
  withOwnHosts(isOwnHost: (host: string) => boolean): Group {
    const { ticket, boxes, rules } = this.keys()
    return new Group(this.room, ticket, boxes, { ...rules, catchUpOrder: ownWritesLast(isOwnHost) })
  }

  /** @internal */
  adapt(options: LoadOptions): CoreOptions {
    const { audit, roomDigest } = options
    for (const [name, why] of Object.entries(excluded)) {
      if (options[name as keyof typeof excluded] !== undefined)
        throw misuse(`a store with the option group cannot have the option ${name}: ${why}`)
    }
    if (audit === true)
      throw misuse('a store with the option group cannot have the option audit: its checksums would reveal content')
    if (roomDigest === 'cells')
      throw misuse("a store with the option group cannot have roomDigest: 'cells', whose checksum would reveal content")
    checkMember(options)
    this.checkRoom(options)
    const { ticket, rules } = this.keys()
    return { ...options, ...rules, net: this.room, key: ticket, audit: false, stamps: chosenStamps(options) ?? 'any' }
  }

  /** @internal */
  limitsOf(limits: Limits): Limits {
    return memberLimits(limits)
  }

  /** @internal */
  attach(core: Core): Encryption {
    const anchors = new Anchors(core)
    const clocks = new ClockWatch(core)
    return {
      wrap: (session) => {
        const gauge = new PubGauge(core, clocks.begin())
        anchors.watch(session, gauge)
        return new BoxedSession(session, this.keys().boxes, gauge, (message) => anchors.hear(message))
      },
      check: (call) => {
        throw misuse(lacking[call])
      },
      isBusy: () => anchors.isBusy,
      isSettled: () => anchors.ready().then(() => anchors.isSettled)
    }
  }

  /** Rooms set `net` to the room's name, unless the user has set it. */
  private checkRoom({ net, room }: LoadOptions): void {
    if (room !== undefined && room !== this.room) {
      throw misuse(`the group belongs to the room "${this.room}", not to ${shown(room)}: open group.room`)
    }
    if (net !== room) throw misuse('a store with the option group cannot have the option net: its room is the net')
  }
}
