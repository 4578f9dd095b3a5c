/**
 * Finds the demo's text files, splits them into words, and counts them in a single process.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, join, relative, sep } from 'node:path'
import type { Json } from '../../lib/base/json.js'
import { decodeText } from '../../lib/base/decode-text.js'
import { limits } from '../../lib/base/limits.js'
import { cut } from '../common/text.js'

/** A word, and a file that contains it. */
export type FoundWord = { word: string; file: string }

/** The result of the single-process count, which each host must match. */
export type Expected = {
  /** How often each word occurs. */
  counts: ReadonlyMap<string, number>
  /** The files that contain words, named by `elementOf`. */
  files: ReadonlySet<string>
  /** The longest word of each host's files. */
  longest: ReadonlyMap<string, FoundWord>
}

const textFileName = /^(readme|licen[cs]e)/i
const wordPattern = /[\p{L}\p{N}]+/gu

/** Returns every README and LICENSE under `folder`, in the same order on every machine. */
export function textFiles(folder: string): string[] {
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) {
    throw new Error(`there is no folder ${folder} with text; name another one by --corpus.`)
  }
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => textFileName.test(basename(path)))
    .map((path) => join(folder, path))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
    .sort()
}

/** Like `textFiles`, but throws if there is no file. */
export function listCorpus(folder: string): string[] {
  const files = textFiles(folder)
  if (files.length === 0) throw new Error(`there is no README or LICENSE under ${folder}.`)
  return files
}

/** Distributes the files round-robin into `count` shares. */
export function deal(files: readonly string[], count: number): string[][] {
  return Array.from({ length: count }, (_, share) => files.filter((_, i) => i % count === share))
}

/** Returns the runs of letters and digits in lower case, each cut to the length of a name. */
export function wordsOf(file: string): string[] {
  return (decodeText(readFileSync(file)).normalize().toLowerCase().match(wordPattern) ?? []).map((word) =>
    cut(word, limits.nameBytesMax)
  )
}

/** Returns the set element for a file: its relative path with slashes, cut to fit. */
export function elementOf(folder: string, file: string): string {
  return cut(relative(folder, file).replaceAll(sep, '/'), limits.partBytesMax - 1)
}

/** Returns the longer word. Ties are broken by the word, then by the file name. */
export function longer(a: FoundWord | undefined, b: FoundWord): FoundWord {
  if (a === undefined) return b
  if (a.word.length !== b.word.length) return a.word.length > b.word.length ? a : b
  if (a.word !== b.word) return a.word < b.word ? a : b
  return a.file <= b.file ? a : b
}

export function isFoundWord(value: Json): value is FoundWord {
  return typeof value === 'object' && value !== null && 'word' in value && 'file' in value &&
    typeof value.word === 'string' && typeof value.file === 'string'
}

/** Counts the files of all hosts in a single process. */
export function countExpected(folder: string, shares: ReadonlyMap<string, readonly string[]>): Expected {
  const counts = new Map<string, number>()
  const files = new Set<string>()
  const longest = new Map<string, FoundWord>()
  for (const [host, share] of shares) {
    for (const path of share) {
      const file = elementOf(folder, path)
      for (const word of wordsOf(path)) {
        counts.set(word, (counts.get(word) ?? 0) + 1)
        longest.set(host, longer(longest.get(host), { word, file }))
        files.add(file)
      }
    }
  }
  return { counts, files, longest }
}
