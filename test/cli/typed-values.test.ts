/**
 * Tests typed input: unambiguous forms are accepted, and others are refused with advice.
 */
import test from 'tape'
import { httpAddress } from '../../cli/host/http-address.js'
import { jsonArgument, wholeDigits } from '../../cli/common/parse-number.js'
import { ending, span } from '../../cli/common/parse-time.js'
import { hosted, run } from '../support/built.js'

/** What a call gives, or the message with which it refuses. */
function outcome(call: () => unknown): unknown {
  try {
    return call()
  } catch (error) {
    return (error as Error).message
  }
}

test('parses durations as people write them', (t) => {
  const spans: Record<string, number> = {
    '500ms': 500,
    '30s': 30_000,
    '10m': 600_000,
    '10min': 600_000,
    '2h': 7_200_000,
    '1h30m': 5_400_000,
    '1h 30m': 5_400_000,
    '1.5h': 5_400_000,
    '2 H': 7_200_000,
    '7d': 604_800_000,
    '1w': 604_800_000,
    '1 hour 30 minutes': 5_400_000,
    '90 secs': 90_000,
    '2days': 172_800_000
  }
  for (const [text, ms] of Object.entries(spans)) t.equal(span(text), ms, text)
  for (const text of ['', '30', '10M', 'h', '1h30', '-5s', '1e3s', '5 parsecs'])
    t.match(String(outcome(() => span(text))), /It takes a span like/, `"${text}"`)
  t.end()
})

test('accepts only existing dates and `never` as an expiry', (t) => {
  t.equal(ending('2030-01-31'), Date.UTC(2030, 0, 31))
  t.equal(ending('2032-02-29T12:00Z'), Date.UTC(2032, 1, 29, 12))
  t.equal(ending('2030-01-31 12:00:05+01:00'), Date.UTC(2030, 0, 31, 11, 0, 5))
  t.equal(ending('Never'), 'never')
  t.equal(ending('2100-01'), Date.UTC(2100, 0), 'a month alone')
  for (const text of ['2030-02-30', '2031-02-29', '2030-13-01', '2030-1-5', 'tomorrow', '01/02/2030'])
    t.match(String(outcome(() => ending(text))), /a moment like 2030-01-31/, text)
  for (const text of ['31.1.2030', '2030-1-31', '2030/01/31', '31/01/2030', '1/31/2030', '20300131'])
    t.match(String(outcome(() => ending(text))), /did you mean 2030-01-31\?$/, text)
  t.end()
})

test('numbers are neither rounded nor guessed', (t) => {
  const digits: Record<string, string> = {
    5: '5',
    ' +5 ': '5',
    '-3': '-3',
    '007': '7',
    '1e3': '1000',
    '0x10': '16',
    '1234567890123456789': '1234567890123456789',
    '5.0': '5',
    '1.5e3': '1500',
    '\u22125': '-5',
    '1e30': `1${'0'.repeat(30)}`,
    '0xffffffffffffffffff': '4722366482869645213695'
  }
  for (const [text, whole] of Object.entries(digits)) t.equal(wholeDigits('n', text), whole, text)
  for (const text of ['1.000', '1,000', '1 000', "1'000", '1_000'])
    t.match(String(outcome(() => wholeDigits('n', text))), /write 1000, if that is meant; nothing was changed/, text)
  t.match(String(outcome(() => wholeDigits('n', ''))), /n is empty; nothing was changed/)
  for (const text of ['1.5', '12,50', '1e-3', 'Infinity'])
    t.match(String(outcome(() => wholeDigits('n', text))), /takes a whole number, not "[^"]+"; nothing was changed/, text)
  t.match(String(outcome(() => wholeDigits('n', 'five'))), /takes a whole number, not "five"; nothing/)
  t.deepEqual(jsonArgument('{"a":[1.5,9007199254740991,"1234567890123456789"]}'), {
    a: [1.5, 9_007_199_254_740_991, '1234567890123456789']
  })
  for (const text of ['1234567890123456789', '1234567890123456789e0', '{"\\"id":[-9007199254740993]}', '1e400', '[-1.5E309]'])
    t.match(String(outcome(() => jsonArgument(text))), /cannot be held exactly/, text)
  for (const text of ['1232486000589012992', '1.232486000589012992e18', '9007199254740993.0', '1e-400'])
    t.match(String(outcome(() => jsonArgument(text))), /cannot be held exactly/, `${text} would be printed as another number`)
  for (const text of ['1232486000589013000', '9007199254740992', '1e21', '-0.0', '0e5', '0.10000000000000001'])
    t.equal(jsonArgument(text), Number(text), text)
  t.end()
})

test('refuses invalid JSON, and says what to type instead', (t) => {
  // As a program gets them from a shell that took the quotes, or split them.
  for (const text of ['{debug:true}', '{a:1', 'a:1', '[1,', 'hello', "{'a': 1}", '“text”', 'True']) {
    t.match(
      String(outcome(() => jsonArgument(text))),
      /is not JSON; a text needs its quotes, as in '"text"', or --text; an object needs .* '\{"debug":true\}'\.$/,
      text
    )
  }
  t.match(String(outcome(() => jsonArgument(' '))), /is a variable not set\?/)
  for (const text of ['{"a":1,}', '{\\"a\\":1}', '"a'])
    t.match(String(outcome(() => jsonArgument(text))), /the parser says: .*JSON/, text)
  t.end()
})

test('accepts an HTTP address as a browser shows it, and refuses an ambiguous one with both forms', (t) => {
  const addresses = {
    8080: '127.0.0.1',
    '127.0.0.1:8080': '127.0.0.1',
    'localhost:8080': '127.0.0.1',
    'http://LOCALHOST:8080/': '127.0.0.1',
    '[::1]:8080': '::1',
    '0.0.0.0:8080': '0.0.0.0'
  }
  for (const [text, address] of Object.entries(addresses)) t.deepEqual(httpAddress(text), { address, port: 8080 }, text)
  t.match(String(outcome(() => httpAddress(':8080'))), /127\.0\.0\.1:8080 for this machine alone, or 0\.0\.0\.0:8080/)
  for (const text of ['', '127.0.0.1', '99999', 'example:80', '::1:8080'])
    t.match(String(outcome(() => httpAddress(text))), /--http takes a port/, text)
  t.end()
})

test('the program refuses what it would misread, and changes nothing', async (t) => {
  await hosted(t, 'typed')
  const refused: [string[], RegExp][] = [
    [['counter', 'incr', 'n', ''], /n is empty/],
    [['counter', 'incr', 'n', '1.000'], /write 1000/],
    [['counter', 'decr', 'n', '9007199254740993'], /--bigint/],
    [['counter', 'incr', 'n', '--expire', '2030-02-30'], /a moment like/],
    [['register', 'set', 'r', 'any', 'text'], /quotes around/],
    [['register', 'set', 'r', '1234567890123456789'], /cannot be held exactly/]
  ]
  for (const [args, message] of refused) {
    const { code, err } = await run([...args, '--host', 'typed'])
    t.ok(code === 1 || code === 2, args.join(' '))
    t.match(err, message)
  }
  t.equal((await run(['names', '--host', 'typed'])).out.trim(), '')
  t.equal((await run(['counter', 'incr', 'n', '9007199254740993', '--bigint', '--host', 'typed'])).out.trim(), '9007199254740993')
})

test('prints whole values when names are listed as CSV or JSON', async (t) => {
  await hosted(t, 'whole')
  const [text, digits] = [`${'word '.repeat(40)}end`, '7'.repeat(130)]
  const elements = Array.from({ length: 101 }, (_, i) => `e${1_000 + i}`)
  const at = ['--host', 'whole']
  await run(['register', 'set', 'a/r', text, '--text', ...at])
  await run(['set', 'add', 'b', ...elements, ...at])
  await run(['counter', 'incr', 'c', digits, '--bigint', ...at])
  t.deepEqual((await run(['names', '--csv', ...at])).out.trim().split('\n').slice(1), [
    `register,a/r,"""${text}"""`,
    `set,b,"${elements.join(', ')}"`,
    `counter:bigint,c,${digits}`
  ])
  await run(['register', 'set', '..', text, '--text', ...at])
  const rows = (await run(['names', '--json', ...at])).out.trim().split('\n').map((line) => JSON.parse(line) as { value: string })
  t.deepEqual(rows.map(({ value }) => value), [`"${text}"`, `"${text}"`, elements.join(', '), digits])
})
