/**
 * Chooses the owner, group and mode of new files and folders, by the rule in
 * docs/guide/storage.md, "Owners and modes".
 *
 * Only root may give a file away, others may only choose among their own groups, and some file
 * systems have neither owners nor modes. So each step does what it can, and no failure stops a write.
 * Windows has access lists in their place, which a new file inherits from its folder.
 */
import {
  accessSync,
  closeSync,
  constants,
  fchmodSync,
  fchownSync,
  fstatSync,
  mkdirSync,
  openSync,
  rmSync,
  statSync,
  type Stats
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'

export type Access = Pick<Stats, 'uid' | 'gid' | 'mode'>

const [ownerBits, groupBits, otherBits, setgidBit] = [0o700, 0o070, 0o007, 0o2000]
const [fileBits, readBits, writeBits] = [0o666, 0o444, 0o222]

/** Leaves the owner, or the group, as it is. */
const unchanged = -1

/** Returns undefined if there is no such file. */
export function accessOf(path: string): Access | undefined {
  return statSync(path, { throwIfNoEntry: false })
}

/**
 * Creates a file that takes the place of `model`, and returns its descriptor for writing. At no
 * moment can more users open it than in the end. Without a model, it gets `mode` less the umask,
 * and `adopt` chooses its owner.
 *
 * @throws the system's error; `EEXIST` if the name is taken, so root never follows a planted link.
 */
export function createLike(path: string, model: Access | undefined, mode = fileBits): number {
  const access = process.platform === 'win32' ? undefined : model
  const fd = openSync(path, 'wx', access === undefined ? mode : 0o600)
  if (access === undefined) adopt(fd, path)
  else grant(fd, path, access)
  return fd
}

/** Gives an existing file the owner, group and mode of the file `model`. */
export function makeLike(path: string, model: string): void {
  change(path, 0, (fd) => grant(fd, path, statSync(model)))
}

/**
 * Creates a file for a copy of the data in `source`, and returns its descriptor for writing. The
 * file gets `mode` less the umask, but is closed to those who cannot read `source`.
 *
 * @throws like `createLike`.
 */
export function createCopy(path: string, source: Access, mode = fileBits): number {
  const { firstMode, finish } = planCopy(path, source, mode | 0o600)
  const fd = openSync(path, 'wx', firstMode)
  finish(fd)
  return fd
}

/** Like `createCopy`, but creates a folder for such copies. */
export function createCopyFolder(path: string, source: Access, mode: number): void {
  const { firstMode, finish } = planCopy(path, source, mode | ownerBits)
  mkdirSync(path, { mode: firstMode })
  change(path, constants.O_DIRECTORY, finish)
}

/** Returns the mode with which to create a copy, and the step that follows its creation. */
function planCopy(path: string, source: Access, mode: number): { firstMode: number; finish: (fd: number) => void } {
  const canRead = (bits: number): boolean => (source.mode & bits & readBits) !== 0
  const finish = (fd: number): void => adopt(fd, path)
  if (process.platform === 'win32' || canRead(otherBits)) return { firstMode: mode, finish }
  if (sharedBitsOf(dirname(path)) !== 0) return { firstMode: mode & ~otherBits, finish }
  const usualBits = canRead(groupBits) ? mode & newGroupBitsIn(dirname(path)) : 0
  if (usualBits === 0) return { firstMode: mode & ownerBits, finish }
  const access = { uid: heirOf(path)?.uid ?? unchanged, gid: source.gid, mode: (mode & ownerBits) | usualBits }
  return { firstMode: mode & ownerBits, finish: (fd) => grant(fd, path, access) }
}

/**
 * Returns the access for a file or folder at `path` that takes over from `old` in another folder.
 * If the new folder shares its files, it decides about the group.
 */
export function successorOf(old: string, path: string): Access {
  const [stats, heir] = [statSync(old), heirOf(path)]
  // The old journal may be a backup user's copy, so the owner of the new place wins. But if that
  // user owns the old place too, the journal has had another owner there on purpose.
  const isCopy = stats.uid === 0 || statSync(dirname(resolve(old))).uid !== heir?.uid
  const uid = isCopy ? heir?.uid ?? stats.uid : stats.uid
  const shared = sharedBitsOf(dirname(path)) & (stats.isDirectory() ? groupBits : fileBits)
  if (shared === 0) return { uid, gid: stats.gid, mode: stats.mode }
  const others = stats.mode & (accessOf(path)?.mode ?? otherBits) & otherBits
  return { uid, gid: unchanged, mode: (stats.mode & ownerBits) | shared | others }
}

/** Gives a folder that this process has just created the access of `model`, or else adopts it. */
export function handOverFolder(path: string, model?: Access): void {
  change(path, constants.O_DIRECTORY, (fd) => (model === undefined ? adopt(fd, path) : grant(fd, path, model)))
}

/**
 * Under root, gives the new file at `path` to the owner of its folder. After a command under sudo,
 * that user's service must be able to open it.
 */
export function adopt(fd: number, path: string): void {
  const heir = heirOf(path)
  if (heir !== undefined) giveAway(fd, path, heir.uid, heir.gid)
}

/** The folder whose owner gets what root creates at `path`. One in which everybody may write says nothing about its user. */
function heirOf(path: string): Access | undefined {
  if (process.geteuid?.() !== 0) return undefined
  const folder = attempt(() => statSync(dirname(path)))
  return folder?.uid === 0 || ((folder?.mode ?? 0) & otherBits & writeBits) !== 0 ? undefined : folder
}

/** The owner comes last, because a process that has given a file away may no longer change it. */
function grant(fd: number, path: string, { uid, gid, mode }: Access): void {
  const now = fstatSync(fd)
  if (gid !== unchanged && gid !== now.gid) attempt(() => fchownSync(fd, unchanged, gid))
  const hasGroup = gid === unchanged || gid === fstatSync(fd).gid
  // The members of another group get no more than they had as others, or than the folder gives them.
  let allowed = hasGroup ? groupBits : (mode & otherBits) << 3
  if ((mode & groupBits & ~allowed) !== 0) allowed |= sharedBitsOf(dirname(path))
  // The model may be a write-protected copy.
  const kept = now.isDirectory() ? ownerBits | ((now.mode | mode) & setgidBit) : 0o600
  const wanted = (mode & (ownerBits | allowed | otherBits)) | kept
  // Any change of mode costs a folder its setgid bit, if the process is not in the folder's group.
  if (wanted !== (now.mode & ~constants.S_IFMT)) attempt(() => fchmodSync(fd, wanted))
  if (uid !== unchanged && uid !== now.uid) giveAway(fd, path, uid, unchanged)
}

/** Root takes the file back if it has locked itself out, as in a container that grants only the capability CHOWN. */
function giveAway(fd: number, path: string, uid: number, gid: number): void {
  attempt(() => {
    const before = fstatSync(fd)
    fchownSync(fd, uid, gid)
    try {
      accessSync(path, constants.R_OK | constants.W_OK)
    } catch {
      fchownSync(fd, before.uid, before.gid)
    }
  })
}

/**
 * Returns the group bits of a new file in a folder that shares its files, by its setgid bit or by a
 * default access list. Returns 0 for any other folder. In a file with an access list, the group
 * bits are the *mask*, which limits every entry of the list.
 */
function sharedBitsOf(folder: string): number {
  if (process.platform === 'win32') return 0
  return attempt(() => {
    if ((statSync(folder).mode & setgidBit) !== 0) return newGroupBitsIn(folder)
    // Node cannot read access lists, but only a default list overrides the umask. In a worker, this throws.
    const umask = process.umask(groupBits | otherBits)
    const bits = newGroupBitsIn(folder)
    process.umask(umask)
    return bits
  }) ?? 0
}

/** Finds out which group bits the system gives a new file, by creating an empty one. Never throws. */
function newGroupBitsIn(folder: string): number {
  const path = join(folder, `.probe-${Math.random().toString(36).slice(2)}`)
  const bits = attempt(() => {
    const fd = openSync(path, 'wx', ownerBits | groupBits)
    const { mode } = fstatSync(fd)
    closeSync(fd)
    return mode & groupBits
  })
  attempt(() => rmSync(path))
  return bits ?? 0
}

function change(path: string, flags: number, step: (fd: number) => void): void {
  if (process.platform === 'win32') return
  attempt(() => {
    const fd = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | flags)
    try {
      step(fd)
    } finally {
      closeSync(fd)
    }
  })
}

/** Returns undefined if `step` throws. */
function attempt<Result>(step: () => Result): Result | undefined {
  try {
    return step()
  } catch {
    return undefined
  }
}
