/**
 * Finds the position of a log by its files, also if it was stored under another host or path.
 *
 * Two hosts see one log if a host was renamed, or if machines share a folder. Files are compared by
 * inode and birth time, so logs at the same path on different machines stay separate.
 */
import { hostname } from 'node:os'
import { basename, dirname } from 'node:path'
import { ownerOf } from '../../lib/protocol/signed/identity.js'
import type { HostClient } from '../common/host-client.js'
import { namesOf } from '../commands/name-pages.js'
import { statsOrNull } from './file-identity.js'
import { inputOf, type CountKey, type LogPath } from './input.js'
import {
  endOf,
  filePositionsOf,
  hasFingerprint,
  hasInode,
  type FilePosition,
  type FilePositions,
  type Position
} from './position.js'
import { isRotated, openLogFiles, pathsIn } from './rotation.js'

type Host = Pick<HostClient, 'get'>

const otherPath = 'a run under another path'

/** At a signed host, anybody may write the register. Only the identity in its name is believed. */
export async function readPosition(client: Host, register: string): Promise<Position | null> {
  const identity = identityOf(register)
  const answer = await client.get(`/registers/${encodeURIComponent(register)}${identity === null ? '' : '?byIdentity=1'}`)
  const { value, byIdentity } = answer as { value: Position | null; byIdentity?: Record<string, Position> }
  return identity === null ? value : byIdentity?.[identity] ?? null
}

/** The identity of the host in a position's name; null unless that is a signed host. */
function identityOf(register: string): string | null {
  return ownerOf(register.slice('position/'.length))
}

/** A position in another register. `who` has stored it: another host, or a run under another path. */
export type Other = { who: string; position: Position }

/** Reads the positions of other hosts for the log's path, and those of this host for other paths with the same key. */
export async function otherPositions(client: Host, log: LogPath, register: string): Promise<Other[]> {
  const at = register.lastIndexOf('/')
  const [ofHost, id] = [register.slice(0, at + 1), register.slice(at)]
  const others: Other[] = []
  for await (const name of namesOf(client, 'register', 'position/')) {
    const isOfPath = name.endsWith(id)
    if (name === register || identityOf(name) !== identityOf(register) || !(isOfPath || name.startsWith(ofHost))) continue
    const position = await readPosition(client, name)
    if (position !== null && (isOfPath || position.key === log.key))
      others.push({ who: isOfPath ? name.slice('position/'.length, -id.length) : otherPath, position })
  }
  return others
}

/** Returns the furthest of these positions that is of this log, or null if none is ahead of `own`. */
export async function furthestOf(others: readonly Other[], log: LogPath, own: Position | null): Promise<Other | null> {
  const stats = statsOrNull(log.path)
  let furthest = null as Other | null
  for (const { who, position } of others) {
    const before: Position | null = furthest?.position ?? own
    const isSameLog = (stats !== null && hasInode({ stats }, position)) || (own !== null && isSameFile(position, own))
    // The folder has other logs too. Only its name tells this one from them after a rotation.
    if (who === otherPath && !isSameLog && position.base !== basename(log.path)) continue
    if (await isFurther(log, position, before)) furthest = { who, position: before === null ? position : merge(position, before) }
  }
  return furthest
}

/**
 * Whether a position belongs to a log at the same path on another machine or container.
 *
 * Only the text decides: a restored log has a new inode, and a recreated container has a new name.
 */
export async function isOfOtherMachine(log: LogPath, position: Position | null): Promise<boolean> {
  return position?.machine !== undefined && position.machine !== hostname() && !await isOfLog(log, position, true)
}

/**
 * Returns the name of a counted log of which this file is an older one, or null. A shell loop over a
 * folder names both. A file with a position of its own may be the log of another program, as app.1.log.
 */
export async function owningLog(client: Host, { path }: LogPath, host: string, key: CountKey, isKnown: boolean) {
  for (const other of pathsIn(dirname(path)).filter((one) => isRotated(basename(path), basename(one)))) {
    // The name may belong to a folder.
    const log = isKnown && !path.startsWith(other) ? null : await inputOf(other, key).catch(() => null)
    if (log !== null && !('stream' in log) && await readPosition(client, log.registers(host)[0]) !== null) return basename(other)
  }
  return null
}

/** Returns the name of a log whose position has this file among its older ones, or null. */
export function listingLog(others: readonly Other[], { path }: LogPath): string | null {
  const stats = statsOrNull(path)
  const isListed = (one: FilePosition): boolean => stats !== null && hasInode({ stats }, one)
  return others.find(({ who, position }) => who === otherPath && position.older?.some(isListed))?.position.base ?? null
}

/** Whether one of the position's files is here: its text, and its inode unless `isByTextOnly`. */
async function isOfLog(log: LogPath, position: Position, isByTextOnly = false): Promise<boolean> {
  const counted = filePositionsOf(position).filter(({ born }) => born !== undefined)
  const inodes = new Set(counted.map(({ ino }) => ino))
  // The second pass also opens recent older files: `copytruncate` moves the text into a new file.
  for (const sinceMs of [Infinity, position.since ?? 0]) {
    const { all } = await openLogFiles({ ...log, before: null, inodes, sinceMs })
    try {
      const present = counted.filter((one) => isByTextOnly || all.some((file) => hasInode(file, one)))
      if (present.length === 0) return false
      const pairs = all.flatMap((file) => present.map((one) => [file, one] as const))
      for (const [file, one] of pairs) if (await hasFingerprint(file, one)) return true
    } finally {
      for (const file of all) await file.close()
    }
  }
  return false
}

/** Whether a position belongs to this log, and is ahead of `before`. */
async function isFurther(log: LogPath, position: Position, before: Position | null): Promise<boolean> {
  if (before === null) return isOfLog(log, position)
  const [newest] = filePositionsOf(before)
  const at = filePositionsOf(position).findIndex((one) => isSameFile(one, newest))
  const isLater = turnOf(position) > turnOf(before)
  // After many rotations, the two positions have no file in common.
  return at === -1 ? isLater && isOfLog(log, position) : at > 0 || isLater || isAhead(position, position, newest, before)
}

/** Returns `position`, but takes each file from `before` where `before` counted more of it. */
function merge(position: Position, before: Position): Position {
  const [newest, ...older] = filePositionsOf(position).map((one) => {
    return filePositionsOf(before).find((other) => isAhead(other, before, one, position)) ?? one
  }) as FilePositions
  const { turn = 0, since = 0, seen, path = before.path } = position
  return { ...newest, turn, since, ...seen && { seen }, ...path && { path }, older }
}

/**
 * Whether `a` counted more of the same text than `b`. Each comes with the position of its log.
 *
 * After `copytruncate`, the same inode has different text. If `b` is too short to have steps, the
 * turns decide.
 */
function isAhead(a: FilePosition, logOfA: Position, b: FilePosition, logOfB: Position): boolean {
  if (!isSameFile(a, b) || endOf(a) <= endOf(b)) return false
  return b.steps ? a.steps?.startsWith(b.steps) === true : turnOf(logOfA) >= turnOf(logOfB)
}

function turnOf({ turn = 0 }: Position): number {
  return turn
}

function isSameFile(a: FilePosition, b: FilePosition): boolean {
  return a.ino === b.ino && a.born !== undefined && a.born === b.born
}
