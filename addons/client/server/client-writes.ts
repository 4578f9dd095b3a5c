/**
 * Checks the writes of a client against its rights, and makes them as writes of this host.
 */
import type { Expiry, WireWrite } from '../messages.js'
import { misuse } from '../../../lib/base/errors.js'
import type { Content, FurtherRight, Permit, Place } from '../../../lib/protocol/sync/access/access.js'
import type { Json } from '../../../lib/base/json.js'
import { RegisterWrite, winnerOf, type RegisterKind } from '../../../lib/protocol/kinds/register.js'
import type { Author } from '../../../lib/protocol/log/author.js'
import type { Name } from '../../../lib/protocol/log/names.js'
import { isServerName } from '../../../lib/protocol/log/server-names.js'
import { endsLasting } from '../../../lib/protocol/sync/change-content.js'
import { isText } from '../../../lib/base/utf8.js'
import type { BasicStore } from '../../../lib/host/store/basic-store.js'
import { deleteName } from '../../../lib/host/store/deletion.js'
import { Handle } from '../../../lib/host/store/handles/handle.js'
import type { Store } from '../../../lib/host/store/store.js'

export type NameOf = Pick<Name, 'kind' | 'text'>

const additionSeqs = /* @__PURE__ */ new WeakMap<Author, number>()

/** A seq that includes all additions of clients. A later write to a register may be dropped, and new servers then never reach its seq. */
export function additionsUpto(own: Author): number {
  return additionSeqs.get(own) ?? own.held.have
}

/** For a value that has got a stamp of this host, the stamp that its client gave it. */
const givenStamps = /* @__PURE__ */ new WeakMap<RegisterWrite, number>()

export class ClientWrites {
  /** By name, the stamps that this host has used because the client's were too low. The client must exceed them. */
  readonly #raised = new Map<string, number>()

  /**
   * `permit` has the rights of the client. With `isPassed`, it has those of the server that passes
   * the writes on, and has checked the client's.
   */
  constructor(private readonly store: Store, readonly permit: Permit | null, private readonly isPassed = false) {}

  /** Returns the code with which a write is refused, or null. */
  refusalOf(write: WireWrite): string | null {
    if (!Array.isArray(write)) return write === 0 ? null : write
    const { store: { replica, replica: { limits, signing } }, permit } = this
    // A signed host signs these writes as its own.
    if (signing !== null && permit?.rights.write === undefined) return 'ERR_RIGHT'
    const asked = askedIn(write)
    const { name, amount = 0, value, element = '' } = asked
    if (name === '' || !isText(name, limits.nameBytesMax)) return 'ERR_OPTION'
    if (Math.abs(amount) > limits.clientAmountMax) return 'ERR_RANGE'
    if (textOf(this.store, value) === undefined || !isText(element, limits.partBytesMax - 1)) return 'ERR_OPTION'
    const hasRights = this.isPassed || this.#rightsFor(asked).every((right) => grants(permit, right, asked))
    const isExtending = asked.expire !== undefined
    return hasRights && permit?.allowsWrite(replica, { author: permit.host, ...asked }, isExtending) !== false
      ? null
      : 'ERR_RIGHT'
  }

  /**
   * Whether the rights leave a write open: they lack `write`, and `read` hides its name. A client
   * that sends such a write is disconnected.
   */
  isUndecided(write: WireWrite): boolean {
    const { store: { replica: { signing } }, permit } = this
    if (!Array.isArray(write) || permit?.partial !== true || permit.rights.write !== undefined || signing !== null) return false
    const { kind, name } = askedIn(write)
    return !isServerName(name) && !permit.allows('read', kind, name)
  }

  /** @throws GossipError if the store refuses the write. Nothing is changed then. */
  apply(write: WireWrite): void {
    if (!Array.isArray(write)) return
    const { store } = this
    const [type, name] = write
    if (type === 'counter') store.counter(name).increment(write[2], optionsOf(write[3]))
    else if (type === 'register') this.#register(name).write(write[2], write[3], write[4])
    else if (type === 'set') store.set(name)[write[3] ? 'add' : 'delete'](write[2], optionsOf(write[4]))
    else if (write[3] === 'register') this.#register(name).delete(write[2])
    else deleteName(store, write[3], name)
    if (type === 'counter' || type === 'set') additionSeqs.set(store.replica.own, store.replica.own.held.have)
  }

  /** Returns the stamps that were raised since the last call. */
  takeRaised(): [name: string, stamp: number][] {
    const raised = [...this.#raised]
    this.#raised.clear()
    return raised
  }

  #register(name: string): StampedRegister {
    return new StampedRegister(name, this.store, this.#raised)
  }

  /** Returns the rights that a client needs besides `write`. */
  #rightsFor({ kind, name, action, expire }: Place & Content): FurtherRight[] {
    if (action === 'delete') return ['delete']
    const rights: FurtherRight[] = kind === 'set' ? ['sets'] : []
    if (expire === undefined) return rights
    const isEnding = expire !== 'never' && endsLasting(this.store.replica, kind, name)
    return isEnding ? [...rights, 'expire', 'delete'] : [...rights, 'expire']
  }
}

/** Returns the name that a write changes; null if it changes none. */
export function nameOf(write: WireWrite): NameOf | null {
  return Array.isArray(write) ? { kind: write[0] === 'delete' ? write[3] : write[0], text: write[1] } : null
}

/**
 * Returns the name of a write that only the server of its visit may make. Null for a write to a
 * register, whose stamp makes a repeat harmless.
 */
export function onceOnlyNameOf(write: WireWrite): NameOf | null {
  const name = nameOf(write)
  return name?.kind === 'register' ? null : name
}

/** Returns a write as `authorize` sees it. */
function askedIn(write: Extract<WireWrite, unknown[]>): Place & Content {
  const [kind, name] = write
  if (kind === 'counter') return { kind, name, amount: write[2], ...optionsOf(write[3]) }
  if (kind === 'register') return { kind, name, value: write[3], ...optionsOf(write[4]) }
  if (kind === 'set') return { kind, name, action: write[3] ? 'add' : 'remove', element: write[2], ...optionsOf(write[4]) }
  return { kind: write[3], name, action: 'delete' }
}

function optionsOf(expire: Expiry | undefined): { expire: Expiry } | undefined {
  return expire === undefined ? undefined : { expire }
}

/** Writes a register with the stamp of the client, so that a late or repeated write loses. */
class StampedRegister extends Handle<RegisterKind, undefined> {
  readonly value = undefined
  readonly initial = undefined

  constructor(name: string, store: Store, private readonly raised: Map<string, number>) {
    super(name, registersOf(store), store)
  }

  write(stamp: number, value: Json | undefined, expire?: Expiry): void {
    const text = textOf(this.store, value)
    if (text === undefined) throw misuse(`${this.title} cannot hold this value`)
    const until = this.beginWrite(optionsOf(expire))
    const allowed = this.allowed(stamp)
    if (allowed === stamp && stamp <= stampOf(this.known())) return
    const body = new RegisterWrite(allowed, text)
    this.noteRaise(body, stamp)
    this.put('', body, until)
  }

  /** Deletes the register, unless it has a later write. An earlier write that arrives later loses. */
  delete(stamp: number): void {
    this.store.checkOpen()
    const allowed = this.allowed(stamp)
    // A crash may have kept only the clear of this deletion, so its own stamp passes.
    if (allowed === stamp && stamp < stampOf(this.known())) return
    if (this.known() === undefined) this.write(allowed, undefined)
    deleteName(this.store, this.kind.kind, this.name, allowed)
    // A name that was deleted before has kept its older stamp.
    if (this.found() !== undefined) this.write(allowed, undefined)
    const body = this.winner
    if (allowed > stamp && body?.text === null) this.noteRaise(body, stamp)
  }

  private get winner(): RegisterWrite | undefined {
    const name = this.known()
    return (name && winnerOf(name)?.body) as RegisterWrite | undefined
  }

  private noteRaise(body: RegisterWrite, given: number): void {
    if (body.stamp <= given) return
    givenStamps.set(body, given)
    this.raised.set(this.name, body.stamp)
  }

  /**
   * Replaces a stamp that is ahead of this host's clock, because peers may refuse it. Also replaces
   * one that would lose only because a wrong clock has dated the register's value, or because
   * this host has raised the stamp of an earlier write for that reason.
   */
  private allowed(stamp: number): number {
    const { kind, store: { replica } } = this
    const [now, name] = [replica.clock(), this.known()]
    const isLater = stamp > (givenStamps.get(this.winner as RegisterWrite) ?? Infinity) && stamp <= stampOf(name)
    return isLater || kind.stamps.aheadMs(Math.max(stamp, stampOf(name)), now) > 0 ? kind.issue(name, replica.own, now) : stamp
  }
}

export function registersOf(store: BasicStore): RegisterKind {
  return store.replica.kind('register') as RegisterKind
}

/** Returns the stamp of a register's current value; 0 if it was never written. */
export function stampOf(register: Name | undefined): number {
  return (register?.cells() ?? []).reduce((max, { body }) => Math.max(max, (body as RegisterWrite).stamp), 0)
}

/** Returns a register's text for a value: null to clear it, undefined if it exceeds the limits. */
function textOf(store: BasicStore, value: Json | undefined): string | null | undefined {
  return value === undefined ? null : registersOf(store).textOf(value)
}

/** Whether a client has a further right for a write. Without `authorize` it has none. */
function grants(permit: Permit | null, right: FurtherRight, write: Place & Content): boolean {
  if (permit === null) return false
  const given = permit.rights[right] ?? false
  return typeof given === 'function' ? given({ ...write, author: permit.host }) : given
}
