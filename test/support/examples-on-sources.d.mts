import type { Plugin } from 'esbuild'

export function runExamplesOnSources(): void
export const examplesOnSources: Plugin
