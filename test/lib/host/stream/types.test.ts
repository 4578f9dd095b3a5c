/**
 * Checks that the types of lib/base/pull.ts and of @types/pull-stream are assignable to each other.
 *
 * The proofs are types, which `npm run types` checks. The tests show that such a proof can fail: they compile right and wrong lines
 * with this project's options.
 */
import pull from 'pull-stream'
import test from 'tape'
import type { SourceFile } from 'typescript-5'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Abort, type Duplex, type Sink, type Source, type SourceCallback, type Through } from '../../../../lib/base/pull.js'
import { slow } from '../../../support/slow.js'

type Expect<Holds extends true> = Holds
type Assignable<From, To> = [From] extends [To] ? true : false
type BothWays<A, B> = [Assignable<A, B>, Assignable<B, A>] extends [true, true] ? true : false
type Not<Holds extends boolean> = Holds extends true ? false : true
type IsAny<T> = 0 extends 1 & T ? true : false

interface Frame {
  v: number
}

/** Each line is a compile error when it does not hold. */
export type Proofs = [
  Expect<BothWays<Abort, pull.Abort>>,
  Expect<BothWays<SourceCallback<Frame>, pull.SourceCallback<Frame>>>,
  Expect<BothWays<Source<Frame>, pull.Source<Frame>>>,
  Expect<BothWays<Sink<Frame>, pull.Sink<Frame>>>,
  Expect<BothWays<Through<Frame, string>, pull.Through<Frame, string>>>,
  Expect<BothWays<Duplex<Frame, string>, pull.Duplex<Frame, string>>>,

  // An `any` is assignable both ways to everything and would prove nothing.
  Expect<Not<IsAny<pull.Source<Frame>>>>,
  Expect<Not<IsAny<pull.Sink<Frame>>>>,
  Expect<Not<IsAny<pull.Through<Frame, string>>>>,
  Expect<Not<IsAny<pull.Duplex<Frame, string>>>>,

  Expect<Not<Assignable<Source<Frame>, pull.Source<string>>>>,
  Expect<Not<Assignable<pull.Sink<Frame>, Sink<string>>>>,
  Expect<Not<Assignable<Through<Frame, string>, pull.Through<string, Frame>>>>,
  Expect<Not<Assignable<pull.Duplex<Frame, string>, Duplex<string, Frame>>>>
]

/** Streams of this package keep their item type in the published `pull()`. */
export function piped(duplex: Duplex<Frame, string>, text: Through<Frame, string>): Source<string> {
  pull(duplex, text, duplex)
  pull(duplex.source, text, duplex.sink)
  return pull(duplex.source, text)
}

const root = fileURLToPath(new URL('../../../..', import.meta.url))
const path = join(root, 'test/lib/host/stream/planted.ts')
/** Parsed files, shared by all compilations: only the planted lines differ. */
const parsed = new Map<string, SourceFile | undefined>()

/** Compiles lines after imports of both packages, and returns the compiler's errors. */
async function complaints(...lines: string[]): Promise<string[]> {
  // The compiler takes a second to load, so a quick run must not import it.
  const { default: ts } = await import('typescript-5')
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), (name) => ts.sys.readFile(name)) as { config: unknown }
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root)
  const text = ["import type pull from 'pull-stream'", "import type * as ours from '../../../../lib/base/pull.js'", ...lines]
    .join(
      '\n'
    )
  const host = ts.createCompilerHost(options)
  const { getSourceFile } = host
  host.getSourceFile = (name, languageVersion, ...rest) => {
    if (name === path) return ts.createSourceFile(name, text, languageVersion)
    if (!parsed.has(name)) parsed.set(name, getSourceFile.call(host, name, languageVersion, ...rest))
    return parsed.get(name)
  }
  host.getCurrentDirectory = () => dirname(path)
  const program = ts.createProgram({ rootNames: [path], options, host })
  return ts.getPreEmitDiagnostics(program).map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'))
}

test('the compiler accepts the stream types of this package and of pull-stream for each other', slow, async (t) => {
  const found = await complaints(
    'export const a = (theirs: pull.Duplex<string, number>): ours.Duplex<string, number> => theirs',
    'export const b = (mine: ours.Duplex<string, number>): pull.Duplex<string, number> => mine'
  )
  t.deepEqual(found, [])
})

test('the compiler refuses a stream when its item type differs', slow, async (t) => {
  const [first, ...more] = await complaints(
    'export const a = (theirs: pull.Source<string>): ours.Source<string> => theirs',
    'export const b = (theirs: pull.Source<string>): ours.Source<number> => theirs'
  )
  t.match(first ?? 'no complaint', /^Type 'Source<string>' is not assignable to type 'Source<number>'/)
  t.deepEqual(more, [], 'and accepts the right line beside it')
  const proof = await complaints(
    'type Expect<Holds extends true> = Holds',
    'export type Wrong = Expect<[ours.Sink<string>] extends [pull.Sink<number>] ? true : false>'
  )
  t.match(proof.join('\n'), /^Type 'false' does not satisfy the constraint 'true'/, 'a proof of this very form is refused too')
})
