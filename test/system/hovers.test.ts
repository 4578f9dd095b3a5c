/**
 * Runs the `@example` of each hover with the installed package: in Chromium if it is for pages, and
 * otherwise in Node.
 */
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import test, { type Test } from 'tape'
import ts from 'typescript-5'
import { entriesIn } from '../../scripts/entries.mjs'
import { root } from '../docs/pages.js'
import { profileOf } from '../support/browser.js'
import { holds, skip as withoutBrowser } from '../support/chromium.js'
import { eventually } from '../support/deadline.js'
import { lack } from '../support/lack.js'
import { freePort } from '../support/loopback.js'
import { openToday } from '../support/released.js'
import { bundled, Front } from './page/front.js'

const factories = /^((create|open|journalsIn|roomsIn)[A-Z]\w*|[a-z]\w+LimitStore|signed|gossip)$/
/** The packages of others that examples import, by the folder that installs them. */
const others = {
  'test/system/adapters': ['express-rate-limit', 'fastify', '@fastify/rate-limit', 'socket.io'],
  'test/system/ssb': ['secret-stack', 'ssb-keys']
}

const today = openToday()
// Examples write their files into the current folder.
process.chdir(today.folder)

function readExamples(): { name: string; code: string }[] {
  const files = readdirSync(today.path('dist/cjs'), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.d.ts')
  )
  const text = files.map((name) => today.text(`dist/cjs/${name}`)).join('\n').replace(/^ +\* ?/gm, '')
  return [...text.matchAll(/^@example\n```\w+\n(.*?)^```$.*? function (\w+)/gms)].map(([, code = '', name = '']) => ({
    name,
    code
  }))
}

/** Links the packages that an example imports into the project. Returns what the machine lacks, or null. */
function linkOthers(code: string): string | null {
  for (const [folder, names] of Object.entries(others)) {
    for (const name of names.filter((one) => code.includes(`'${one}'`))) {
      const [from, to] = [join(root, folder, 'node_modules', name), join(today.folder, 'node_modules', name)]
      if (!existsSync(from)) return `${name} is not installed: npm ci --prefix ${folder}`
      mkdirSync(dirname(to), { recursive: true })
      if (!existsSync(to)) symlinkSync(from, to, 'junction')
    }
  }
  return null
}

async function printedInNode(t: Test, example: string): Promise<string[]> {
  const format = example.includes('require(') ? 'require' : 'import'
  const { code, out, err } = await today.run(example.replaceAll('4000', String(await freePort())), { format })
  t.deepEqual([code, err], [0, ''])
  return out.trimEnd().split('\n')
}

async function printedInPage(t: Test, example: string): Promise<string[]> {
  const front = await Front.open(t, { '/page.js': await bundled(`${example}globalThis.isDone = true`, today), '/worker.js': '' })
  const page = await (await profileOf(t)).newPage()
  const lines: string[] = []
  page.on('console', (line) => line.type() === 'log' && lines.push(line.text())).on('pageerror', (error) => t.error(error))
  await page.goto(`${front.url}/page`)
  await holds(page, 'globalThis.isDone')
  // A listener may print after the end of the module.
  await eventually(() => lines.length >= example.split('// prints:').length - 1)
  return lines
}

test('shows an example in the hover of each factory', (t) => {
  const imports = Object.values(entriesIn(today.path(''))).map(({ require }) => today.path(require.types))
  const program = ts.createProgram(imports, { module: ts.ModuleKind.NodeNext, noLib: true, types: [] })
  const checker = program.getTypeChecker()
  const exported = imports.flatMap((path) =>
    checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(path) as ts.Node) as ts.Symbol)
  )
  for (const symbol of exported.filter(({ name }) => factories.test(name))) {
    const overloads = checker.getTypeOfSymbol(symbol).getCallSignatures()
    t.ok(overloads.length > 0 && overloads.every((one) => one.getJsDocTags().some(({ name }) => name === 'example')), symbol.name)
  }
  t.end()
})

for (const { name, code } of readExamples()) {
  const isForPages = /'pull-gossip\/(browser|club)'/.test(code)
  const skip = isForPages ? withoutBrowser : lack(linkOthers(code))
  test(`the example of ${name} prints what it says${isForPages ? ' in a page' : ', and ends'}`, { skip }, async (t) => {
    const said = [...code.matchAll(/\/\/ prints: (.*)$/gm)].map(([, line]) => line)
    t.deepEqual(await (isForPages ? printedInPage : printedInNode)(t, code), said)
  })
}
