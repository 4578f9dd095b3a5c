/**
 * Finds and describes the cells in which the hosts of a network differ.
 */
import { eventKind } from '../../lib/protocol/kinds/event.js'
import type { Change } from '../../lib/protocol/log/change.js'
import { latest, momentOf } from '../../lib/protocol/log/expire-time.js'
import type { Expire } from '../../lib/protocol/log/expire-time.js'
import { replicaOf, useEndOf } from './checks/check.js'
import type { SimHost } from './host.js'
import type { Network } from './network.js'

/** The newest change of a cell, one host that holds it, and the hosts that lack it. */
export type Difference = { change: Change; at: SimHost; lacking: SimHost[] }

/**
 * Returns the cells in which hosts differ. Skips names that only some hosts may have dropped yet.
 */
export function differencesOf(hosts: readonly SimHost[], network: Network): Difference[] {
  const cells = new Map<string, { change: Change; holders: SimHost[] }>()
  for (const host of hosts) {
    for (const change of replicaOf(host.store).log.cells()) {
      // Each host drops events at its own time, depending on its peers and limits.
      if (change.name.kind === eventKind) continue
      const { kind, text } = change.name
      const key = `${change.author.id} ${kind.length} ${text.length} ${kind}${text}${change.part}`
      const cell = cells.get(key)
      if (cell === undefined || cell.change.seq < change.seq) cells.set(key, { change, holders: [host] })
      else if (cell.change.seq === change.seq) cell.holders.push(host)
    }
  }
  const differences: Difference[] = []
  for (const { change, holders } of cells.values()) {
    if (holders.length === hosts.length || mayBeDropping(change, network)) continue
    const holding = new Set(holders)
    differences.push({ change, at: holders[0] as SimHost, lacking: hosts.filter((host) => !holding.has(host)) })
  }
  return differences
}

/** Whether `differencesOf` would find a difference between two hosts. Stops at the first one. */
export function differ(one: SimHost, other: SimHost, network: Network): boolean {
  return holdsOtherwise(one, other, network) || holdsOtherwise(other, one, network)
}

/** Whether `here` holds a cell that `there` lacks, or holds with another sequence number. */
function holdsOtherwise(here: SimHost, there: SimHost, network: Network): boolean {
  const { log } = replicaOf(there.store)
  for (const change of replicaOf(here.store).log.cells()) {
    const { author: { id }, name: { kind, text }, part, seq } = change
    if (kind === eventKind) continue
    const author = log.author(id)
    const held = author === undefined ? undefined : log.names.find(kind, text)?.find(author, part)
    if (held?.seq !== seq && !mayBeDropping(change, network)) return true
  }
  return false
}

/** Whether clock skew allows that only some hosts have dropped a cell, or created its name again. */
function mayBeDropping(change: Change, { running, clock }: Network): boolean {
  const { kind, text } = change.name
  let expire: Expire = null
  for (const host of running) expire = latest(expire, replicaOf(host.store).log.names.find(kind, text)?.expiry?.expire ?? null)
  const replica = replicaOf((running[0] as SimHost).store)
  const { graceMs, skewMsMax } = replica.limits
  return [expire, useEndOf(replica, change)].some((end) => {
    const past = clock.date() - momentOf(end) - 2 * graceMs - skewMsMax
    return past >= -skewMsMax && past <= 3 * skewMsMax
  })
}

export function describeDifference({ change: { author, seq, name, part }, at, lacking }: Difference): string {
  const [first] = lacking as [SimHost]
  const held = replicaOf(first.store).log.author(author.id)
  const older = held === undefined ? undefined : replicaOf(first.store).log.names.find(name.kind, name.text)?.find(held, part)
  const what = older === undefined ? 'nothing' : `seq ${older.seq}`
  const cell = `${name.kind} "${name.text}"${part}`
  return `${at.name} holds seq ${seq} of ${author.id} in ${cell}, ${first.name} ${what}; ${lacking.length} hosts lack it`
}
