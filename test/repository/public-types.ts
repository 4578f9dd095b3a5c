/**
 * Finds the types that public signatures name, and that no entry of the package exports.
 *
 * Only written types count. The search skips private members, and what is marked as internal.
 */
import ts from 'typescript-5'

export interface HiddenType {
  name: string
  /** The file that declares the type. */
  file: string
  /** The exported name whose signature leads to the type. */
  usedBy: string
  /** The entry that exports `usedBy`. */
  entry: string
}

/** A handle takes its kind as a type argument, but only its protected members use that type. */
function isKindOfHandle(name: string, file: string): boolean {
  return name.endsWith('Kind') && /\/lib\/protocol\/kinds\/|\/addons\/kinds\/.*-kind\.ts$/.test(file)
}

function isPublic(node: ts.Node): boolean {
  if (ts.getJSDocTags(node).some(({ tagName }) => tagName.text === 'internal')) return false
  if (!ts.isClassElement(node) && !ts.isParameter(node)) return true
  if (node.name !== undefined && ts.isPrivateIdentifier(node.name)) return false
  return (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.NonPublicAccessibilityModifier) === 0
}

/** Users get the instances of a class from a function, if an entry exports only its type. */
function signatureParts(node: ts.Node, canConstruct: boolean): ts.Node[] {
  if (ts.isConstructorDeclaration(node) && !canConstruct) {
    return node.parameters.filter((parameter) => ts.isParameterPropertyDeclaration(parameter, node))
  }
  const parts: ts.Node[] = []
  ts.forEachChild(node, (child) => {
    if (!ts.isBlock(child) && !(ts.hasOnlyExpressionInitializer(node) && node.initializer === child)) parts.push(child)
  })
  return parts
}

/** Returns the names of the types that a declaration's public signatures use. */
function namesIn(node: ts.Node, canConstruct: boolean): ts.Node[] {
  if (!isPublic(node)) return []
  const inner = signatureParts(node, canConstruct).flatMap((part) => namesIn(part, canConstruct))
  return ts.isTypeReferenceNode(node) ? [node.typeName, ...inner] : inner
}

/** Returns what a class or interface extends. Its members are public, but its name is not needed. */
function basesOf(node: ts.Node): ts.Node[] {
  if (!ts.isClassDeclaration(node) && !ts.isInterfaceDeclaration(node)) return []
  const clause = node.heritageClauses?.find(({ token }) => token === ts.SyntaxKind.ExtendsKeyword)
  return clause?.types.map(({ expression }) => expression) ?? []
}

/** `entries` are the source files of the entries. Types from outside `folders` are others' types. */
export function hiddenTypes(entries: readonly string[], folders: readonly string[]): HiddenType[] {
  const isOurs = (file: string): boolean => folders.some((folder) => file.startsWith(folder))
  const program = ts.createProgram(entries, {
    types: [],
    noLib: true,
    module: ts.ModuleKind.ESNext,
    moduleResolution: ts.ModuleResolutionKind.Bundler
  })
  const checker = program.getTypeChecker()
  const resolved = (symbol: ts.Symbol): ts.Symbol =>
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol
  const symbolsAt = (nodes: ts.Node[]): ts.Symbol[] =>
    nodes.flatMap((node) => checker.getSymbolAtLocation(node) ?? []).map(resolved)
  const exportsOf = (entry: string): ts.Symbol[] =>
    checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(entry) as ts.SourceFile) as ts.Symbol)
  const exported = new Set(entries.flatMap(exportsOf).map(resolved))

  return entries.flatMap((entry) => {
    const hidden: HiddenType[] = []
    const seen = new Set<ts.Symbol>()
    const searched = new Set<ts.Symbol>()
    const search = (symbol: ts.Symbol, usedBy: string, canConstruct = false): void => {
      if (searched.has(symbol)) return
      searched.add(symbol)
      for (const node of symbol.declarations ?? []) {
        if (!isOurs(node.getSourceFile().fileName)) continue
        for (const base of symbolsAt(basesOf(node))) search(base, usedBy)
        for (const used of symbolsAt(namesIn(node, canConstruct))) {
          const file = used.declarations?.[0]?.getSourceFile().fileName ?? ''
          if (used.flags & ts.SymbolFlags.TypeParameter || !isOurs(file)) continue
          if (exported.has(used) || seen.has(used) || isKindOfHandle(used.name, file)) continue
          seen.add(used)
          hidden.push({ name: used.name, file, usedBy, entry })
          search(used, `${usedBy} > ${used.name}`)
        }
      }
    }
    for (const symbol of exportsOf(entry)) {
      search(resolved(symbol), symbol.name, symbol.declarations?.some(ts.isTypeOnlyExportDeclaration) !== true)
    }
    return hidden
  })
}
