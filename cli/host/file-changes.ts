/**
 * Notices when a file has changed, and has then stayed the same for two checks. So a host does not
 * read a file that is half written.
 */
import { statSync } from 'node:fs'
import { shortage } from '../common/file-descriptors.js'

export class FileChanges {
  /** The file's stamp at the last check, and at the last change that was reported. */
  #seen = ''
  #taken = ''

  /** Checks the file, and reports each change once. A removed file counts as changed; a pipe never does. */
  take(path: string): 'changed' | 'gone' | null {
    const stats = statSync(path, { throwIfNoEntry: false })
    const stamp = stats?.isFile() === true ? `${stats.ino} ${stats.size} ${stats.ctimeMs}` : ''
    const isStable = stamp === this.#seen
    this.#seen = stamp
    if (!isStable || stamp === this.#taken) return null
    // A change is reported only once, so it waits until the file can be opened.
    if (shortage() !== null) return null
    this.#taken = stamp
    return stamp === '' ? 'gone' : 'changed'
  }
}
