/**
 * Keeps a crash during an image from repeating at each start.
 *
 * A process that ends during an image leaves `partName`. The image may have caused that, or a kill
 * may just have come at that moment. So the next process writes no image, and the one after it
 * tries again. If that one ends during its image too, no more are tried. Two empty files hold this state.
 * An orderly exit does not count, because draft-writer.ts then removes `partName`.
 */
import type { Disk } from '../file/disk.js'
import { partName } from './image-file.js'

/** A process has ended during an image, and no image was finished since. */
export const crashedName = 'journal.image.crashed'

/** That has happened twice. Only the operator removes this file. */
export const offName = 'journal.image.off'

export const whyOff = 'two processes have ended while they wrote an image. If they ran out of memory, add some. ' +
  `If a signal such as Ctrl-C ended them, call close() on that signal. Then delete the file ${offName}`

/**
 * Notes a crash of the last process, and removes its unfinished image. Returns why this process must
 * write no image, or null. Call it once, before the first image.
 */
export function reviewCrashes(disk: Disk): string | null {
  try {
    if (!has(disk, partName)) return has(disk, offName) ? whyOff : null
    const isSecond = has(disk, crashedName)
    // The disk may be full, so the file's space is freed first.
    disk.remove(partName)
    if (isSecond) disk.rename(crashedName, offName)
    else disk.open(crashedName, true).close()
    return isSecond ? whyOff : 'the last process ended while it wrote an image. The next one tries again'
  } catch (error) {
    return `the files of earlier images cannot be checked: ${(error as Error).message}`
  }
}

function has(disk: Disk, name: string): boolean {
  const file = disk.reader(name)
  file?.close()
  return file !== null
}
