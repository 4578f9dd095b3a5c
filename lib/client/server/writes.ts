/**
 * Checks the writes of a client against its rights, and makes them as writes of this host.
 */
import type { WireWrite } from '../../protocol/wire/client-messages.js'
import { misuse } from '../../base/errors.js'
import type { Permit } from '../../protocol/sync/access.js'
import type { Json } from '../../base/json.js'
import { Written, type RegisterKind } from '../../protocol/kinds/register.js'
import type { Name } from '../../protocol/log/names.js'
import { isText } from '../../base/utf8.js'
import type { BasicStore } from '../../host/store/basic-store.js'
import { Handle } from '../../host/store/handles/handle.js'
import type { Store } from '../../host/store/store.js'

export class Writes {
  /** `permit` has the rights of the client, or of the server that passes its writes on. */
  constructor(private readonly store: Store, readonly permit: Permit | null) {}

  /** Returns the code with which a write is refused, or null. */
  refusalOf(write: WireWrite): string | null {
    if (!Array.isArray(write)) return write === 0 ? null : write
    const { store: { replica }, permit } = this
    const [kind, name] = write
    if (name === '' || !isText(name, replica.limits.nameBytesMax)) return 'ERR_OPTION'
    if (write[0] === 'counter' && Math.abs(write[2]) > replica.limits.clientAmountMax) return 'ERR_RANGE'
    if (write[0] === 'register' && textOf(this.store, write[3]) === undefined) return 'ERR_OPTION'
    const content = write[0] === 'counter' ? { amount: write[2] } : { value: write[3] }
    return permit?.allows('write', kind, name, content) === false ? 'ERR_RIGHT' : null
  }

  /** @throws GossipError if the store refuses the write. Nothing is changed then. */
  apply(write: WireWrite): void {
    if (!Array.isArray(write)) return
    const { store } = this
    if (write[0] === 'counter') store.counter(write[1]).increment(write[2])
    else new StampedRegister(write[1], registersOf(store), store).write(write[2], write[3])
  }
}

/** Writes a register with the stamp of the client, so that a late or repeated write loses. */
class StampedRegister extends Handle<RegisterKind, undefined> {
  readonly value = undefined
  readonly initial = undefined

  write(stamp: number, value: Json | undefined): void {
    const { kind, store: { replica } } = this
    const text = textOf(this.store, value)
    if (text === undefined) throw misuse(`${this.title} cannot hold this value`)
    const until = this.beginWrite(undefined)
    const [name, now] = [this.known(), replica.clock()]
    // Peers would refuse a stamp that is too far ahead.
    if (kind.aheadMs(new Written(stamp, text), now) > 0)
      this.put('', new Written(kind.issue(name, replica.own, now), text), until)
    else if (stamp > stampOf(name)) this.put('', new Written(stamp, text), until)
  }
}

export function registersOf(store: BasicStore): RegisterKind {
  return store.replica.kind('register') as RegisterKind
}

/** Returns the stamp of a register's current value; 0 if it was never written. */
export function stampOf(register: Name | undefined): number {
  return (register?.cells() ?? []).reduce((max, { body }) => Math.max(max, (body as Written).stamp), 0)
}

/** Returns a register's text for a value: null to clear it, undefined if it exceeds the limits. */
function textOf(store: BasicStore, value: Json | undefined): string | null | undefined {
  return value === undefined ? null : registersOf(store).textOf(value)
}
