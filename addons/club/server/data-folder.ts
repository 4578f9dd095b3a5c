/**
 * Reads and writes the small JSON files in a pub's data folder. Only their owner can read them.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { GossipError } from '../../../lib/base/errors.js'
import { parseJson } from '../../../lib/base/parse-json.js'
import type { SsbKeys } from '../../entries/signed.js'

/** By this, the operator's commands find the pub. */
export type Running = { url: string; origin: string; net: string }

/** The value in each file `NAME.json`. */
type Values = { keys: SsbKeys; invitation: string; running: Running; restored: true }

/** Returns the value in a file, or undefined if there is no such file. Throws if the user may not read it. */
export function readValue<Name extends keyof Values>(folder: string, name: Name): Values[Name] | undefined {
  const path = join(folder, `${name}.json`)
  if (statSync(path, { throwIfNoEntry: false }) === undefined) return undefined
  const text = readFileSync(path, 'utf8')
  try {
    return parseJson(text.trim()) as Values[Name]
  } catch {
    // The parser's message would quote the secret.
    throw new GossipError('ERR_JOURNAL', `${path} is damaged. Restore it from a backup.`)
  }
}

export function writeValue<Name extends keyof Values>(folder: string, name: Name, value: Values[Name]): void {
  const path = join(folder, `${name}.json`)
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  writeFileSync(`${path}.new`, JSON.stringify(value), { mode: 0o600, flush: true })
  renameSync(`${path}.new`, path)
}

/** Returns the value in a file, which gets `fresh` at the first start. */
export function keptValue<Name extends keyof Values>(folder: string, name: Name, fresh: Values[Name]): Values[Name] {
  const kept = readValue(folder, name)
  if (kept !== undefined) return kept
  writeValue(folder, name, fresh)
  return fresh
}

export function removeValue(folder: string, name: keyof Values): void {
  rmSync(join(folder, `${name}.json`), { force: true })
}

/**
 * Throws if a folder has lost its keys. New keys would not open the journal, and would revive the
 * first invitation, which removed members know.
 */
export function checkKeysAreKept(folder: string): void {
  const has = (name: string): boolean => existsSync(join(folder, name))
  if (has('keys.json') || !(has('invitation.json') || has('journal'))) return
  const remedy =
    'Restore it from a backup. Without one, move the whole folder away, start again, and send the members the new link.'
  throw new GossipError('ERR_JOURNAL', `${join(folder, 'keys.json')} is missing, so the pub has not started. ${remedy}`)
}
