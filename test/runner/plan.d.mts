/** Declares what the tests in TypeScript use of plan.mjs. */
export function testFiles(folder?: string): string[]
export function shardOf(names: readonly string[], shard: string): string[]
export function holdsProperties(file: string): boolean
