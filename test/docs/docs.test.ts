/**
 * Runs the code of README.md and the pages under docs/ with plain Node. Each block must compile,
 * print what it says, and end by itself.
 */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { deadlineMs } from '../support/deadline.js'
import { freePort } from '../support/loopback.js'
import { manifest, pageOf, pages, readme, root } from './pages.js'
import { createUserProject } from '../support/user-project.js'

type End = { code: number; stdout: string; stderr: string }

const blocks = pages.flatMap((page) => page.blocks)
const programs = blocks.filter(({ language }) => language === 'ts')

/** The languages that every page may use. */
const languages = ['ts', 'sh', 'text']

/** The further languages of each page, and the tests that check them. */
const checkedElsewhere: Record<string, string[]> = {
  'README.md': ['js', 'html'], // test/system/streams/readme.test.ts
  'docs/addons/budgets.md': ['js'], // test/system/crowded/browser-node.test.ts
  // test/system/crowded/browser-node.test.ts
  'docs/addons/client.md': ['js', 'html', 'jsx'],
  'docs/addons/clubs.md': ['js', 'html'], // test/system/page/club-recipes.test.ts
  'docs/addons/frameworks.md': ['js', 'vue'], // test/release/frameworks; React also in test/system/runtimes
  // test/system/page/kept-node.test.ts, test/system/page/rooms.test.ts, test/system/crowded/browser-node.test.ts
  'docs/addons/offline.md': ['js', 'jsx'],
  'docs/addons/postgres.md': ['yaml', 'js'], // test/system/fleet/pub.test.ts, test/system/postgres/manual.test.ts
  'docs/addons/private-groups.md': ['jsx'], // test/system/frameworks
  'docs/addons/rooms.md': ['jsx'], // test/system/page/rooms.test.ts
  'docs/addons/social-recipes.md': ['js'], // test/system/ssb/accounts.test.ts, test/system/ssb/files.test.ts
  'docs/addons/transports.md': ['js'], // test/system/streams/manual.test.ts
  // sharing.test.ts, test/system/adapters/without-redis.test.ts, test/system/runtimes
  'docs/addons/without-redis.md': ['js', 'jsx'],
  'docs/guide/choosing.md': ['js'], // test/system/crowded/browser-node.test.ts
  'docs/guide/clocks.md': ['js'], // test/system/crowded/browser-node.test.ts
  // test/system/ssb/manual.test.ts, test/system/streams/tracker.test.ts, test/system/page/strangers-guide.test.ts, test/system/ssb
  'docs/guide/social-app.md': ['js', 'html'],
  'docs/guide/streams.md': ['js'], // test/system/streams/manual.test.ts
  'docs/guide/tcp.md': ['js'], // test/system/streams/manual.test.ts
  'docs/operations/deployment.md': ['dockerfile', 'ini', 'yaml'], // test/cli/operations.test.ts
  'docs/operations/http.md': ['html'] // test/system/page/reconnects.test.ts
}

/** One wrong line for each entry: the compiler must find the entry's types. */
const planted = `
import { createStore } from 'pull-gossip'
import { doubleline } from 'pull-gossip/codec'
import { connect } from 'pull-gossip/tcp'
import { createNode } from 'pull-gossip/node'
createStore({ host: 1 })
doubleline.parse({ frameBytesMax: '1' })
connect('port')
createNode({ host: 'a', listen: 4000 })
`

/** Saves the blocks in a user's project. The compiler's options are those that Node's type stripping needs. */
function userFolder(): string {
  const folder = createUserProject()
  const config = {
    extends: `${root}tsconfig.json`,
    compilerOptions: {
      rootDir: folder,
      target: 'esnext',
      lib: ['esnext'],
      module: 'nodenext',
      moduleResolution: 'nodenext',
      erasableSyntaxOnly: true,
      verbatimModuleSyntax: true
    },
    include: ['*.mts']
  }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config))
  writeFileSync(join(folder, 'planted.mts'), planted)
  programs.forEach(({ text }, i) => writeFileSync(join(folder, `block-${i}.mts`), text.replace(/(?<=[:(])4000\b/g, String(port))))
  return folder
}

const port = await freePort()
const folder = userFolder()

/** Runs Node to its end, or to the deadline, which is a failure of its own. */
function node(cwd: string, ...args: string[]): Promise<End> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd, timeout: deadlineMs }, (error, stdout, stderr) => {
      const late = error?.killed === true ? 'the deadline passed\n' : ''
      resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : -1, stdout, stderr: late + stderr })
    })
  })
}

test('each block is code that runs here, a command, a picture, or a file that another test checks', (t) => {
  const unchecked = pages.flatMap(({ path, blocks: own }) => own.flatMap(({ language }) => {
    return languages.includes(language) || checkedElsewhere[path]?.includes(language) === true ? [] : [`${path}: ${language}`]
  }))
  t.deepEqual(unchecked, [])
  for (const page of pages)
    t.equal([...page.text.matchAll(/^ *```/gm)].length, 2 * page.blocks.length, `no block of ${page.path} was overlooked`)
  for (const { text, heading } of programs) t.match(text, /\/\/ prints: ./, `the code under "${heading}" says what it prints`)
  t.end()
})

test('the code compiles as written by a user, and a wrong line beside it does not', async (t) => {
  const { stdout } = await node(
    folder,
    `${root}node_modules/typescript-7/bin/tsc`,
    '-p',
    folder,
    '--pretty',
    'false',
    '--singleThreaded'
  )
  const complaints = stdout.trim().split('\n').filter((line) => /^\S/.test(line)).map((line) => line.replace(/: .*/, ''))
  t.deepEqual(complaints, ['planted.mts(6,15)', 'planted.mts(7,20)', 'planted.mts(8,9)', 'planted.mts(9,25)'], stdout)
})

programs.forEach(({ text, heading }, i) => {
  test(`the code under "${heading}" prints what it says, and ends by itself`, async (t) => {
    const said = [...text.matchAll(/\/\/ prints: (.*)$/gm)].map(([, line = '']) => line)
    const { code, stdout: out, stderr: err } = await node(folder, `block-${i}.mts`)
    t.equal(code, 0)
    t.equal(err, '')
    t.deepEqual(out.trimEnd().split('\n'), said)
  })
})

test('the README names the commands to start and to test', (t) => {
  const commands = readme.blocks.filter(({ language }) => language === 'sh').flatMap(({ text }) => text.trim().split('\n'))
  // The package is installed by test/release/installed.test.ts, and the peers run in test/system/streams.
  t.deepEqual(commands.filter((command) => !command.startsWith('npm install ')), [
    'npm ci && npm start',
    'npm ci && npm test',
    'node peer.mjs 4001',
    'node peer.mjs 4002 4001',
    'node peer.mjs 4003 4002'
  ])
  t.ok(manifest.scripts['start'] !== undefined && manifest.scripts['test'] !== undefined, 'and are there')
  t.end()
})

test('the table of limits matches lib/base/limits.ts, and the check fails when it does not', async (t) => {
  const check = (file: string): Promise<End> => node(root, '--import', 'tsx', 'scripts/limits-table.mjs', '--check', file)
  t.deepEqual(await check(`${root}docs/reference/limits.md`), { code: 0, stdout: '', stderr: '' })
  const other = join(folder, 'limits.md')
  writeFileSync(other, pageOf('docs/reference/limits.md').text.replace('| `pingMs` | 5,000 |', '| `pingMs` | 4,000 |'))
  const { code, stderr } = await check(other)
  t.equal(code, 1)
  t.match(stderr, /is not that of lib\/base\/limits\.ts/)
})
