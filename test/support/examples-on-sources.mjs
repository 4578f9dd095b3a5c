/**
 * Lets a test import an example into its own process. The example imports the package by its name, and must get
 * the same sources as the test. The compiler finds those through `outDir` in tsconfig.json.
 */
import { registerHooks } from 'node:module'
import { fileURLToPath } from 'node:url'

const root = new URL('../../', import.meta.url)
const examples = new URL('example/', root)
const packageName = /^pull-gossip(\/|$)/

function sourceOf(specifier) {
  const entry = specifier.replace(packageName, '')
  return new URL(entry === '' ? 'index.ts' : `addons/entries/${entry}.ts`, root)
}

/** For tsx. Call it before you import the example with `import()`. */
export function runExamplesOnSources() {
  registerHooks({
    resolve(specifier, context, next) {
      const isOurs = packageName.test(specifier) && context.parentURL?.startsWith(examples.href)
      return next(isOurs ? sourceOf(specifier).href : specifier, context)
    }
  })
}

/** The same as a plugin of esbuild. */
export const examplesOnSources = {
  name: 'examples on sources',
  setup({ onResolve }) {
    onResolve({ filter: packageName }, ({ path, importer }) => {
      return importer.startsWith(fileURLToPath(examples)) ? { path: fileURLToPath(sourceOf(path)) } : undefined
    })
  }
}
