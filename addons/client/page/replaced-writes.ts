/**
 * Decides which unsent write a register write replaces, and which of those it remembers.
 *
 * Many offline writes to a register are sent as one. If the server refuses that one, the client goes
 * back through the remembered writes until the server takes one.
 */
import { exceeds } from '../../../lib/base/utf8.js'
import type { Pending, Write } from './pending-writes.js'

const rememberedMax = 16

/** The default of the limit `bodyBytesMax`. */
const usualValueBytesMax = 16_384

/**
 * A deletion and a write never replace each other, and a write replaces none that asks for a later
 * expiry. A value that servers usually refuse replaces no smaller one. So the last text that fits
 * is sent, however long the user has gone on typing.
 */
export function canReplace(write: Write, earlier: Write): boolean {
  return write.action === earlier.action && endOf(write) >= endOf(earlier) && (!isLarge(write) || isLarge(earlier))
}

/** Returns the latest of these writes, after the first one, which is the last resort if all of those are refused. */
export function remembered(writes: Pending[]): Pending[] {
  return writes.filter((_, i) => i === 0 || i > writes.length - rememberedMax)
}

/** Returns the writes that a write has replaced, and then itself. */
export function withReplaced(one: Pending): Pending[] {
  return [...one.replaced ?? [], one]
}

function isLarge(write: Write): boolean {
  return write.kind === 'register' && exceeds(JSON.stringify(write.value ?? null), usualValueBytesMax)
}

/** Returns the expiry of a write as a number; 0 if it has none. */
function endOf({ expire = 0 }: Write): number {
  return expire === 'never' ? Infinity : expire
}
