/**
 * Gives Node's `process` and `fs` to the code of journals that pages load too.
 */

/** Undefined in a page. */
export function nodeProcess(): Partial<typeof process> | undefined {
  return (globalThis as { process?: Partial<typeof process> }).process
}

/** Undefined in a page. */
export const nodeFs = () => nodeProcess()?.getBuiltinModule?.('node:fs')
