/**
 * Runs code that was written for the released versions with today's package: the examples of their docs, and programs that use each call, option and event.
 * The code must print what those docs say, or what it prints with the released package.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import test from 'tape'
import { freePort } from '../support/loopback.js'
import { forEachRelease, node, openToday, type Format, type Project, type Version } from '../support/released.js'

type Line = [label: string, value: unknown]
type Output = { lines: Line[]; err: string }
type Exports = Record<string, { require: { types: string } }>

const programs = new URL('./', import.meta.url)
/** Functions that every program gets: `say` prints a line of JSON, `until` waits for a condition. */
const tools = `
const say = (...line) => console.log(JSON.stringify(line, (_, value) => (typeof value === 'bigint' ? \`\${value}n\` : value)))
const until = async (holds) => {
  for (let i = 0; i < 2_000 && !holds(); i += 1) await new Promise((resolve) => setTimeout(resolve, 10))
}
`

/** Whether `whole` contains `part`. It may have more fields, but no other value, and no other order. */
function contains(whole: unknown, part: unknown): boolean {
  if (typeof part !== 'object' || part === null || typeof whole !== 'object' || whole === null) return Object.is(whole, part)
  if (Array.isArray(part))
    return Array.isArray(whole) && whole.length === part.length && part.every((one, i) => contains(whole[i], one))
  return Object.entries(part).every(([key, value]) => contains((whole as Record<string, unknown>)[key], value))
}

function pagesOf(folder: string): string[] {
  return [
    'README.md',
    ...readdirSync(join(folder, 'docs')).filter((name) => name.endsWith('.md')).sort().map((name) => `docs/${name}`)
  ]
}

/** The TypeScript blocks of a page. */
function examplesOf(folder: string, page: string): string[] {
  return [...readFileSync(join(folder, page), 'utf8').matchAll(/^```ts\n(.*?)^```$/gms)].map(([, code = '']) => code)
}

/** Each entry of a package: the name that programs import, and the file of its types. */
function entriesOf(project: Project): { name: string; types: string }[] {
  const { './package.json': _, ...exports } = (JSON.parse(project.text('package.json')) as { exports: Exports }).exports
  return Object.entries(exports).map(([entry, { require }]) => ({ name: `pull-gossip${entry.slice(1)}`, types: require.types }))
}

/** For each entry, a module that imports every name that the entry's types export. */
function typeImportsOf(project: Project): string[] {
  return entriesOf(project).map(({ name, types }) => {
    const exported = project.text(types).matchAll(
      /^export (?:type )?\{([^}]*)\}|^export (?:declare )?(?:type|interface|class|function|const) (\w+)/gm
    )
    const names = [...exported].flatMap(([, list, one]) => one ?? list?.match(/\w+(?=\s*(,|$))/g) ?? [])
    return `export type { ${[...new Set(names)].join(', ')} } from '${name}'\n`
  })
}

async function outputOf(project: Project, program: string, format: Format): Promise<Output> {
  const { code, out, err } = await project.run(tools + program, { format })
  return {
    lines: out.trimEnd().split('\n').map((line) => JSON.parse(line) as Line),
    err: code === 0 ? err : `exit code ${code}\n${err}`
  }
}

const root = fileURLToPath(new URL('../..', import.meta.url))
const today = openToday()
const port = await freePort()
// Examples write their files into the current folder.
process.chdir(today.folder)

/** Today's output of each program, which is compared with that of every release. */
const outputs = new Map<string, Output>()
/** Examples that run already: here, for an earlier release, or in test/docs/docs.test.ts while today's docs have them unchanged. */
const covered = new Set(pagesOf(root).flatMap((page) => examplesOf(root, page)))
/** The code of all releases that must compile. */
const typed = new Set<string>()

/** Tests that today's output of a program contains the output of a release. */
function compare(project: Project, title: string, program: string): void {
  test(`${title}, by import and by require`, async (t) => {
    const before = await outputOf(project, program, 'import')
    t.equal(before.err, '', 'the released package reports no error')
    t.ok(before.lines.length > 5)
    for (const format of ['import', 'require'] as const) {
      const now = outputs.get(format + program) ?? await outputOf(today, program, format)
      outputs.set(format + program, now)
      t.equal(now.err, '', `by ${format} today's package reports none`)
      before.lines.forEach(([label, value], i) => {
        const isSame = now.lines[i]?.[0] === label && contains(now.lines[i][1], value)
        t.ok(isSame, `by ${format}: ${label}`)
        if (!isSame) t.comment(`released ${JSON.stringify(value)}\n# today ${JSON.stringify(now.lines[i])}`)
      })
    }
  })
}

function play(project: Project, version: Version): void {
  const names = entriesOf(project).map(({ name }, i) => `import * as entry${i} from '${name}'
say('${name}', Object.fromEntries(Object.entries(entry${i}).map(([name, one]) => [name, typeof one])))`)
  compare(project, `each entry exports what it did in ${version}`, names.join('\n'))
  for (const name of readdirSync(programs).filter((one) => one.endsWith('.mjs') && one !== 'packaging.mjs').sort()) {
    compare(project, `${name} prints what it did with ${version}`, readFileSync(new URL(name, programs), 'utf8'))
  }

  for (const code of typeImportsOf(project)) typed.add(code)
  for (const page of pagesOf(project.path(''))) {
    const all = examplesOf(project.path(''), page)
    const codes = all.filter((code) => !covered.has(code))
    for (const code of all) for (const set of [typed, covered]) set.add(code)
    if (codes.length === 0) continue
    test(`the examples of ${page} of ${version} print what they did`, async (t) => {
      const { code, out, err } = await today.run(codes.map((one) => one.replaceAll(':4000', `:${port}`)))
      // Node 26 and later show that an object is a proxy. `data` of a flood was always one.
      const printed = out.trimEnd().replaceAll(/Proxy\((.*)\)/g, '$1')
      const promised = [...codes.join('').matchAll(/\/\/ prints: (.*)$/gm)].map(([, line = '']) => line)
      // One example measures an idle reconnect. Each hello has since gained the feature "d", in four bytes.
      t.deepEqual(
        printed.split('\n'),
        page === 'docs/figures.md' ? promised.map((line) => line.replace(/^207\b/, '215')) : promised
      )
      t.deepEqual({ code, err }, { code: 0, err: '' })
    })
  }
}

forEachRelease('programs', play)

test("released examples and type names compile with today's types, and a wrong line beside them does not", async (t) => {
  const folder = join(today.folder, 'typed')
  mkdirSync(folder)
  const planted = "import { createStore } from 'pull-gossip'\ncreateStore({ host: 1 })\n"
  ;[planted, ...typed].forEach((code, i) => writeFileSync(join(folder, `example-${i}.ts`), code))
  const compilerOptions = {
    target: 'es2022',
    module: 'nodenext',
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    noEmit: true,
    skipLibCheck: true,
    types: ['node']
  }
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }))
  const { out } = await node([join(root, 'node_modules/typescript-7/bin/tsc'), '-p', folder, '--pretty', 'false'])
  t.deepEqual(
    out.trim().split('\n').filter((line) => /^\S/.test(line)).map((line) => /[^/]*$/.exec(line.replace(/: .*/, ''))?.[0]),
    ['example-0.ts(2,15)'],
    out
  )
})
