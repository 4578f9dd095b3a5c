/**
 * Names the owner of a lock, and checks whether that process still runs.
 *
 * A process id is valid only within one PID namespace and one boot. Each container has its own
 * namespace, in which the host is usually process 1.
 */
import { readFileSync, readlinkSync } from 'node:fs'
import { hostname } from 'node:os'
import { basename } from 'node:path'

/** By this much, two measurements of a process's start may differ. */
const startErrorMsMax = 50

let ownStartAt: number | undefined

/**
 * Returns the text of a lock: process id, start time, unique token, PID scope, host name, thread
 * id. A lock that an early release has left has only the first three words.
 */
export function nameOwner(): string {
  const token = Math.random().toString(36).slice(2)
  const host = hostname().replace(/\s/g, '') || '-'
  return `${process.pid} ${startOf(process.pid) ?? (process.platform === 'linux' ? '-' : startedAt())} ${token} ${
    pidScope() ?? token
  } ${host} ${thread() ?? ''}\n`
}

/**
 * Whether a lock's process runs, and its thread if the system reports threads. Null if this process
 * cannot know.
 */
export function isAlive(lock: string): boolean | null {
  const [pid = '', start = '-', , scope, , thread = ''] = lock.trim().split(' ')
  if (!/^[1-9][0-9]*$/.test(pid)) return false
  if (scope !== undefined && scope !== pidScope()) return null
  try {
    process.kill(Number(pid), 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false
  }
  const now = startOf(Number(pid))
  if (start !== '-' && now !== null) return now === start && (thread === '' || startOf(`${pid}/task/${thread}`) !== null)
  // Another process may have the id by now. But a lock without a scope is never renewed,
  // so the id has to decide.
  return scope === undefined || isThisProcess(pid, start) ? true : null
}

/** A dead owner may have had this process's id: Windows soon reuses ids, and each boot does. */
function isThisProcess(pid: string, start: string): boolean {
  return Number(pid) === process.pid && (start === '-' || Math.abs(Number(start) - startedAt()) < startErrorMsMax)
}

/** Returns this process's start on the monotonic clock, in milliseconds. All its threads agree on it. */
function startedAt(): number {
  const measure = (): number => Number(process.hrtime.bigint()) / 1e6 - 1_000 * process.uptime()
  // A pause between the two readings makes a result too small.
  return (ownStartAt ??= Math.round(Math.max(measure(), measure(), measure())))
}

/** Whether a lock comes from a version that renews its locks. */
export function isRenewed(lock: string): boolean {
  return lock.trim().split(' ').length > 3
}

/** Names the owner of a lock for a message. */
export function ownerOf(lock: string): string {
  const [pid = '', , , scope, host] = lock.trim().split(' ')
  return scope === undefined || scope === pidScope() ? pid : `${pid} of ${host ?? 'another machine'}`
}

/** Identifies the scope in which this process's ids are valid; null if unknown. */
function pidScope(): string | null {
  if (process.platform !== 'linux') return hostname().replace(/\s/g, '')
  const boot = bootOf()
  try {
    return boot === null ? null : `${boot}/${readlinkSync('/proc/self/ns/pid')}`
  } catch {
    return null
  }
}

/** Returns the boot id on Linux; null elsewhere. */
export function bootOf(): string | null {
  return read('/proc/sys/kernel/random/boot_id')?.trim() ?? null
}

/**
 * Returns this thread's id; null if unknown. A worker thread can end and leave its lock while the
 * process runs.
 */
function thread(): string | null {
  try {
    return basename(readlinkSync('/proc/thread-self'))
  } catch {
    return null
  }
}

/**
 * Returns a process's start time in ticks since boot; null if unknown. Returns `ended` for a
 * zombie: a container may have no process that reaps zombies.
 */
function startOf(pid: number | string): string | null {
  const stat = read(`/proc/${pid}/stat`)
  if (stat === null) return null
  // The program's name, in parentheses, may contain spaces.
  const [state = '', ...more] = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return state === 'Z' || state === 'X' ? 'ended' : more[18] ?? null
}

function read(path: string): string | null {
  // On Windows, /proc is an ordinary folder, which any user can create.
  if (process.platform === 'win32') return null
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return null
  }
}
