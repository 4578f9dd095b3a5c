/**
 * Reads the dumps in test/release/samples/VERSION/dumps, which write.ts has written. A dump is JSON in
 * gzip. It holds folders, the storage of pages or a database, and what a test must know about them.
 *
 * Never change a dump. The history of this folder has the writers of those that only old releases have.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync } from 'node:zlib'
import type { Test } from 'tape'
import type { Project } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'

const samples = fileURLToPath(new URL('../../release/samples', import.meta.url))

/** A version of the package, and the folder of its examples. */
export type Source = { version: string; project: Project; examples: string }

/** Stores something with a release, and resolves with its dump. */
export type Writer<Dump> = (t: Test, source: Source) => Promise<Dump>

const compareVersions = (a: string, b: string): number => a.localeCompare(b, 'en', { numeric: true })

const fileOf = (version: string, name: string): string => join(samples, version, 'dumps', `${name}.json.gz`)

export function dumpOf<Dump>(version: string, name: string): Dump {
  return JSON.parse(gunzipSync(readFileSync(fileOf(version, name))).toString()) as Dump
}

/** Returns the dumps of this name with their versions, the oldest first. Throws if there is none. */
export function dumpsOf<Dump>(name: string): [version: string, dump: Dump][] {
  const versions = readdirSync(samples).filter((version) => existsSync(fileOf(version, name))).sort(compareVersions)
  if (versions.length === 0) throw new Error(`no release has the dump ${name}`)
  return versions.map((version) => [version, dumpOf<Dump>(version, name)])
}

/** The bytes of each file as Latin-1, and null for each folder, by path. */
export type Folder = Record<string, string | null>

export function dumpFolder(folder: string): Folder {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()
  const contentOf = (path: string): string | null => statSync(path).isDirectory() ? null : readFileSync(path, 'latin1')
  return Object.fromEntries(paths.map((path) => [path, contentOf(join(folder, path))]))
}

/** Writes the files into a folder, a new one by default, and returns its path. */
export function restoreFolder(dump: Folder, folder = scratchFolder()): string {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  for (const [path, content] of Object.entries(dump)) {
    if (content === null) mkdirSync(join(folder, path), { mode: 0o700 })
    else writeFileSync(join(folder, path), content, { encoding: 'latin1', mode: 0o600 })
  }
  return folder
}
