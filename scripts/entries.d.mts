/** The files of an entry, by their condition. The first releases have no `node`. */
export type Targets = { types: string; node?: string; browser?: string; default: string }
export function entriesIn(folder: string): Record<string, { import: Targets; require: Targets }>
