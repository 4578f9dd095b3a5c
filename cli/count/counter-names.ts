/**
 * Builds the name of the counter for each value of `--by`.
 */
import { createHash } from 'node:crypto'
import { limits } from '../../lib/base/limits.js'
import { cut } from '../common/text.js'

/** The value for a line that lacks the field. */
const none = '(none)'

const cachedNamesMax = 10_000

export class CounterNames {
  /** The counter for all lines, used without `--by`. */
  readonly all: string
  private readonly cache = new Map<string | null, string>()

  constructor(private readonly prefix: string) {
    this.all = cut(prefix, limits.nameBytesMax)
  }

  /** The counter for a value. Null means that the line lacks the field. */
  of(value: string | null): string {
    const cached = this.cache.get(value)
    if (cached !== undefined) return cached
    const name = shorten(`${this.prefix}/${value ?? none}`)
    if (this.cache.size === cachedNamesMax) this.cache.clear()
    // A long value is not cached, because the cache would keep all of it in memory.
    if (value === null || value.length <= limits.nameBytesMax) this.cache.set(value, name)
    return name
  }
}

/** Shortens a long name. The result ends with a checksum, so that long values stay distinct. */
function shorten(text: string): string {
  // Replaces lone surrogates: JSON can contain them, but they are not valid UTF-8.
  const name = Buffer.from(text).toString()
  const short = cut(name, limits.nameBytesMax)
  if (short === name) return name
  const sum = createHash('sha256').update(name).digest('hex').slice(0, 16)
  return `${cut(name, limits.nameBytesMax - 1 - sum.length)}~${sum}`
}
