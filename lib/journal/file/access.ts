/**
 * Gives a new file the owner, group and mode of the file that it replaces.
 *
 * Only root may give a file away, others may only choose among their own groups, and some file
 * systems have neither owners nor modes. So each step does what it can, and no failure stops a write.
 * Windows has access lists in their place, which a new file inherits from its folder.
 */
import { closeSync, constants, fchmodSync, fchownSync, fstatSync, openSync, statSync, type Stats } from 'node:fs'
import { dirname } from 'node:path'

export type Access = Pick<Stats, 'uid' | 'gid' | 'mode'>

const [ownerBits, groupBits, otherBits, otherWriteBit] = [0o700, 0o070, 0o007, 0o002]

/** Leaves the owner, or the group, as it is. */
const unchanged = -1

/** Returns undefined if there is no such file. */
export function accessOf(path: string): Access | undefined {
  return statSync(path, { throwIfNoEntry: false })
}

/**
 * Creates a file, and returns its descriptor for writing. At no moment can more users open it than
 * `model` allows. Without a model, it gets `mode` less the umask, and `adopt` chooses its owner.
 *
 * @throws the system's error; `EEXIST` if the name is taken, so root never follows a planted link.
 */
export function createLike(path: string, model: Access | undefined, mode = 0o666): number {
  const access = process.platform === 'win32' ? undefined : model
  const fd = openSync(path, 'wx', access === undefined ? mode : 0o600)
  if (access === undefined) adopt(fd, dirname(path))
  else grant(fd, access)
  return fd
}

/**
 * Under root, gives a new file to the owner of its folder. After a command under sudo, that user's
 * service must be able to open it. A folder in which everybody may write says nothing about that user.
 */
export function adopt(fd: number, folder: string): void {
  if (process.geteuid?.() !== 0) return
  attempt(() => {
    const { uid, gid, mode } = statSync(folder)
    if (uid !== 0 && (mode & otherWriteBit) === 0) fchownSync(fd, uid, gid)
  })
}

/** Gives a folder that this process has just created the owner and mode of `model`, or else adopts it. */
export function handOverFolder(path: string, model?: string): void {
  change(path, constants.O_DIRECTORY, (fd) => (model === undefined ? adopt(fd, dirname(path)) : grant(fd, statSync(model))))
}

/** Gives an existing file the owner and mode of the file `model`. */
export function makeLike(path: string, model: string): void {
  change(path, 0, (fd) => grant(fd, statSync(model)))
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

/** The owner comes last, because a process that has given a file away may no longer change it. */
function grant(fd: number, { uid, gid, mode }: Access): void {
  const now = fstatSync(fd)
  const hasGroup = now.gid === gid || attempt(() => fchownSync(fd, unchanged, gid))
  // The members of another group get no more than they had as others.
  const allowed = ownerBits | (hasGroup ? groupBits : (mode & otherBits) << 3) | otherBits
  attempt(() => fchmodSync(fd, mode & allowed))
  if (now.uid !== uid) attempt(() => fchownSync(fd, uid, unchanged))
}

function attempt(step: () => void): boolean {
  try {
    step()
    return true
  } catch {
    return false
  }
}
