/**
 * Copies the live values of a store, with their expiries, for a renewal or a copy of a group.
 */
import { GossipError, isGossipError, misuse, reasonIn, shown } from '../../../lib/base/errors.js'
import type { Json } from '../../../lib/base/json.js'
import type { Until, WriteOptions } from '../../../lib/host/store/handles/handle.js'
import type { Entry } from '../../../lib/host/store/names.js'
import type { Numbers } from '../../../lib/protocol/kinds/numbers.js'
import { transientSuffix } from '../../../lib/protocol/log/transient.js'
import type { GroupStore } from '../device.js'

/** @throws GossipError `ERR_OPTION` if the store has a value that a copy would lose. */
export function checkCopyable(store: GroupStore): void {
  for (const named of store.names()) if (!['register', 'set'].includes(named.kind)) numbersOf(store, named)
}

/**
 * Resolves with the errors of the names that could not be copied. A renewal has retired the old
 * room by now, so one such name must not stop the others.
 */
export async function copyValues(from: GroupStore, to: GroupStore): Promise<Error[]> {
  // A value without an expiry must not get the default. Nobody else uses this store.
  to.expireDefault = null
  const errors: Error[] = []
  for await (const entry of from.entries()) {
    try {
      copy(from, to, entry)
    } catch (error) {
      if (!isGossipError(error) || !['ERR_EXPIRED', 'ERR_OPTION', 'ERR_RANGE', 'ERR_FULL'].includes(error.code)) throw error
      if (error.code !== 'ERR_EXPIRED') errors.push(error)
    }
  }
  return errors
}

export function leftBehindError(work: 'renewal' | 'copy', errors: Error[]): GossipError {
  const [cause] = errors
  const problem = `the ${work} has left ${errors.length} names behind, which stay readable in the old group.`
  return new GossipError('ERR_OPTION', `${problem} The first reason: ${cause && reasonIn(cause)}`, { cause })
}

function copy(from: GroupStore, to: GroupStore, { kind, name, value }: Entry): void {
  if (kind === 'register') {
    const options = expiryOf(from.register(name))
    // Such a heartbeat would show a member as present that has not joined the new group.
    const isTransient = name.endsWith(transientSuffix) && typeof options.expire === 'number'
    if (value !== undefined && !isTransient) to.register(name, options).write(value as Json)
  } else if (kind === 'set') {
    const set = to.set(name, expiryOf(from.set(name)))
    for (const element of from.set(name).values()) set.add(element)
  } else {
    const numbers = numbersOf(from, { kind, name })
    to.counter(name, numbers, expiryOf(from.counter(name, numbers))).increment(value)
  }
}

function expiryOf({ expire }: { expire: Until | null }): WriteOptions {
  return { expire: expire ?? undefined }
}

function numbersOf(store: GroupStore, { kind, name }: Omit<Entry, 'value'>): Numbers<unknown> {
  const counter = store.gossip.kinds.counters.find((one) => one.kind === kind)
  if (counter !== undefined) return counter.numbers
  const problem = `renew and copy take counters, registers and sets, but ${shown(name)} is of the kind ${shown(kind)}`
  throw misuse(`${problem}: { discard: true } leaves it behind`)
}
