/**
 * Tests the program with a journal: a killed host resumes from it, and the `journal` commands
 * check, export and import it.
 */
import { spawn, spawnSync } from 'node:child_process'
import {
  cpSync,
  createReadStream,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync
} from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import test from 'tape'
import { createStore } from '../../index.js'
import { scratchFolder } from '../support/scratch.js'
import { HostClient } from '../../cli/common/host-client.js'
import { FileJournal } from '../../addons/journal/file/file.js'
import { Folder } from '../../addons/journal/file/folder.js'
import { budget } from '../../addons/entries/kinds.js'
import { openJournal } from '../../addons/entries/journal.js'
import { Records } from '../../addons/journal/file/records.js'
import { withLimits } from '../../lib/base/limits.js'
import { env, holds, hosted, listening, program, run, says } from '../support/built.js'
import { Program } from '../support/program.js'
import { smallDisk } from '../support/small-disk.js'
import { eventually } from '../support/deadline.js'

/** The fields of `journal check --json` that these tests read. */
type Found = {
  state: string
  host: string
  life: string
  pid: number | null
  closed: boolean
  durable: string
  kinds: Record<string, number>
}

const head = '{"pullGossip":"changes","version":1,"host":"x"}\n'

/** Returns the lines of an export of `count` counters, without the header line. */
function linesOf(count: number): string {
  return Array.from({ length: count }, (_, i) => `{"author":"x~1","seq":${i + 1},"kind":"counter","name":"n${i}","body":[1,0]}\n`)
    .join('')
}

test('a killed host resumes from its journal as the same author', async (t) => {
  const data = join(scratchFolder(), 'data')
  const first = await hosted(t, 'kept', '--journal', data, '--durable', 'sync')
  const at = ['--host', 'kept']
  await says(t, ['counter', 'incr', 'calls', '5', ...at])
  first.signal('SIGKILL')
  await first.end
  const second = await hosted(t, 'kept', '--journal', data)
  t.equal(await says(t, ['counter', 'incr', 'calls', '2', ...at]), '7')
  t.equal((await says(t, ['explain', 'calls', ...at])).match(/kept~\w+ wrote/g)?.length, 1)

  const found = JSON.parse(await says(t, ['journal', 'check', data, '--json'])) as Found
  t.deepEqual(
    [found.state, found.host, found.pid, found.kinds],
    ['whole', 'kept', second.pid, { counter: 1 }],
    'check works while a host uses the journal'
  )
  for (const args of [
    ['journal', 'export', data],
    ['journal', 'import', data],
    ['host', '--host', 'kept', '--journal', data, '--no-socket']
  ]) {
    const { code, out, err } = await run(args)
    t.deepEqual([code, out, /    at /.test(err)], [1, '', false], args.join(' '))
    t.match(err, new RegExp(`ERR_LOCKED: the journal in .* is open in process ${second.pid}; it was left as it is`))
    if (args[1] === 'export') t.match(err, /Stop its host first\. Or run a second host with a journal/)
  }
  second.signal('SIGTERM')
  t.deepEqual(await second.end, { code: 0, signal: null })
  t.match(
    await says(t, ['journal', 'check', data]),
    /^state +whole\nhost +kept\nlife +\w+\nsize .*\ncells +1 counter\nwritten +in batches, and closed$/
  )
  const other = await run(['host', '--host', 'other', '--journal', data, '--no-socket'])
  t.deepEqual(
    [
      other.code,
      /the journal belongs to the host "kept", but this host is "other"; nothing was changed\. Start as "kept", or with another journal/
        .test(other.err)
    ],
    [1, true]
  )
  t.notOk(existsSync(join(data, 'lock')), 'a refused host leaves no lock')
})

test('a host keeps an image beside its journal, unless it has --no-image', async (t) => {
  for (const flags of [[], ['--no-image']]) {
    const data = scratchFolder()
    const store = createStore({ host: 'imaged', journal: await openJournal(data, { image: false }) })
    for (let i = 0; i < 600; i += 1) store.counter(`n${i}`).increment()
    await store.close()
    for (const count of ['2', '3']) {
      const host = await hosted(t, 'imaged', '--journal', data, ...flags)
      t.equal(await says(t, ['counter', 'incr', 'n599', '--host', 'imaged']), count)
      host.signal('SIGTERM')
      await host.end
    }
    t.equal(existsSync(join(data, 'journal.image')), flags.length === 0)
  }
})

test('a host prints the reason and advice on budgets once when it becomes a new author after a power loss', async (t) => {
  const data = scratchFolder()
  const journal = new FileJournal(new Folder(data), {
    durable: 'batch',
    boot: 'before the loss of power',
    limits: withLimits({}),
    after: () => () => {}
  })
  const lost = createStore({ host: 'power', journal, kinds: [budget] })
  lost.use(budget, 'ann').grant(10)
  await lost.settled({ disk: true })

  const begins = /^.* begins as the new author \w+~\w+: (.*)$/gm
  const first = await hosted(t, 'power', '--journal', data, '--quiet')
  const lines = [...first.out.matchAll(begins)].map(([, why = '']) => why)
  t.equal(lines.length, 1, first.out)
  t.match(
    lines[0] ?? '',
    /^(the system went down before the journal was closed|the journal was not closed, and it cannot be known whether the system went on)\. /
  )
  t.match(lines[0] ?? '', /`pull-gossip budget reclaim`/)
  const at = ['--host', 'power']
  const refused = await run(['budget', 'spend', 'ann', '4', ...at])
  t.deepEqual([refused.code, refused.out], [1, 'no\n'])
  t.match(
    refused.err,
    /^other hosts hold the rest: --wait 2s waits for it\n.*crashed.*`pull-gossip budget reclaim NAME`/
  )
  t.equal(await says(t, ['budget', 'reclaim', 'ann', ...at]), '10')
  t.equal(await says(t, ['budget', 'spend', 'ann', '4', ...at]), 'yes')
  first.signal('SIGKILL')
  await first.end

  const second = await hosted(t, 'power', '--journal', data)
  t.notOk(second.out.match(begins), 'a host that continues as the same author prints no notice')
  second.signal('SIGTERM')
  await second.end
  const copy = join(scratchFolder(), 'copy')
  cpSync(data, copy, { recursive: true })
  const third = new Program(t, program, 'host', '--host', 'power', '--journal', copy, '--json')
  await third.says(/"event":"socket"/)
  const told = third.out.trim().split('\n').map((line) => JSON.parse(line) as { event: string; author: string; why: string })
    .filter(({ event }) => event === 'new-author')
  t.deepEqual(told.map(({ why }) => why), ['the journal is a copy, or was put back from one'])
  t.notOk(
    (await hosted(t, 'fresh', '--journal', join(copy, 'fresh'))).out.match(begins),
    'a host with a new journal prints no notice'
  )
})

test('a host keeps its values and becomes a new author when it starts with --restored', async (t) => {
  const data = scratchFolder()
  const before = createStore({ host: 'back', journal: await openJournal(data) })
  before.counter('calls').increment(5)
  await before.close()
  const host = await hosted(t, 'back', '--journal', data, '--restored')
  t.match(host.out, /begins as the new author back~\w+: the journal was restored/)
  t.equal(await says(t, ['counter', 'incr', 'calls', '2', '--host', 'back']), '7')
  const { code, err } = await run(['host', '--restored'])
  t.deepEqual([code, /--restored means nothing without --journal/.test(err)], [2, true])
})

test('every write that a host answered survives a kill', async (t) => {
  const flags = ['--journal', join(scratchFolder(), 'data'), '--http', '0', '--http-write']
  let total = 0
  for (let round = 0; round < 4; round += 1) {
    const host = await hosted(t, 'killed', ...flags)
    const [, url = ''] = await host.says(/its page is (\S+)/)
    const client = await HostClient.find({ url })
    t.equal((await client.get('/counters/calls') as { value: number }).value, total)
    for (let i = 0; i < 10; i += 1) await client.post('/counters/calls', { increment: 1 })
    host.signal('SIGKILL')
    await host.end
    total += 10
  }
})

test('a host exits with an error when its journal cannot be created', {
  skip: existsSync('/proc/self') ? false : 'there is no /proc'
}, async (t) => {
  const file = join(scratchFolder(), 'file')
  writeFileSync(file, '')
  // Creating a folder in /proc fails with ENOENT, as it does in an automounted folder.
  for (const path of [file, join(file, 'below'), '/proc/pull-gossip/data']) {
    const { code, err } = await run(['host', '--host', 'nowhere', '--journal', path])
    t.deepEqual(
      [code, /^pull-gossip: ERR_DISK: the journal in .* cannot be opened: E.*; nothing was changed\.\n$/.test(err)],
      [1, true],
      err
    )
  }
})

test('exports a journal as lines, and imports each change once into another journal', async (t) => {
  const folder = scratchFolder()
  const [data, copy, file] = [join(folder, 'data'), join(folder, 'copy'), join(folder, 'lines.ndjson')]
  const host = await hosted(t, 'full', '--journal', data)
  await says(
    t,
    ['count', '--by', '1', '--name', 'n', '--host', 'full'],
    Array.from({ length: 3_000 }, (_, i) => `${i % 1_500}\n`).join('')
  )
  host.signal('SIGTERM')
  await host.end
  const before = readdirSync(data).map((name) => [name, readFileSync(join(data, name))])
  const lines = await says(t, ['journal', 'export', data])
  t.equal(lines.split('\n').length, 1_501)
  const { code, out, err } = await run(['journal', 'export', data, '--output', file])
  t.deepEqual(
    [code, out, err, readFileSync(file, 'utf8').trimEnd() === lines, readdirSync(folder)],
    [0, '', '1,500 changes\n', true, ['data', 'lines.ndjson']]
  )
  t.deepEqual(readdirSync(data).map((name) => [name, readFileSync(join(data, name))]), before, 'the journal is unchanged')

  t.match((await run(['journal', 'import', copy, file])).err, /has no host name; pass --host NAME/)
  t.equal(
    await says(
      t,
      ['journal', 'import', copy, '--host', 'full'],
      `${lines.replace(',"whole":false', '').split('\n').slice(0, 500).join('\n')}\n`
    ),
    '500 lines: 499 new, 0 known'
  )
  t.equal(await says(t, ['journal', 'import', copy, file, '--after', '400']), '1,501 lines: 1,001 new, 100 known')
  t.deepEqual(JSON.parse(await says(t, ['journal', 'import', copy, file, '--json', '--durable', 'sync'])), {
    lines: 1_501,
    kept: 0,
    duplicates: 1_500,
    past: 0,
    refused: {}
  })
  await hosted(t, 'full', '--journal', copy)
  t.equal(await says(t, ['counter', 'incr', 'n/7', '--host', 'full']), '3', 'a host starts from the imported journal')
})

test('an export refuses to overwrite its own journal', async (t) => {
  const data = scratchFolder()
  await says(t, ['journal', 'import', data, '--host', 'x'], head + linesOf(3))
  const file = join(data, 'journal')
  const before = readFileSync(file)
  const { code, err } = await run(['journal', 'export', data, '--output', file])
  t.deepEqual([code, err], [2, `pull-gossip: ${file} is the journal itself; choose another file for --output.\n`])
  t.ok(readFileSync(file).equals(before))
})

test(
  'an export writes through a symbolic link and into a pipe, and replaces neither',
  { skip: process.platform === 'win32' },
  async (t) => {
    const folder = scratchFolder()
    const [data, file, link, pipe] = ['data', 'file', 'link', 'pipe'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
      string
    ]
    await says(t, ['journal', 'import', data, '--host', 'x'], head + linesOf(3))
    writeFileSync(file, 'what was there', { mode: 0o600 })
    symlinkSync(file, link)
    await says(t, ['journal', 'export', data, '--output', link])
    t.equal(statSync(file).mode & 0o777, 0o600, 'the file keeps its mode')
    t.deepEqual([readlinkSync(link), readFileSync(file, 'utf8').split('\n').length], [file, 5])
    symlinkSync('later', join(folder, 'next'))
    await says(t, ['journal', 'export', data, '--output', join(folder, 'next')])
    t.equal(
      readFileSync(join(folder, 'later'), 'utf8'),
      readFileSync(file, 'utf8'),
      'also through a link whose target does not exist yet'
    )
    symlinkSync('loop', join(folder, 'loop'))
    const looped = await run(['journal', 'export', data, '--output', join(folder, 'loop')])
    t.deepEqual(
      [looped.code, /cannot write .*loop: ELOOP/.test(looped.err), looped.err.trimEnd().split('\n').length],
      [1, true, 1],
      looped.err
    )
    spawnSync('mkfifo', [pipe])
    const reader = createReadStream(pipe, 'utf8')
    const [read] = await Promise.all([reader.toArray(), says(t, ['journal', 'export', data, '--output', pipe])])
    t.deepEqual([read.join(''), statSync(pipe).isFIFO()], [readFileSync(file, 'utf8'), true])
  }
)

test('restores all text when PowerShell has saved the export in another code page', async (t) => {
  const folder = scratchFolder()
  const at = (name: string): string => join(folder, name)
  const change = { author: 'x~1', seq: 1, kind: 'counter', name: 'Zürich/東京/😀', body: [7, 0] }
  await run(['journal', 'import', at('first'), '--host', 'y'], { input: `${head}${JSON.stringify(change)}\n` })
  // PowerShell 5 decodes a program's output in the console's code page, and writes UTF-16 with CRLF.
  const { out } = await run(['journal', 'export', at('first')])
  const decoded = new TextDecoder('ibm866').decode(Buffer.from(out))
  const input = Buffer.from(`\ufeff${decoded.replaceAll('\n', '\r\n')}`, 'utf16le')
  t.equal((await run(['journal', 'import', at('second'), '--host', 'y'], { input })).code, 0)
  await run(['journal', 'export', at('second'), '--output', at('lines')])
  t.ok(readFileSync(at('lines'), 'utf8').includes(`"name":"${change.name}"`))
})

test('an import reads UTF-16 from PowerShell and gzip, and refuses other encodings', async (t) => {
  const folder = scratchFolder()
  const change = '{"author":"x~1","seq":1,"kind":"counter","name":"café","body":[1,0]}\r\n'
  const utf16 = Buffer.from(`\ufeff${head.replace('\n', '\r\n')}${change}\r\n`, 'utf16le')
  for (
    const [form, input, told] of [
      ['utf16', utf16, /in UTF-16LE/],
      ['gzip', gzipSync(`${head}${change}`), /compressed with gzip/]
    ] as const
  ) {
    const { code, out, err } = await run(['journal', 'import', join(folder, form), '--host', 'y'], { input })
    t.equal(code, 0, form)
    t.match(out, /lines: 1 new, 0 known\n$/)
    t.match(err, told)
    t.match(await says(t, ['journal', 'export', join(folder, form)]), /"name":"caf\\u00e9"/)
  }
  const latin = await run(['journal', 'import', join(folder, 'latin'), '--host', 'y'], {
    input: Buffer.from(`${head}${change}`, 'latin1')
  })
  t.equal(latin.code, 2)
  t.match(latin.err, /line 2 is not text in UTF-8/)
})

test('an interrupted import keeps the lines it read, prints where to continue, and exits with code 130', async (t) => {
  const data = join(scratchFolder(), 'data')
  const lines = linesOf(4_500)
  const importing = spawn(process.execPath, [program, 'journal', 'import', data, '--host', 'y'], {
    env,
    stdio: ['pipe', 'pipe', 'pipe']
  })
  t.teardown(() => importing.kill('SIGKILL'))
  let err = ''
  importing.stderr.setEncoding('utf8').on('data', (text: string) => {
    err += text
  })
  const end = new Promise<number | null>((resolve) => importing.on('close', resolve))
  importing.stdin.write(head + lines)
  // The journal file exists once the first lines are imported.
  await eventually(() => existsSync(join(data, 'journal')))
  importing.kill('SIGINT')
  t.equal(await end, 130)
  const [, after = ''] = /stopped; continue with --after (\d+)/.exec(err) ?? []
  t.ok(Number(after) >= 1_000, err)
  t.match(await says(t, ['journal', 'import', data, '--after', after], head + lines), /^4,501 lines: /)
  t.match(await says(t, ['journal', 'check', data]), /cells +4,500 counter/)
})

test('accepts a torn journal, reports a damaged one, and exports the data before the damage', async (t) => {
  const folder = scratchFolder()
  const data = join(folder, 'data')
  const lines = linesOf(50)
  await says(t, ['journal', 'import', data, '--host', 'y'], head + lines)
  const path = join(data, 'journal')
  const bytes = readFileSync(path)
  truncateSync(path, bytes.length - 5)
  t.match(
    await says(t, ['journal', 'check', data]),
    /^state +torn in its last record, which is normal after a crash: the next write removes \d+ B/
  )
  bytes.writeUInt8(bytes.readUInt8(bytes.length - 300) ^ 1, bytes.length - 300)
  writeFileSync(path, bytes)
  const damaged = await run(['journal', 'check', data])
  t.deepEqual([damaged.code, /^state +damaged at byte [\d,]+: the data before it is kept/.test(damaged.out)], [1, true])
  const part = await run(['journal', 'export', data])
  t.deepEqual([part.code, /is damaged at byte \d+: only the data before it was exported/.test(part.err)], [1, true])
  const written = part.out.replace(/,"whole":false(?=\}\s*$)/, '').trimEnd().split('\n').slice(1)
  t.ok(written.length > 30 && written.every((line) => lines.includes(line)), `${written.length} lines`)
  const rescued = await run(['journal', 'import', join(folder, 'rescued'), '--host', 'z'], { input: part.out })
  t.deepEqual([rescued.code, /truncated/.test(rescued.err)], [2, true], 'an import does not take it for a whole export')

  mkdirSync(join(folder, 'empty'))
  for (const command of ['check', 'export']) {
    const none = await run(['journal', command, join(folder, 'empty')])
    t.deepEqual([none.code, /there is no journal in/.test(none.err)], [1, true], command)
  }
  writeFileSync(path, new Records().add('h', JSON.stringify({ version: 9, file: 'x' })).take())
  for (const args of [['export', data], ['import', data, '--host', 'y']]) {
    const newer = await run(['journal', ...args])
    t.deepEqual([newer.code, /ERR_JOURNAL: the journal is of format 9/.test(newer.err), newer.out], [1, true, ''], args[0])
  }
})

test('reports invalid input and invalid lines with exit codes', async (t) => {
  const folder = scratchFolder()
  const data = join(folder, 'data')
  for (
    const [input, pattern] of [
      ['hello\n', /ERR_IMPORT: line 1 .*export/],
      ['', /the input is empty/],
      ['{"pullGossip":"changes","version":2}', /export of version 2/]
    ] as const
  ) {
    const { code, err } = await run(['journal', 'import', data, '--host', 'y'], { input })
    t.deepEqual([code, pattern.test(err)], [2, true], err)
  }
  t.equal((await run(['journal', 'import', data, join(folder, 'nothing'), '--host', 'y'])).code, 2)
  const mixed = await run(['journal', 'import', data, '--host', 'y'], {
    input: `${head}nonsense\n{"author":"x~1","seq":1,"kind":"counter","name":"n","body":[1,0]}\n${'{}\n'.repeat(40)}`
  })
  t.deepEqual([mixed.code, mixed.out], [1, '43 lines: 1 new, 0 known, 41 refused as line\n'])
  t.match(mixed.err, /^line 2 was refused: it is not an exported change\n/)
  t.deepEqual([mixed.err.trimEnd().split('\n').length, /further refused lines are only counted/.test(mixed.err)], [21, true])
  t.equal((await run(['journal', 'export', data, '--output', join(folder, 'no', 'such')])).code, 1)
  t.match(
    (await run(['host', '--host', 'z', '--journal', join(data, 'journal')])).err,
    /ERR_DISK: the journal in .* cannot be opened: EEXIST: \S+ is a file, and a folder is needed/
  )
})

test('count misses no line when its host dies, and counts at most the last batches twice', async (t) => {
  const { uri } = await listening(t, 'peer')
  const folder = scratchFolder()
  const file = join(folder, 'lines')
  const lines = (count: number): string => Array.from({ length: count }, (_, i) => `line ${i} of some\n`).join('')
  writeFileSync(file, lines(300_000))
  const start = (): Promise<Program> => hosted(t, 'dies', '--connect', uri, '--journal', join(folder, 'data'))
  const first = await start()
  const counting = new Program(t, program, 'count', file, '--follow', '--name', 'n', '--host', 'dies')
  await holds(t, 'dies', '/counters/n', (n: unknown) => Number(n) > 0)
  first.signal('SIGKILL')
  await first.end
  writeFileSync(file, lines(1_000), { flag: 'a' })
  await start()
  await holds(t, 'dies', '/counters/n', (n: unknown) => Number(n) >= 301_000)
  counting.signal('SIGINT')
  t.deepEqual(await counting.end, { code: 130, signal: null })
  const counted = Number(await says(t, ['counter', 'get', 'n', '--host', 'dies']))
  t.ok(counted < 330_000, `${counted} of 301,000`)
  await holds(t, 'peer', '/counters/n', counted)
})

test('an import reports a full disk, and succeeds when it is run again with free space', async (t) => {
  const data = smallDisk(t, '64k')
  if (data === null) return
  const into = ['journal', 'import', join(data, 'journal'), '--host', 'tight']
  const { code, err } = await run(into, { input: `${head}${linesOf(5_000)}` })
  t.deepEqual(
    [code, err],
    [
      1,
      'pull-gossip: the journal cannot be written (ENOSPC: no space left on device, write); its content is kept. Free disk space and run the import again.\n'
    ]
  )
  t.equal(spawnSync('mount', ['-o', 'remount,size=4m', data]).status, 0)
  t.match(await says(t, into, `${head}${linesOf(5_000)}`), /^5,001 lines: [\d,]+ new, [\d,]+ known$/)
})

test('a host with a full disk reports it, refuses writes with a code, serves reads, and recovers when space is freed', async (t) => {
  const data = smallDisk(t, '128k')
  if (data === null) return
  const { host, uri } = await listening(
    t,
    'tight',
    '--journal',
    data,
    '--http',
    '0',
    '--http-write',
    '--limit',
    'diskRetryMs=100'
  )
  await hosted(t, 'beside', '--connect', uri)
  const [, url = ''] = await host.says(/its page is (\S+)/)
  const write = async (name: string, value: string): Promise<[number, string]> => {
    const answer = await fetch(`${url}/registers/${name}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ value })
    })
    return [answer.status, (await answer.json() as { code?: string }).code ?? '']
  }
  t.deepEqual(await write('first', 'kept'), [200, ''])
  await holds(t, 'tight', '/registers/first', 'kept')
  const fill = async (fillerBytes: number): Promise<void> => {
    writeFileSync(join(data, 'filler'), new Uint8Array(fillerBytes))
    let refused: [number, string] = [200, '']
    for (let i = 0; refused[0] === 200 && i < 200; i += 1) refused = await write(`r${i}`, 'x'.repeat(5_000))
    t.deepEqual(refused, [503, 'ERR_DISK'])
  }
  await fill(60_000)
  await host.says(/writes are refused.*ERR_DISK.*no space left.* Make room on the disk of the journal\.$/m)
  t.match(
    (await run(['health', '--host', 'tight'])).out,
    /writes are refused: ERR_DISK.* Make room on the disk of the journal\.$/m
  )
  t.equal(await says(t, ['register', 'get', 'first', '--host', 'tight']), 'kept')
  let health = ''
  for (let i = 0; i < 100 && !health.includes('unclaimed'); i += 1) health = (await run(['health', '--host', 'beside'])).out
  t.match(
    health,
    /tight: unclaimed since .*: its journal cannot be written; see its own log/,
    'a peer says why that host is in doubt'
  )
  rmSync(join(data, 'filler'))
  await host.says(/the journal can be written again/)
  t.deepEqual(await write('last', 'kept'), [200, ''])
  await fill(1_000)
  host.signal('SIGTERM')
  t.deepEqual(await host.end, { code: 1, signal: null })
  t.match(host.err, /the journal lacks the last writes: ENOSPC.*\. They are lost, unless a peer has them\.$/m)
})

test('counts nothing twice when a host without peers imports its own export', async (t) => {
  const folder = scratchFolder()
  const [data, copy, file] = [join(folder, 'data'), join(folder, 'copy'), join(folder, 'lines.ndjson')]
  const count = async (n: number): Promise<number> => {
    const store = createStore({ host: 'alone', journal: await openJournal(data) })
    const { value } = store.counter('calls').increment(n)
    await store.close()
    return value
  }
  for (const n of [100, 100]) await count(n)
  cpSync(data, copy, { recursive: true })
  await run(['journal', 'export', copy, '--output', file])
  t.equal(await says(t, ['journal', 'import', data, file]), '2 lines: 0 new, 1 known', 'the export of a backup')
  const before = readFileSync(join(data, 'journal'))
  await run(['journal', 'export', data, '--output', file])
  t.deepEqual(readFileSync(join(data, 'journal')), before, 'an export leaves the journal unchanged')
  for (const n of [10, 10]) await count(n)
  t.equal(await says(t, ['journal', 'import', data, file]), '2 lines: 0 new, 1 known', 'its own export, two starts later')
  t.equal(await count(1), 221)
})

test('imports the budgets of its own export when unknown kinds have no space, and refuses an export that was cut', async (t) => {
  const folder = scratchFolder()
  const store = createStore({ host: 'alpha', kinds: [budget], journal: await openJournal(join(folder, 'old')) })
  for (let i = 0; i < 50; i += 1) store.use(budget, `credit/${i}`).grant(100)
  await store.close()
  const { out: lines } = await run(['journal', 'export', join(folder, 'old')])
  const imported = (name: string, input: string) =>
    run(['journal', 'import', join(folder, name), '--host', 'alpha', '--limit', 'unknownBytesMax=1000'], { input })
  const whole = await imported('new', lines)
  t.deepEqual([whole.code, /50 new/.test(whole.out)], [0, true], whole.out + whole.err)
  const cut = await imported('cut', `${lines.split('\n').slice(0, 20).join('\n')}\n`)
  t.deepEqual([cut.code, /truncated/.test(cut.err)], [2, true], cut.err)
})
