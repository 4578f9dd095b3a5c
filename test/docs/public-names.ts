/**
 * Collects the public names of the package from its sources.
 */
import { readFileSync, readdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import type * as TypeScript from 'typescript-5'
import { limits } from '../../lib/base/limits.js'
import { entries, root } from './pages.js'

// `import` would first search the compiler's 9 MB for their exports.
const ts = createRequire(import.meta.url)('typescript-5') as typeof TypeScript

/** The simulator's many options are documented in its types. */
const skipped = 'pull-gossip/sim'

/** The exported types whose members users call, pass or listen to. */
const types = /^(Store|GossipNode|Bus|Flood|Client|Counter|Register|Elements|Budget|Rights)$|(Options|Events)$/

function caught(pattern: RegExp, text: string): string[] {
  return [...text.matchAll(pattern)].map(([, name = '']) => name)
}

/** Returns the first segment of each path that the HTTP server compares. */
function routes(): string[] {
  const folder = `${root}cli/http/routes/`
  const sources = readdirSync(folder).map((name) => readFileSync(folder + name, 'utf8')).join('\n')
  return caught(/(?:\b(?:atPath|named|nameIn)\((?:request, )?|path\[0\] === )'(\w+)'/g, sources).map((name) => `/${name}`)
}

/** Whether users can use a symbol. */
function isPublic(symbol: TypeScript.Symbol): boolean {
  const isHidden = (node: TypeScript.Declaration): boolean => {
    if (ts.isPropertyDeclaration(node) && node.type?.kind === ts.SyntaxKind.NeverKeyword) return true
    return (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0
  }
  const isInternal = symbol.getJsDocTags().some(({ name }) => name === 'internal')
  return /^[a-z]/.test(symbol.name) && !isInternal && symbol.declarations?.some(isHidden) !== true
}

/** Returns the exported functions, and the members of each exported type. */
function exported(): [owner: string, names: string[]][] {
  const files = Object.entries(entries()).flatMap(([entry, paths]) => (entry === skipped ? [] : paths))
  const program = ts.createProgram(files, {
    strict: true,
    types: [],
    lib: ['lib.es2023.d.ts'],
    module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler
  })
  const checker = program.getTypeChecker()
  const namesOf = (some: TypeScript.Symbol[]): string[] => some.filter(isPublic).map(({ name }) => name)
  const membersOf = (symbol: TypeScript.Symbol): TypeScript.Symbol[] => {
    const type = checker.getDeclaredTypeOfSymbol(symbol)
    return (type.isUnion() ? type.types : [type]).flatMap((one) => one.getProperties())
  }
  return files.flatMap((path): [string, string[]][] => {
    const symbols = checker.getExportsOfModule(
      checker.getSymbolAtLocation(program.getSourceFile(path) as TypeScript.SourceFile) as TypeScript.Symbol
    )
      .map((symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol))
    return [
      ['functions', namesOf(symbols.filter(({ flags }) => flags & ts.SymbolFlags.Function))],
      ...symbols.filter(({ name }) => types.test(name)).map((type): [string, string[]] => [type.name, namesOf(membersOf(type))])
    ]
  })
}

/** Returns the public names by their owner: an exported type, or a sort such as `routes`. */
export function publicNames(): Map<string, Set<string>> {
  const lists: [string, string[]][] = [
    ...exported(),
    ['routes', routes()],
    ['limits', Object.keys(limits)],
    ['errors', caught(/\| '(ERR_\w+)'/g, readFileSync(`${root}lib/base/errors.ts`, 'utf8'))]
  ]
  const byOwner = new Map<string, Set<string>>()
  for (const [owner, names] of lists) byOwner.set(owner, new Set([...byOwner.get(owner) ?? [], ...names]))
  return byOwner
}
