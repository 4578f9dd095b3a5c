/**
 * Reads and writes the small JSON files in a pub's data folder. Only their owner can read them.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Returns the value in the file `NAME.json`, or undefined if there is no such file. */
export function readValue(folder, name) {
  const path = join(folder, `${name}.json`)
  if (!existsSync(path)) return undefined
  try {
    return JSON.parse(readFileSync(path, 'utf8').trim())
  } catch (error) {
    // The parser's message would quote the secret.
    throw error instanceof SyntaxError ? new Error(`${path} is damaged. Restore it from a backup.`) : error
  }
}

export function writeValue(folder, name, value) {
  const path = join(folder, `${name}.json`)
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  writeFileSync(`${path}.new`, JSON.stringify(value), { mode: 0o600, flush: true })
  renameSync(`${path}.new`, path)
}

/** Returns the value in a file, which gets `fresh` at the first start. */
export function keptValue(folder, name, fresh) {
  if (readValue(folder, name) === undefined) writeValue(folder, name, fresh)
  return readValue(folder, name)
}

/**
 * Throws if a folder has lost its keys. New keys would not open the journal, and would revive the
 * first invitation, which removed members know.
 */
export function checkKeysAreKept(folder) {
  const has = (name) => existsSync(join(folder, name))
  if (has('keys.json') || !(has('invitation.json') || has('journal'))) return
  const remedy =
    'Restore it from a backup. Without one, move the whole folder away, start again, and send the members the new link.'
  throw new Error(`${join(folder, 'keys.json')} is missing, so the pub has not started. ${remedy}`)
}
