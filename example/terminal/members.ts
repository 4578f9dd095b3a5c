// Who is in the team, and who you are.
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { isIdentity, type Identity } from 'pull-gossip/signed'
import shs, { type Keys } from 'secret-handshake'

export type Member = { name: string; identity: Identity; address: { host: string; port: number } | null }

/** Reads lines of the form NAME IDENTITY, with HOST:PORT after them for a member whom others can dial. */
export function readMembers(file: string): Member[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []
  return lines.map((line) => line.trim()).filter(Boolean).map((line) => {
    const [, name = '', identity, host, port] = /^(\S+)\s+(\S+)(?:\s+(\S+):(\d+))?$/.exec(line) ?? []
    if (!isIdentity(identity)) throw new Error(`This line of ${file} is not NAME IDENTITY or NAME IDENTITY HOST:PORT: ${line}`)
    return { name, identity, address: host === undefined ? null : { host, port: Number(port) } }
  })
}

/** One key signs your changes and opens your connections. The first start creates it, in a file that only you can read. */
export function keysIn(folder: string): Keys {
  const file = `${folder}/secret`
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  if (!existsSync(file)) writeFileSync(file, randomBytes(32), { mode: 0o600, flag: 'wx', flush: true })
  const seed = readFileSync(file)
  if (seed.length !== 32) throw new Error(`${file} is damaged. Restore it from your backup.`)
  return shs.toKeys(seed)
}
