/**
 * Tests the demo's word count on a small corpus: it is exact through every fault, and reports
 * differences.
 */
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import test from 'tape'
import type { Report } from '../../cli/demo/messages.js'
import { makeSocketFolder } from '../../cli/demo/network.js'
import { differencesOf, summaryOf, verdictOf } from '../../cli/demo/report.js'
import {
  deal,
  elementOf,
  isFoundWord,
  longer,
  countExpected,
  textFiles,
  wordsOf,
  type FoundWord,
  type Expected
} from '../../cli/demo/words.js'
import { limits } from '../../index.js'
import { program } from '../support/built.js'
import { lives, Program } from '../support/program.js'
import { read, until } from '../support/requests.js'
import { thrown } from '../support/thrown.js'
import { scratchFolder } from '../support/scratch.js'

const once = ['demo', '--once']
const pace = ['--pace', '2000']
const hosts = ['α', 'β', 'γ', 'δ', 'ε']
const filesMax = 45
const wordsPerFile = 120

function write(base: string, path: string, text: string): string {
  const file = join(base, path)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  return file
}

/** A folder of a few packages, each with its README or LICENSE: common words, rare ones, and such as are not ASCII; and three files without. */
function corpus(): string {
  const base = scratchFolder()
  for (let i = 0; i < filesMax; i += 1) {
    const word = (j: number): string => (j % 3 === 0 ? 'The' : j % 7 === 0 ? `größe${j}` : `word${(i * j) % 50}`)
    const words = Array.from({ length: wordsPerFile }, (_, j) => word(j))
    write(base, `package${i}/${i % 2 === 0 ? 'README.md' : 'LICENSE'}`, words.join(' '))
  }
  for (const i of [7, 8, 9]) write(base, `package${i}/empty/README`, '- - -')
  return base
}

/** The processes of the job, as it told them. */
function pids(out: string): number[] {
  return [...out.matchAll(/ is process (\d+) /g)].map(([, pid]) => Number(pid))
}

test('five processes count alike to the last word, through a cut link and a killed host', async (t) => {
  const job = new Program(t, program, ...once, '--verbose', '--corpus', corpus(), ...pace)
  t.deepEqual(await job.end, { code: 0, signal: null }, 'it ended well')
  t.equal(job.err, '', 'nothing went to stderr')
  const story = [
    'the mesh is complete',
    'CUT',
    'all of it claimed by',
    'KILLED γ',
    'RESTARTED γ',
    'HEALED',
    'all hosts hold',
    'EQUAL: '
  ]
  const places = story.map((what) => job.out.indexOf(what))
  t.ok(places.every((place, i) => place > (places[i - 1] ?? -1)), 'everything happened, one after the other')
  const total = (filesMax * wordsPerFile).toLocaleString('en')
  const summary = job.out.slice(job.out.indexOf('\n\n')).trimEnd().split('\n')
  t.ok(summary.length <= 24 && summary.every((line) => line.length <= 80), 'the summary fits a screen')
  const rows = hosts.map((host) =>
    new RegExp(`^${host} +${total} +\\d+ +${filesMax} +yes +4 +(\\S+) +[\\d.]+ kB`, 'm').exec(job.out)
  )
  t.notOk(rows.includes(null), 'each host has all words and files, and has found the four others')
  t.match(job.out, /^top: the 1,800,/m, 'it says what occurs most')
  t.match(job.out, /^last file: package\d+\//m, 'which file came last')
  t.match(job.out, /^longest: größe112 \(8 in package0\/README\.md\)$/m, 'and what is longest')
  t.match(
    job.out,
    new RegExp(`^EQUAL: every counter [^]*, and so are the set of ${filesMax} files\\sand the longest words\\.$`, 'm')
  )
  const lastWords = [...job.out.split('CUT')[0]?.matchAll(/(\S) (lost|is in sync with) (\S)/g) ?? []]
  t.notOk(
    [...new Map(lastWords.map(([, a, what, b]) => [`${a}${b}`, what])).values()].includes('lost'),
    'no link is lost before the cut'
  )
  t.match(job.out, /α lost β/)
  const reconnected = hosts.flatMap((host, i) => (rows[i]?.[1] ?? '').split('').map((peer) => `${host}${peer}`))
  t.deepEqual(
    ['αβ', 'βα', 'αγ', 'βγ', 'δγ', 'εγ'].filter((link) => !reconnected.includes(link)),
    [],
    'each link that broke says so'
  )
  t.match(job.out, /s  [\d,]+ words, lag [\d,]+/, 'it told how far it was')
  t.equal(new Set(pids(job.out)).size, 6, 'the host that was killed came back as another process')
  t.deepEqual(pids(job.out).filter(lives), [], 'no process is left')
})

test('text that grew while it was counted makes the job fail and name the word', async (t) => {
  const base = corpus()
  const [first = ''] = textFiles(base)
  const job = new Program(t, program, ...once, '--corpus', base, ...pace)
  await job.says(/CUT the link/)
  // By now it was read, and the expected count comes last.
  appendFileSync(first, ' planted')
  t.deepEqual(await job.end, { code: 1, signal: null })
  t.match(job.out, /^DIFFERENT:$/m)
  for (const host of hosts) t.ok(job.out.includes(`${host} counted "planted" 0 times, but the expected count is 1.`), host)
  t.notOk(job.out.includes('EQUAL'))
  t.ok(job.out.slice(0, job.out.indexOf('\n\n')).split('\n').length <= 24, 'without --verbose, the phases fit a screen')
})

test('fails the demo and leaves no process when a host dies unexpectedly', async (t) => {
  const job = new Program(t, program, ...once, '--corpus', corpus(), ...pace)
  const [, pid] = await job.says(/β is process (\d+) /)
  await job.says(/the mesh is complete/)
  process.kill(Number(pid), 'SIGKILL')
  t.deepEqual(await job.end, { code: 1, signal: null })
  t.match(job.out, /FAILED: β ended unasked \(SIGKILL\)/)
  t.deepEqual(pids(job.out).filter(lives), [])
})

test('an interrupted job ends its hosts and fails', async (t) => {
  const job = new Program(t, program, ...once, '--corpus', corpus(), ...pace)
  await job.says(/KILLED γ/)
  job.signal('SIGINT')
  t.deepEqual(await job.end, { code: 1, signal: null })
  t.match(job.out, /FAILED: ended by SIGINT/)
  t.deepEqual(pids(job.out).filter(lives), [])
})

test('a job that is killed takes its hosts with it', async (t) => {
  const job = new Program(t, program, ...once, '--corpus', corpus(), ...pace)
  await job.says(/the mesh is complete/)
  job.signal('SIGKILL')
  // Its hosts write to the same pipe, which closes when the last of them is gone.
  t.deepEqual(await job.end, { code: null, signal: 'SIGKILL' })
})

test('reports a folder without text instead of counting it', async (t) => {
  const job = new Program(t, program, ...once, '--corpus', scratchFolder())
  t.deepEqual(await job.end, { code: 1, signal: null })
  t.match(job.out, /FAILED: there is no README or LICENSE/)
  const missing = new Program(t, program, ...once, '--corpus', '/nowhere')
  t.deepEqual(await missing.end, { code: 1, signal: null })
  t.match(missing.out, /FAILED: there is no folder \/nowhere with text; name another one by --corpus\.$/m)
})

test('joins all hosts of the live demo when some have no word to count', async (t) => {
  const folder = scratchFolder()
  writeFileSync(join(folder, 'LICENSE'), '...')
  writeFileSync(join(folder, 'README'), 'one two')
  const demo = new Program(t, program, 'demo', '--corpus', folder, '--http', '0')
  const [, url = ''] = await demo.says(/the page is (\S+)/)
  for (const host of ['α', 'β', 'γ', 'δ', 'ε']) {
    const count = async (): Promise<number> =>
      (await read<{ value: number }>(Number(new URL(url).port), `/hosts/${encodeURIComponent(host)}/counters/two`)).value
    await until(async () => await count() > 0)
    t.ok(await count() > 0, host)
  }
  demo.signal('SIGTERM')
  await demo.end
})

test('where another program has the port of the page, the demo says how to take a free one', async (t) => {
  const other = createServer()
  t.teardown(() => {
    other.close()
  })
  await new Promise<void>((resolve) => {
    other.listen(0, '127.0.0.1', resolve)
  })
  const job = new Program(t, program, 'demo', '--corpus', corpus(), '--http', String((other.address() as AddressInfo).port))
  t.deepEqual(await job.end, { code: 1, signal: null })
  t.match(
    job.out,
    /FAILED: the page cannot be served at 127\.0\.0\.1:\d+: listen EADDRINUSE.*--http 0/
  )
  t.deepEqual(pids(job.out).filter(lives), [])
})

test('hosts have their sockets in /tmp where TMPDIR is missing or has a long path; without either the job says what to set', (t) => {
  const long = join(scratchFolder(), 'l'.repeat(100))
  mkdirSync(long)
  for (const place of ['/nowhere', long]) {
    const made = makeSocketFolder([place, '/tmp'])
    t.match(made, /^\/tmp\/pull-gossip-demo-/)
    rmSync(made, { recursive: true })
  }
  t.match(String(thrown(() => makeSocketFolder(['/nowhere', long]))), /ENOENT.*its path is too long.*set TMPDIR to a folder/)
  t.end()
})

test('an option that makes no sense makes the job fail before it begins', async (t) => {
  const job = new Program(t, program, ...once, '--pace', 'fast')
  t.deepEqual(await job.end, { code: 2, signal: null })
  t.match(job.err, /argument 'fast' is invalid\. It takes a whole number of at least 1/)
})

const find: FoundWord = { word: 'constructor', file: 'a/README' }
const expected: Expected = {
  counts: new Map([['the', 3], ['of', 2], ['constructor', 1]]),
  files: new Set(['a/README', 'LICENSE']),
  longest: new Map([['α', find]])
}
const right: [string, number][] = [['of', 2], ['constructor', 1], ['the', 3]]

function report(counts: [string, number][], more: Partial<Report> = {}): Report {
  const files = ['LICENSE', 'a/README']
  const total = counts.reduce((sum, [, count]) => sum + count, 0)
  return {
    host: 'α',
    coherent: true,
    counts,
    total,
    files,
    todo: [],
    longest: [['α', find]],
    last: 'LICENSE',
    links: [],
    ...more
  }
}

test('every kind of difference from the expected count is found', (t) => {
  t.deepEqual(differencesOf(report(right), expected), [])
  t.deepEqual(differencesOf(report([['the', 4], ['of', 1], ['more', 1]]), expected), [
    'α counted "the" 4 times, but the expected count is 3.',
    'α counted "of" 1 times, but the expected count is 2.',
    'α counted "constructor" 0 times, but the expected count is 1.',
    'α counted "more" 1 times, but the expected count is 0.'
  ])
  t.deepEqual(differencesOf(report(right, { total: 7 }), expected), ['α counted 7 words in all, but the expected count is 6.'])
  t.ok(verdictOf([report(right), report(right)], expected).equal)
  t.notOk(verdictOf([report(right), report([...right, ['', 0]])], expected).equal, 'a counter too many, though it is zero')
  t.notOk(verdictOf([report(right, { coherent: false })], expected).equal, 'a host that is not coherent')
  const many = verdictOf([report([])], { ...expected, counts: new Map(Array.from({ length: 25 }, (_, i) => [`word${i}`, 1])) })
  t.equal(many.lines.at(-1), '… and 16 more.')
  t.match(summaryOf([report([['b', 2], ['a', 2], ['c', 3]])]).join('\n'), /top: c 3, a 2, b 2$/m)
  t.end()
})

test('every kind of difference in sets and registers is found', (t) => {
  const told = (more: Partial<Report>): string[] => differencesOf(report(right, more), expected)
  t.deepEqual(told({ files: ['LICENSE', 'b/README'] }), [
    'α lacks "a/README" among the files counted.',
    'α has "b/README" among the files counted, and it has no words.'
  ])
  t.deepEqual(told({ todo: ['LICENSE'] }), ['α holds that "LICENSE" is still to be counted.'])
  t.deepEqual(told({ longest: [['α', { word: 'of', file: 'LICENSE' }], ['β', find]] }), [
    'α holds of (2 in LICENSE) as the longest word of α, not constructor (11 in a/README).',
    'α holds constructor (11 in a/README) as the longest word of β, not nothing.'
  ])
  t.deepEqual(told({ longest: [] }), ['α holds nothing as the longest word of α, not constructor (11 in a/README).'])
  t.deepEqual(told({ last: undefined }), ['α holds nothing as the file counted last, which is none of them.'])
  const { lines } = verdictOf([report(right), report(right, { host: 'β', last: 'a/README' })], expected)
  t.deepEqual(lines, ['', 'DIFFERENT:', 'The hosts hold different files as the one counted last: LICENSE, a/README.'])
  t.end()
})

test('the longest word of some files is the same, in whatever order they are read', (t) => {
  const finds = [{ word: 'ab', file: 'x' }, { word: 'ab', file: 'y' }, { word: 'ac', file: 'a' }, { word: 'z', file: 'a' }]
  for (const turned of [finds, finds.toReversed()]) t.deepEqual(turned.reduce<FoundWord | undefined>(longer, undefined), finds[0])
  t.ok(isFoundWord({ word: '', file: '' }))
  for (const value of [null, 1, 'word', [], {}, { word: 'x' }, { word: 'x', file: 1 }])
    t.notOk(isFoundWord(value), JSON.stringify(value))
  t.end()
})

test('the corpus is every README and LICENSE, in one order, dealt out to the last file', (t) => {
  const base = scratchFolder()
  const paths = ['LICENCE', 'a/README', 'a/license-MIT.txt', 'b/Readme.rst', 'b/c/readme.markdown'].map((path) =>
    write(base, path, 'x')
  )
  for (const path of ['a/index.js', 'b/not-a-README', 'readme.d/other']) write(base, path, 'x')
  t.deepEqual(textFiles(base), paths)
  const hands = deal(paths, 3)
  t.deepEqual(hands, [[paths[0], paths[3]], [paths[1], paths[4]], [paths[2]]])
  t.end()
})

test('words are runs of letters and digits in lower case, and fit into a name', (t) => {
  const base = scratchFolder()
  const { nameBytesMax } = limits
  const file = write(base, 'README', `Don't PANIC: größe_42 日本語 ${'é'.repeat(nameBytesMax)} ${'x' + '𝒳'.repeat(nameBytesMax)}`)
  const cut = ['é'.repeat(nameBytesMax / 2), 'x' + '𝒳'.repeat(Math.floor((nameBytesMax - 1) / 4))]
  t.deepEqual(wordsOf(file), ['don', 't', 'panic', 'größe', '42', '日本語', ...cut])
  const empty = write(base, 'LICENSE', '')
  const { counts, files, longest } = countExpected(base, new Map([['α', [file, empty]], ['β', [file]], ['γ', [empty]]]))
  t.equal(counts.get('42'), 2)
  t.deepEqual([...files], ['README'])
  t.deepEqual([...longest.keys()], ['α', 'β'])
  t.end()
})

test('truncates a file name so that it fits into a set element', (t) => {
  t.equal(elementOf(join('some', 'folder'), join('some', 'folder', 'a', 'README')), 'a/README')
  t.equal(elementOf('.', 'é'.repeat(200)), 'é'.repeat(Math.floor((limits.partBytesMax - 1) / 2)))
  t.end()
})
