/**
 * Tests how `count` finds the field of `--by` in access logs, JSON and tables, in every encoding.
 */
import * as fc from 'fast-check'
import test, { type Test } from 'tape'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import { parserOf, type Format, type Plan } from '../../cli/count/entry-parsers.js'
import { accessField, isTruncated, pairField } from '../../cli/count/extract-field.js'
import { LineSplitter } from '../../cli/count/line-splitter.js'
import { InputNotes } from '../../cli/count/input-notes.js'
import { isAlike, isRotated } from '../../cli/count/rotation.js'
import { CsvRows } from '../../cli/count/csv-rows.js'
import { textOf } from '../../cli/count/unpack.js'
import { holds } from '../support/property.js'

/** A format, or flags for CSV. */
type Flags = Format | Partial<Plan> & { inexact?: boolean }

type Counted = { counts: Record<string, number>; warnings: string[] }

async function* inChunks(bytes: Buffer, size: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

/** Counts a text by a field, reading it in chunks of `size` bytes. */
async function counted(text: string | Buffer, by: string, flags: Flags = 'auto', size = 65_536): Promise<Counted> {
  const warnings: string[] = []
  const { inexact, ...plan } = typeof flags === 'string' ? { format: flags, inexact: false } : flags
  const notes = new InputNotes((note) => warnings.push(note), inexact)
  const entries = parserOf({ prefix: 'n', by, format: 'csv', notes, ...plan })
  const counts = new Map<string, number>()
  const add = (name: string | null): void => {
    if (name !== null) counts.set(name.slice(2), (counts.get(name.slice(2)) ?? 0) + 1)
  }
  for await (const chunk of textOf(inChunks(Buffer.from(text), size))) for (const { name } of entries.take(chunk)) add(name)
  for (const { name } of entries.end(true)) add(name)
  notes.checkField(by, true)
  return { counts: Object.fromEntries(counts), warnings }
}

async function counts(
  t: Test,
  what: string,
  text: string | Buffer,
  by: string,
  expected: Record<string, number>,
  format?: Flags
): Promise<void> {
  const { counts: actual, warnings } = await counted(text, by, format)
  t.deepEqual([actual, warnings], [expected, []], what)
}

/** Resolves with the message with which counting stops. */
function refusal(...args: Parameters<typeof counted>): Promise<string> {
  return counted(...args).then(() => 'it was counted', (error: Error) => error.message)
}

const anyway: Flags = { format: 'auto', inexact: true }

const time = '[10/Oct/2026:13:55:36 +0000]'

test('reads the fields of access logs in every variant, including empty requests', async (t) => {
  const lines = [
    `192.0.2.1 - - ${time} "GET /a b?c=\\"d\\" HTTP/1.1" 200 45 "-" "curl"`,
    `::1 - zoë smith ${time} "-" 408 -`,
    `192.0.2.2 - - ${time} "" 400 0 "-" "-"`,
    `192.0.2.2 - - ${time} "\\x16\\x03\\x01\\x02" 400 150 "-" "-"`,
    `www.example.net:443 192.0.2.3 - alice ${time} "POST /b HTTP/2.0" 404 499`,
    `192.0.2.4, 10.0.0.1, 127.0.0.1 - - ${time} "GET /c HTTP/1.1" 200 5`,
    `"192.0.2.4, 203.0.113.1" 10.0.0.2 - - ${time} "GET /c HTTP/1.1" 200 5`,
    `crawler.example.org - - ${time} "GET /c" 200 5`
  ].join('\n')
  await counts(t, 'status', lines, 'status', { 200: 4, 400: 2, 404: 1, 408: 1 })
  await counts(t, 'remote', lines, 'remote', {
    '192.0.2.1': 1,
    '::1': 1,
    '192.0.2.2': 2,
    '192.0.2.3': 1,
    '192.0.2.4': 2,
    'crawler.example.org': 1
  })
  await counts(t, 'user', lines, 'user', { '-': 6, 'zoë smith': 1, alice: 1 })
  await counts(t, 'method', lines, 'method', { GET: 4, POST: 1, '(none)': 3 })
  await counts(t, 'path', lines, 'path', { '/a b?c=\\"d\\"': 1, '/b': 1, '/c': 3, '(none)': 3 })
  await counts(t, 'bytes', lines, 'bytes', { 45: 1, '-': 1, 0: 1, 150: 1, 499: 1, 5: 3 })
  const { warnings, counts: actual } = await counted(`192.0.2.1 - - ${time} "GET / HTTP/1.1" 0.005 200 45\n${lines}`, 'status')
  t.equal(actual['(none)'], 1, 'another format')
  t.match(warnings.join(), /not in the common or combined format of access logs.* The first is: 192\.0\.2\.1 .* 0\.005 200/)
})

test('reads an access log when its lines have a prefix from syslog, journald or a container', async (t) => {
  const line = `192.0.2.1 - zoë smith ${time} "GET /a HTTP/1.1" 200 45 "-" "curl"`
  const listed = `"192.0.2.1, 203.0.113.1" 10.0.0.2 - zoë smith ${time} "GET /a HTTP/1.1" 200 45`
  const before = [
    'Dec 21 22:00:00 web1 nginx: ',
    'Dec  1 22:00:00 10.0.0.5 nginx[123]: ',
    '<190>1 2026-12-21T22:00:00Z 10.0.0.5 nginx 123 - - ',
    'web-1  | ',
    '2026-12-21T22:00:00.1Z ',
    'www.example.net:443 '
  ]
  const all = before.map((text) => `${text}${line}\n${text}${listed}\n`).join('')
  await counts(t, 'remote', all, 'remote', { '192.0.2.1': 12 })
  await counts(t, 'user', all, 'user', { 'zoë smith': 12 })
  await counts(t, 'status', all, 'status', { 200: 12 })
})

test('counts the last line when it has no line end', async (t) => {
  const proxy = '192.0.2.1:33317 [06/Feb/2026:12:14:14.655] http-in static/srv1 10/0/30/69/109 200 2750 - - ---- "GET / HTTP/1.1"'
  await counts(t, 'of HAProxy', `${proxy}\n${proxy}`, '6', { 200: 2 })
  const timed = `192.0.2.1 - - ${time} "GET / HTTP/1.1" 0.005 200`
  await counts(t, 'of a format of its own', `${timed}\n${timed}`, '10', { 200: 2 })
  for (const line of [proxy, timed, `a ${time.slice(1)} "GET`]) t.notOk(isTruncated(line), line)
  const common = `192.0.2.1 - - ${time} "GET / HTTP/1.1" 200 `
  for (let end = common.indexOf('Oct/') + 4; end <= common.length; end += 1)
    t.ok(isTruncated(common.slice(0, end)), common.slice(0, end))
  await counts(t, 'a truncated line', `${common}5\n${common}`, '1', { '192.0.2.1': 2 })
})

test('takes linear time when a line is long and repetitive', (t) => {
  const long = 1 << 20
  const lines = ['"', '",', ' ', '\\', ' [', '] "', '1.1.1.1, ', '1.1.1.1 '].map((piece) => piece.repeat(long / piece.length))
  for (const line of lines)
    for (const field of ['remote', 'path'] as const) accessField(`${line} ${time} "GET ${line}" 200 5`, field)
  for (const line of [...lines, 'a="'.repeat(long / 3), 'xa='.repeat(long / 3)]) {
    // Measures CPU time, because other processes may delay this one.
    const begun = process.cpuUsage()
    pairField(`${line} a=1`, 'a')
    t.ok(process.cpuUsage(begun).user < 400_000, `in less than 400 ms: ${line.slice(0, 9)}…`)
  }
  t.ok(accessField(`192.0.2.1 - - ${time} "GET /${'a'.repeat(long)} HTTP/1.1" 200 5`, 'status') === '200', 'all ended')
  t.end()
})

test('finds a logfmt field among other pairs, and inside a Docker record', async (t) => {
  const pairs = [
    'time=2030-01-01T00:00:00Z level=info msg="status=500 \\"x\\"" status=200 path=/a?status=1',
    '2030-01-01T00:00:00Z heroku[router]: at=info path="/b c" host= status=404',
    'level=warn xstatus=1',
    'status=200, user=zoë;'
  ].join('\n')
  await counts(t, 'a field that access logs have as well', pairs, 'status', { 200: 2, 404: 1, '(none)': 1 })
  await counts(t, 'quoted values', pairs, 'path', { '/a?status=1': 1, '/b c': 1, '(none)': 2 })
  await counts(t, 'escapes in them', pairs, 'msg', { 'status=500 "x"': 1, '(none)': 3 })
  await counts(t, 'an empty value', pairs, 'host', { '': 1, '(none)': 3 })
  const access = `192.0.2.1 - - ${time} "GET /a?rt=5 HTTP/1.1" 200 45 "-" "rt=6" rt=0.005 status=x`
  await counts(t, 'pairs behind a line of nginx', access, 'rt', { '0.005': 1 })
  await counts(t, 'which has a status of its own', access, 'status', { 200: 1 })
  t.match(await refusal(pairs, 'stauts'), /no line has the field stauts/)

  const docker = [access, '{"level":"info","status":404}', 'a status=500'].map((line) =>
    JSON.stringify({ log: `${line}\n`, stream: 'stdout', time: '2030-01-01T00:00:00Z' })
  ).join('\n')
  await counts(t, 'lines within the JSON of Docker', docker, 'status', { 200: 1, 404: 1, 500: 1 })
  await counts(t, 'a field of Docker', docker, 'stream', { stdout: 3 })
  t.deepEqual(
    (await counted('{"log":"status=500","id":1}', 'status', anyway)).counts,
    { '(none)': 1 },
    'other JSON that has a text of this name'
  )
})

test('finds a JSON field after a prefix from Kubernetes, journald or Caddy', async (t) => {
  const before = [
    '2030-01-01T00:00:00.123456789Z stdout F ',
    'Dec 21 22:00:00 web1 gateway[12]: ',
    '2030/01/01 00:00:00.123\tINFO\thttp.log.access\thandled request\t'
  ]
  const lines = before.map((text, i) => `${text}{"user":"ann","msg":"a user=bob","status":20${i}}\n`).join('')
  await counts(t, 'a field that access logs have as well', lines, 'status', { 200: 1, 201: 1, 202: 1 })
  await counts(t, 'a text that has a pair', lines, 'user', { ann: 3 })
})

test('finds a JSON field when keys have dots, numbers are long, or the value is not a scalar', async (t) => {
  await counts(
    t,
    'a key with a dot',
    '{"log.level":"INFO"}\n{"log":{"level":"WARN"}}\n{"log":{"level.x":1},"log.level":"INFO"}',
    'log.level',
    { INFO: 2, WARN: 1 }
  )
  await counts(t, 'a dot on each level', '{"a.b":{"c.d":1}}\n{"a":{"b.c":{"d":1}}}\n{"a":1,"a.b.c":{"d":2}}', 'a.b.c.d', {
    1: 2,
    2: 1
  })
  await counts(
    t,
    'an element of an array, as Caddy writes headers',
    '{"headers":{"User-Agent":["curl/8.0"]}}\n',
    'headers.User-Agent.0',
    { 'curl/8.0': 1 }
  )
  await counts(t, 'empty lines', '\ufeff\n{"a":1}\r\n\r\n \n{"a":1}\n\n\n', 'a', { 1: 2 })
  await counts(t, 'long ids', '{"id":1234567890123456789}\n{"id":1234567890123456790}\n{"id":-1234567890123456790}', 'id', {
    '1234567890123456789': 1,
    '1234567890123456790': 1,
    '-1234567890123456790': 1
  })
  await counts(t, 'digits in text', '{"t":"a\\"1234567890123456789","id":7}\n{"t":"\\\\","id":7.0}', 'id', { 7: 2 })
  t.deepEqual((await counted('{"a":true}\n{"a":null}\n{"a":[1]}\n{"a":{}}\n  {"a":false}', 'a')).counts, {
    true: 1,
    false: 1,
    '(none)': 3
  }, 'other values')
  const { warnings } = await counted('{"a":1}\n{"a":1,}\n', 'a')
  t.match(warnings.join(), /not JSON.* The first is: \{"a":1,\}/)
  for (const end of ['\n', '']) t.match(await refusal(`{"status":200}${end}`, 'staus'), /no line has the field staus/)
})

test('finds a column of CSV, TSV or text by number or by name', async (t) => {
  const csv = 'status,user\r\n200,"Smith, Zoë"\r\n404,"a ""b""\nc"\r\n200,5" pipe\r\n'
  t.deepEqual((await counted(csv, '1', { header: 'yes' })).counts, { 200: 2, 404: 1 }, 'a column of CSV')
  await counts(t, 'by its name', csv, 'user', { 'Smith, Zoë': 1, 'a "b"\nc': 1, '5" pipe': 1 }, 'csv')
  await counts(t, 'semicolons, as spreadsheets write', '\ufeff"a b";c\n1,5;x\n', 'a b', { '1,5': 1 }, 'csv')
  await counts(t, 'a delimiter that Excel names', 'sep=;\na;b\n1,5;x\n', 'a', { '1,5': 1 }, 'csv')
  await counts(
    t,
    'decimal commas without a header',
    '12,50;-3,20 €;1.204,40;Bern\n1,5;2;3;Rome\n',
    '4',
    { Bern: 1, Rome: 1 },
    { header: 'no', delimiter: ';' }
  )
  await counts(t, 'one delimiter', '12;"Bern, CH"\n', '2', { 'Bern, CH': 1 }, { header: 'no' })
  for (const text of ['12,50;Bern\n', '12,50\t3,20\tBern\n', '1,a;b,2\n'])
    t.match(await refusal(text, '2', { header: 'no' }), /may be split at.*--delimiter/, text)
  await counts(
    t,
    'as people type it',
    'ID, City\n1, "Zürich, CH"\n2,Bern\n3, Bern\n,\n\n',
    'city',
    { 'Zürich, CH': 1, Bern: 2 },
    'csv'
  )
  await counts(
    t,
    'a TSV with an empty cell',
    'a\tb\tc\n1\t\t/x\n2\tZoë Smith\t/x\nq"\t"r, s"\t/y\n',
    'c',
    { '/x': 2, '/y': 1 },
    'tsv'
  )
  await counts(t, 'a spreadsheet export with tabs', 'id\tcity\tnote\n1\tRome\t"a\nb"\n2\tParis\tc\n3\t"Rome"\t"d\te"\n', 'city', {
    Rome: 2,
    Paris: 1
  }, 'csv')
  await counts(t, 'white space', '  a  b\tc\n\n d e\n \t\r\n', '2', { b: 1, e: 1 }, 'text')
  for (const title of ['Report,,\n\n', '# made on 2026-03-01\n', ',Place,\n,,\n"of\nthis year",,\n']) {
    const { counts: actual, warnings } = await counted(`${title}id;"city";n\n1;Bern;2\n`, 'city', 'csv')
    t.deepEqual(actual, { Bern: 1 }, 'rows above the header')
    t.match(warnings.join(), /above the row with the column city/)
  }
  t.match(await refusal('a\tb\n1\t"x\ny"\n', 'b', 'tsv'), /--format csv/)
  t.match(await refusal('a\t\tb\n', '2'), /--format tsv/)
  const access = '192.0.2.1 - - [10/Oct/2030:13:55:36 +0000] "GET / HTTP/1.1" 200 45\n'
  t.match(
    (await counted(access, 'stauts', anyway)).warnings.join(),
    /--by takes remote, user, method, path, status or bytes of an access log/
  )
  for (const by of ['city', 'status']) t.match(await refusal('city,status\nRome,200\n', by), /--format csv/)
  t.match(await refusal('200,alice\n', '1'), /--format csv/)
  for (
    const [text, by, message] of [
      ['a,b\n1,2\n', 'c', /no column "c"; the first row has a, b/],
      [`a,b\n${'1,2\n'.repeat(100)}c,d\n`, 'c', /no column "c"; the first row has a, b/],
      ['a,b\n"1,2\n3,4\n', 'a', /no closing quote/]
    ] as const
  ) {
    await counted(text, by, 'csv').then(() => t.fail('it did not throw'), (error: Error) => t.match(error.message, message))
  }
})

test('uses the latest #Fields line when a log has the W3C extended format', async (t) => {
  const head = '#Software: Microsoft Internet Information Services 10.0\r\n#Version: 1.0\r\n#Date: 2026-05-02 17:42:15\r\n'
  const iis =
    `${head}#Fields: date time cs-method cs(User-Agent) sc-status\r\n2026-05-02 17:42:15 GET Mozilla/4.0+(MSIE+5.5) 200\r\n2026-05-02 17:42:15 GET - 404\r\n`
  const changed = `${head}#Fields: date time sc-status sc-bytes\r\n2026-05-02 17:42:15 200 17\r\n`
  await counts(t, 'of IIS', iis + iis + changed, 'sc-status', { 200: 3, 404: 2 })
  await counts(t, 'in other letters', iis, 'CS(user-agent)', { 'Mozilla/4.0+(MSIE+5.5)': 1, '-': 1 })
  await counts(t, 'by a number', iis + iis, '5', { 200: 2, 404: 2 })
  await counts(
    t,
    'of CloudFront, with tabs',
    '#Version: 1.0\n#Fields: date time x-edge-location sc-bytes\n2026-12-04\t21:02:31\tLAX1\t392\n',
    'x-edge-location',
    { LAX1: 1 }
  )
  const { warnings, counts: actual } = await counted(iis, 'status', anyway)
  t.deepEqual(actual, { '(none)': 2 })
  t.match(warnings.join(), /no field status.* date time cs-method cs\(User-Agent\) sc-status/)
})

test('skips repeated headers when tables are concatenated', async (t) => {
  const excel = '\ufeffsep=;\r\nid;city\r\n1;Bern\r\n'
  await counts(t, 'of Excel', excel.repeat(3), 'city', { Bern: 3 }, 'csv')
  await counts(
    t,
    'with quotes or without, and a record that names the column',
    'id,city\n1,Rome\n"id","city"\n2,city\n',
    'city',
    { Rome: 1, city: 1 },
    { header: 'yes' }
  )
  await counts(t, 'of TSV', 'id\tcity\n1\tRome\n'.repeat(2), 'city', { Rome: 2 }, 'tsv')
})

test('keeps long values distinct, and yields the same names in each encoding', async (t) => {
  const long = 'é'.repeat(300)
  const { counts: actual } = await counted(`{"p":"${long}1"}\n{"p":"${long}2"}\n{"p":"${long}1"}\n`, 'p')
  t.deepEqual(Object.values(actual), [2, 1])
  t.ok(Object.keys(actual).every((name) => Buffer.byteLength(`n/${name}`) <= 256))
  const text = '{"city":"Zürich"}\n{"city":"Genève"}\n{"city":"Zürich"}\n'
  const expected = { Zürich: 2, Genève: 1 }
  const wide = Buffer.from(`\ufeff${text}`, 'utf16le')
  await counts(t, 'a byte-order mark', `\ufeff${text}`, 'city', expected)
  await counts(t, 'UTF-16', wide, 'city', expected)
  await counts(t, 'UTF-16, big end first', Buffer.from(wide).swap16(), 'city', expected)
  await counts(t, 'gzip, in two members', Buffer.concat([gzipSync(text), gzipSync('')]), 'city', expected)
  await counts(t, 'zstd, in two frames', Buffer.concat([zstdCompressSync(''), zstdCompressSync(wide)]), 'city', expected)
  const old = Buffer.from(`${text}{"city":"\u0080 \u0092"}\n{"city":"CAFÉ®"}`, 'latin1')
  await counts(
    t,
    'Windows-1252',
    old,
    'city',
    { ...expected, '€ ’': 1, 'CAFÉ®': 1 },
    { format: 'auto', encoding: 'windows-1252' }
  )
  t.match(await refusal(Buffer.from('fd377a585a00', 'hex'), 'a'), /xz.*xzcat/)
})

test('counts no line that is invalid in its encoding', async (t) => {
  const text = 'city\nBern\nZürich\nRome'
  for (const bytes of [Buffer.from(text, 'latin1'), Buffer.from(text, 'utf16le'), Buffer.from('city\nCafé', 'latin1')])
    for (const format of ['csv', 'text'] as const) t.match(await refusal(bytes, 'city', format), /not text in UTF-8.*--encoding/)
  t.match(await refusal(Buffer.from('\ufeffa\ud800b\n', 'utf16le'), '1'), /not valid UTF-16/)
  const { counts: actual, warnings } = await counted(Buffer.from(text, 'latin1'), 'city', { inexact: true })
  t.deepEqual([actual, warnings.length], [{ Bern: 1, Rome: 1 }, 1], '--inexact leaves it out')
})

test('counts the same lines whatever ends them, wherever a chunk ends', async (t) => {
  for (const end of ['\n', '\r\n', '\r\r\n']) {
    for (const size of [1, 2, 3, 100]) {
      const table = await counted(['id,city', '1,Bern', '', '2,"Ro', 'me"', ''].join(end), 'city', 'csv', size)
      t.deepEqual(table.counts, { Bern: 1, 'Ro\nme': 1 }, `${JSON.stringify(end)} in pieces of ${size}`)
    }
  }
  const texts = fc.string({ unit: fc.constantFrom('a', '\r', '\n') }).map((text) => `${text}z`)
  await holds(
    t,
    'lines and their sizes',
    fc.property(texts, fc.nat(12), (text, at) => {
      const splitter = new LineSplitter(99)
      const lines = [text.slice(0, at), text.slice(at)].flatMap((piece) => [...splitter.take(Buffer.from(piece))])
      lines.push(...splitter.end())
      return lines.map((line) => line.text).join() === text.split(/\r*\n/).join() &&
        lines.reduce((sum, { bytes }) => sum + bytes, 0) === text.length
    })
  )
})

test('counts one line when it has a progress bar, and refuses a file that has only CRs', async (t) => {
  await counts(t, 'a progress bar', 'job starts\njob 1%\rjob 2%\rjob 3%\njob ends\njob 1%\rjob 2%', '1', { job: 4 })
  for (const format of ['auto', 'csv', 'tsv'] as const) t.match(await refusal('1\rBern\rRome\r', '1', format), /CR/)
  t.match(await refusal('id,city\r1,Bern\r\n', 'id', 'csv'), /CR/, 'also with one LF at its end')
})

test('refuses a table when a row above it could be taken for its header', async (t) => {
  for (const above of ['City;(All);\n;;\n', 'City;(All);\nYear;2026;\n', '"City"\n\n', ';;City\n'])
    t.match(await refusal(`${above}Order;Customer;"City"\n1;Ann;Bonn\n`, 'city', 'csv'), /two rows.*--header yes/, above)
  await counts(t, 'the name further down', `city\n${'Bonn\n'.repeat(20)}City\n`, 'city', { Bonn: 20, City: 1 }, 'csv')
  t.match(await refusal(`city\n${'Bonn\n'.repeat(19)}City\n`, 'city', 'csv'), /two rows/)
  for (const title of ['Orders in March\n\n', 'Orders in March;\n;\n'])
    t.match(await refusal(`${title}id;city\n1;Bonn\n`, '2', { header: 'yes' }), /title/, title)
})

test('finds the delimiter when a heading has a line break', async (t) => {
  for (const delimiter of [',', ';', '\t']) {
    const table = '"Order,\nnumber"|city|"Sum\nin €"\r\n1|Bonn|2\r\n'.replaceAll('|', delimiter)
    await counts(t, JSON.stringify(delimiter), table, 'city', { Bonn: 1 }, 'csv')
    await counts(t, 'by a number', table, '2', { Bonn: 1 }, { header: 'yes' })
  }
})

test('refuses compressed data when it is damaged, cut, or joined with plain text', async (t) => {
  const text = Array.from({ length: 500 }, (_, i) => `{"a":${i % 2}}\n`).join('')
  for (const packed of [gzipSync(text), zstdCompressSync(text)]) {
    for (const size of [1, 3, 65_536])
      t.deepEqual(
        (await counted(Buffer.concat([packed, packed]), 'a', 'auto', size)).counts,
        { 0: 500, 1: 500 },
        `pieces of ${size}`
      )
    for (const bytes of [packed.subarray(0, 5), packed.subarray(0, -3), Buffer.concat([packed, Buffer.from(text)])])
      t.match(await refusal(bytes, 'a'), /cannot be unpacked to its end/)
    for (const size of [packed.length, 65_536])
      t.match(await refusal(Buffer.concat([packed, Buffer.alloc(512), packed]), 'a', 'auto', size), /cannot be unpacked/)
    t.match(await refusal(Buffer.concat([Buffer.from(text), packed]), 'a'), /not text/)
  }
  const torn = gzipSync(text)
  torn.writeUInt8(torn.readUInt8(torn.length - 8) ^ 1, torn.length - 8)
  t.match(await refusal(torn, 'a'), /cannot be unpacked to its end: .*check/)
})

test('skips the hole of zeros when a program keeps its offset after a truncation', async (t) => {
  await counts(t, 'zeros at the front', Buffer.concat([Buffer.alloc(3 << 20), Buffer.from('{"a":1}\n{"a":1}\n')]), 'a', { 1: 2 })
  const lines = new LineSplitter(9)
  t.deepEqual([...lines.take(Buffer.from('a\n\0\0')), ...lines.end()].map(({ text }) => String(text)), ['a'], 'zeros at the end')
})

test('yields no line when a log has only a byte-order mark', (t) => {
  const lines = new LineSplitter(9)
  t.deepEqual([...lines.take(Buffer.from('\ufeff')), ...lines.end()], [])
  t.end()
})

test('yields the same rows however the input is split into chunks', async (t) => {
  const cell = fc.string({ unit: fc.constantFrom('a', '"', ',', '\n', ' ', 'é'), maxLength: 6 })
  const rows = fc.array(fc.array(cell, { minLength: 1, maxLength: 4 }), { maxLength: 6 })
  await holds(
    t,
    'rows of quoted cells',
    fc.property(rows, (table) => {
      const reader = new CsvRows(',')
      const text = table.map((row) => row.map((one) => `"${one.replaceAll('"', '""')}"`).join(',')).join('\n')
      const found = text === ''
        ? []
        : text.split('\n').flatMap((line) => [reader.take(line) ?? []]).filter((row) => row.length > 0)
      return JSON.stringify(found) === JSON.stringify(table)
    })
  )
  const text = 'a,b\r\n1,"x\ny"\r\n2,é\n3,"""z"\n'
  const whole = await counted(text, 'b', 'csv')
  t.deepEqual(whole.counts, { 'x\ny': 1, é: 1, '"z': 1 })
  for (let size = 1; size < text.length; size += 1)
    t.deepEqual(await counted(text, 'b', 'csv', size), whole, `in pieces of ${size}`)
})

test("recognises the names of a log's older files, and rejects those of other logs", (t) => {
  const older = [
    'app.log.1',
    'app.log.12.gz',
    'app.log-20300101',
    'app.log-20300101.zst',
    'app.1.log',
    'app-2030-01-01.log',
    'app-2030-01-01T10-00-00.000.log.gz',
    'app.log.old',
    'app.log.gz',
    'app_2030.log'
  ]
  const others = [
    'app.log',
    'app-error.log',
    'app.log~',
    'app.log.swp',
    'app1.log',
    'application.log',
    'app.log.json',
    'app.txt',
    'my-app.log.1',
    'app.log.bak'
  ]
  t.deepEqual(older.filter((name) => !isRotated(name, 'app.log')), [])
  t.deepEqual(others.filter((name) => isRotated(name, 'app.log')), [])
  t.ok(
    isRotated('0.log.20300101-101500', '0.log') && isRotated('messages-20300101', 'messages') &&
      !isRotated('worker2.log.1', 'worker1.log')
  )
  t.ok(isAlike('day1.log', 'day2.log.gz') && !isAlike('day1.log', 'night2.log'))
  t.end()
})

test('reads a W3C value with spaces when it is quoted or between tabs, and refuses it otherwise', async (t) => {
  const head = '#Fields: time cs(User-Agent) sc-status\n'
  const quoted = `${head}10:00 "Fox (a ""b"" c)" 200\n10:01 "" 404\n10:02 "stray 500\n`
  for (const by of ['sc-status', '3']) await counts(t, `quoted, by ${by}`, quoted, by, { 200: 1, 404: 1, 500: 1 })
  await counts(t, 'the text itself', quoted, 'cs(User-Agent)', { 'Fox (a "b" c)': 1, '(none)': 1, '"stray': 1 })
  await counts(t, 'tabs', `${head}10:00\tFox 1.0\t200\n10:01\t\t404\n`, 'sc-status', { 200: 1, 404: 1 })
  t.match(await refusal(`${head}10:00 Fox 1.0 200\n`, 'sc-status'), /more values than #Fields.*Fox 1\.0/)
})

test('refuses a row when it has more cells than the header, unless they are empty', async (t) => {
  t.match(await refusal('who,state\nDoe, Jo,ok\n', 'state', 'csv'), /more cells.*Doe, Jo,ok/)
  await counts(t, 'a delimiter at the end', 'who,state\njo,ok,\n', 'state', { ok: 1 }, 'csv')
})

test('splits at semicolons when the cells have commas', async (t) => {
  await counts(t, 'in the header', 'Ort;Preis, netto, alt\nUlm;1\n', 'Ort', { Ulm: 1 }, 'csv')
  await counts(t, 'in the name', 'Ort;Preis, netto, alt\nUlm;1\n', 'Preis, netto, alt', { 1: 1 }, 'csv')
  await counts(t, 'by number', 'Doe, Jo;1\nRoe (a,b);1\n', '2', { 1: 2 }, { header: 'no', delimiter: ';' })
  await counts(t, 'commas and a semicolon', 'id, a;b\n1, x\n', 'id', { 1: 1 }, 'csv')
})

test('needs to be told of a header when the column is a number', async (t) => {
  const text = 'who,code\njo,200\nwho,code\nal,200\n'
  t.match(await refusal(text, '1', 'csv'), /--header yes or --header no/)
  await counts(t, 'a header', text, '1', { jo: 1, al: 1 }, { header: 'yes' })
  await counts(t, 'no header', text, '1', { who: 2, jo: 1, al: 1 }, { header: 'no' })
  await counts(t, 'a year as a name', 'who,2030\njo,5\n', '2030', { 5: 1 }, 'csv')
})

test('names the cause when the field or the whole file is a JSON list', async (t) => {
  const { warnings } = await counted('{"tags":["a","b"]}\n', 'tags', anyway)
  t.match(warnings.join(), /tags is a list.*--by tags\.0/)
  t.match((await counted('{"user":{"id":1}}\n', 'user', anyway)).warnings.join(), /user is an object.*--by user\.id/)
  for (const text of ['[{"a":1},{"a":2}]\n', '\ufeff\n[\r\n  {"a":1}\r\n]', '[ {\n', '[]'])
    t.match(await refusal(text, 'a'), /jq -c '\.\[\]'/, text)
  t.match(await refusal('{\n  "a": 1\n}\n', 'a'), /jq -c \. FILE/)
  await counts(t, 'a log in brackets', '[{main}] a=1\n[INFO] a=1\n', 'a', { 1: 2 })
  await counts(t, 'as text', '[\n', '1', { '[': 1 }, 'text')
})
