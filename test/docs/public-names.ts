/**
 * Collects the public names of the package from its sources.
 */
import { readFileSync, readdirSync } from 'node:fs'
import ts from 'typescript-5'
import { programOf } from '../../program/program.js'
import { limits } from '../../lib/base/limits.js'
import { flagsOf, metrics } from '../../scripts/program-tables.js'
import { entries, root } from './pages.js'

/** The simulator's many options are documented in its types. */
const skipped = 'pull-gossip/sim'

function caught(pattern: RegExp, text: string): string[] {
  return [...text.matchAll(pattern)].map(([, name = '']) => name)
}

/** Returns the first segment of each path that the HTTP server compares. */
function routes(): string[] {
  const folder = `${root}program/http/routes/`
  const sources = readdirSync(folder).map((name) => readFileSync(folder + name, 'utf8')).join('\n')
  return caught(/(?:\b(?:atPath|named|nameIn)\((?:request, )?|path\[0\] === )'(\w+)'/g, sources).map((name) => `/${name}`)
}

/** Whether users see a symbol. */
function isPublic(symbol: ts.Symbol): boolean {
  const isHidden = (node: ts.Declaration): boolean => {
    return (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) !== 0
  }
  const isInternal = symbol.getJsDocTags().some(({ name }) => name === 'internal')
  return /^[a-z]/.test(symbol.name) && !isInternal && symbol.declarations?.some(isHidden) !== true
}

/** Returns the exported functions, and the members of exported types. */
function exported(): Record<'calls' | 'options' | 'events', string[]> {
  const files = Object.entries(entries()).flatMap(([entry, paths]) => (entry === skipped ? [] : paths))
  const program = ts.createProgram(files, {
    strict: true,
    types: [],
    lib: ['lib.es2023.d.ts'],
    module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler
  })
  const checker = program.getTypeChecker()
  const symbols = files
    .flatMap((file) =>
      checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(file) as ts.SourceFile) as ts.Symbol)
    )
    .map((symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol))
  const membersOf = (types: RegExp): ts.Symbol[] => symbols.filter(({ name }) => types.test(name)).flatMap((symbol) => {
    const type = checker.getDeclaredTypeOfSymbol(symbol)
    return (type.isUnion() ? type.types : [type]).flatMap((one) => one.getProperties())
  })
  const namesOf = (some: ts.Symbol[]): string[] => some.filter(isPublic).map(({ name }) => name)
  const functions = symbols.filter(({ flags }) => flags & ts.SymbolFlags.Function)
  return {
    calls: namesOf([...functions, ...membersOf(/^(Store|GossipNode|Bus|Flood|Client|Counter|Register|Elements|Budget)$/)]),
    options: namesOf(membersOf(/(Options|^Rights)$/)),
    events: namesOf(membersOf(/Events$/))
  }
}

/** Returns the public names by their sort, each name once. */
export async function publicNames(): Promise<Record<string, string[]>> {
  const names = {
    ...exported(),
    routes: routes(),
    flags: flagsOf(programOf().commands).flatMap(({ usage }) => usage.match(/--[\w-]+/) ?? []),
    limits: Object.keys(limits),
    errors: caught(/\| '(ERR_\w+)'/g, readFileSync(`${root}lib/base/errors.ts`, 'utf8')),
    metrics: (await metrics()).map(({ name }) => name)
  }
  return Object.fromEntries(Object.entries(names).map(([sort, all]) => [sort, [...new Set(all)]]))
}
