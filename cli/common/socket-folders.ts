/**
 * Finds the folders that hold the Unix sockets of this user's hosts.
 *
 * A host and a command may run in different environments. A login shell has XDG_RUNTIME_DIR, which
 * is removed at logout; cron and services do not. So a host has a socket in its environment's
 * folder, and more in the folders that all environments share.
 *
 * Any process that can open a socket can write to its host. So a folder must belong to this user,
 * and be closed to all others. On Windows, the user's profile is such a folder (windows-named-pipe.ts).
 */
import { accessSync, constants, lstatSync, mkdirSync, readdirSync, type Stats } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { makeAll } from '../../addons/journal/file/folder.js'
import { crypto } from '../../addons/transports/lazy-builtins.js'

const suffix = '.sock'
const uid = process.getuid?.() ?? -1
const isWindows = process.platform === 'win32'

/** The folder of `RuntimeDirectory=pull-gossip` in systemd. A service may have a private /tmp. */
const serviceFolder = '/run/pull-gossip'

/** Folders that do not depend on the environment. */
const sharedFolders: readonly string[] = isWindows ? [] : [serviceFolder, `/tmp/pull-gossip-${uid}`]

/** The socket folder in the XDG_RUNTIME_DIR of a login session. */
const sessionFolder = `/run/user/${uid}/pull-gossip`

/** A socket file. Sockets with the same label belong to the same host. */
export type Found = { label: string; path: string }

/** Returns this environment's folder. Ignores another user's XDG_RUNTIME_DIR, as after `sudo`. */
export function ownFolder(env: NodeJS.ProcessEnv = process.env): string {
  const { XDG_RUNTIME_DIR: runtime, LOCALAPPDATA: local } = env
  // Not TEMP, which services share with other users.
  if (isWindows) return join(runtime || local || join(homedir(), 'AppData', 'Local'), 'pull-gossip')
  const isOurs = runtime !== undefined && runtime !== '' && (statOf(runtime)?.uid ?? uid) === uid
  return isOurs ? join(runtime, 'pull-gossip') : join(tmpdir(), `pull-gossip-${uid}`)
}

/** Returns the socket paths of a host. The first is in the folder of its environment. */
export function socketPaths(host: string, env?: NodeJS.ProcessEnv): string[] {
  const own = ownFolder(env)
  const others = sharedFolders.filter((folder) => folder !== own)
  return [
    join(own, fileOf(host)),
    ...others.map((folder) => join(folder, fileOf(host, sharedFolders.includes(own) ? null : own)))
  ]
}

/**
 * Returns the sockets of one host, or of all, in three groups: this environment, other
 * environments, and (for root) a service.
 *
 * A command with an XDG_RUNTIME_DIR finds hosts with the same one, and hosts without one. A command
 * without one finds all hosts.
 */
export function socketsOf(host: string | null, env?: NodeJS.ProcessEnv): [Found[], Found[], Found[]] {
  const own = ownFolder(env)
  const ofOwn = sharedFolders.includes(own) ? '' : markOf(own)
  const all = [own, ...sharedFolders, ...(ofOwn === '' ? [sessionFolder] : [])].flatMap((folder) => {
    const mark = sharedFolders.includes(folder) ? '' : markOf(folder)
    return filesIn(folder).map((file) => ({ label: `${file.slice(0, -suffix.length)}${mark}`, path: join(folder, file) }))
  })
  const areWanted = (found: Found[]): Found[] => (
    host === null ? found : found.filter(({ label }) => label.replace(/@.*$/, '') === nameOf(host))
  )
  const wanted = areWanted(all)
  const isOwn = ({ label }: Found): boolean => (/@.*$/.exec(label)?.[0] ?? '') === ofOwn
  return [
    wanted.filter(isOwn),
    wanted.filter((found) => !isOwn(found) && (ofOwn === '' || !found.label.includes('@'))),
    areWanted(socketsOfService())
  ]
}

/**
 * Returns the sockets of a service that runs as another user, for root only. The folder is trusted,
 * because only root can create it in /run.
 */
function socketsOfService(): Found[] {
  if (uid !== 0 || troubleOf(serviceFolder) !== 'belongs to another user') return []
  return namesIn(serviceFolder).map((file) => ({ label: file.slice(0, -suffix.length), path: join(serviceFolder, file) }))
}

/**
 * Returns the sockets in shared folders whose names mark an environment. Hosts of other
 * environments never reuse these paths.
 */
export function markedSockets(): string[] {
  return sharedFolders.flatMap((folder) => filesIn(folder).filter((file) => file.includes('@')).map((file) => join(folder, file)))
}

/** Why a folder cannot be used for sockets. */
type Trouble = 'is not there' | 'is no folder' | 'belongs to another user' | 'is open to other users' | 'cannot be written to'

/** Creates a socket folder if it is missing. Returns why it cannot be used, or null. */
export function makeFolder(folder: string): Trouble | null {
  try {
    // The system creates and removes the parent folders under /run.
    if (folder.startsWith('/run/') && folder !== serviceFolder) mkdirSync(folder, { mode: 0o700 })
    else if (folder !== serviceFolder) makeAll(resolve(folder), 0o700)
  } catch {
    // The folder exists, or its parent is missing, closed or read-only. The next line checks that.
  }
  return troubleOf(folder) ?? (isWritable(folder) ? null : 'cannot be written to')
}

/** Whether files can be created in a folder. Its mode does not reveal a read-only disk. */
function isWritable(folder: string): boolean {
  try {
    accessSync(folder, constants.W_OK)
    return true
  } catch {
    return false
  }
}

function troubleOf(folder: string): Trouble | null {
  const found = statOf(folder)
  if (found === null) return 'is not there'
  if (!found.isDirectory()) return 'is no folder'
  // Node reports neither the owner nor the access list of a folder on Windows.
  if (isWindows) return null
  if (found.uid !== uid) return 'belongs to another user'
  return (found.mode & 0o077) === 0 ? null : 'is open to other users'
}

function filesIn(folder: string): string[] {
  return troubleOf(folder) === null ? namesIn(folder) : []
}

function namesIn(folder: string): string[] {
  return readdirSync(folder).filter((file) => file.endsWith(suffix)).sort()
}

/** Returns the name of a socket file. In a shared folder it includes a mark of the environment. */
function fileOf(host: string, environment: string | null = null): string {
  return `${nameOf(host)}${environment === null ? '' : markOf(environment)}${suffix}`
}

/** Returns a short file name without "@" for a host: its encoded name, or a hash. */
function nameOf(host: string): string {
  const name = isWindows ? encodeURIComponent(host).replaceAll('*', '%2A') : encodeURIComponent(host)
  return name.length <= 40 ? name : hashOf(host, 24)
}

/** Returns the `--host` value for a socket's label. For a long name it is the hash. */
export function hostOf(label: string): string {
  const name = label.replace(/@.*$/, '')
  try {
    return decodeURIComponent(name)
  } catch {
    // The user chose this path with --socket.
    return name
  }
}

function markOf(folder: string): string {
  return `@${hashOf(folder, 8)}`
}

function hashOf(text: string, digits: number): string {
  return crypto().createHash('sha256').update(text).digest('hex').slice(0, digits)
}

/** Returns `lstat` of a path, or null if it is missing or inaccessible. */
export function statOf(path: string): Stats | null {
  try {
    return lstatSync(path)
  } catch {
    return null
  }
}
