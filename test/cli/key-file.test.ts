/**
 * Tests that a key file yields the same key in any encoding, and admits only hosts with that key.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { Failure } from '../../cli/common/exit-codes.js'
import { scratchFolder } from '../support/scratch.js'
import { KeyFileReloader, readKey, type KeyFile } from '../../cli/host/key-file.js'
import { createStore, link } from '../../index.js'
import { hosted, listening, run } from '../support/built.js'

const key = '9f2c61d07b1e4a58b3a4d1c2e5f60718'
const other = 'a passphrase that nobody can guess: ä'

test('a key is the same whatever way its file was saved', (t) => {
  const path = join(scratchFolder(), 'net.key')
  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le')
  const ways: [string, string | Buffer][] = [
    ['as it is', key],
    ['with a line end', `${key}\n`],
    ['with the line end of Windows', `${key}\r\n`],
    ['with that of old Macs', `${key}\r`],
    ['with blanks and empty lines', `\n  ${key} \t\n\n`],
    ['with a byte-order mark', `\ufeff${key}\n`],
    ['in UTF-16', utf16(`\ufeff${key}\r\n`)],
    ['in UTF-16 of the other order', utf16(`\ufeff${key}\n`).swap16()],
    ['below a comment', `# key of the staging network, 2026\n${key}\n`],
    ['below a comment in Windows-1252', Buffer.from(`# Schl\u00fcssel f\u00fcr das Netz\n${key}\n`, 'latin1')]
  ]
  for (const [how, content] of ways) {
    writeFileSync(path, content)
    t.equal(readKey(path).key, key, how)
  }
  for (const odd of [`//${key}`, `;#${key}`]) {
    writeFileSync(path, odd)
    t.equal(readKey(path).key, odd, 'a random key may begin with any sign')
  }
  for (const content of [`${key}\n${other}\n`, `# new\r\n${key}\r\n# old\r\n${other}`, utf16(`\ufeff${key}\r\n${other}\r\n`)]) {
    writeFileSync(path, content)
    t.deepEqual(readKey(path).key, [key, other])
  }
  t.end()
})

test('refuses a file with no key or more than two, without printing a key', (t) => {
  const path = join(scratchFolder(), 'net.key')
  const wrong: [string | Buffer, RegExp][] = [
    ['', /is empty/],
    ['# key of the staging network, 2026\n', /has comments only/],
    ['too short', /has 9 bytes in line 1/],
    [`${key}\n\nshort`, /has 5 bytes in line 3/],
    [`${key}\n${other}\n${key}\n`, /has 3 keys/],
    [`${key}\0${key}`, /is not plain text in UTF-8 in line 1/],
    [`\u001b[32m# key of the staging network\u001b[0m\n${key}\n`, /is not plain text in UTF-8 in line 1/],
    [`\u001b[32m# keys of the staging network\u001b[0m\n${key}\n${other}\n`, /is not plain text in UTF-8 in line 1/],
    [Buffer.from([0x80, ...Buffer.from(key)]), /is not plain text in UTF-8 in line 1/],
    [Buffer.from(key, 'utf16le'), /is not plain text in UTF-8 in line 1/],
    ...['// ', '; ', '-- ', '/* ', '"# ', '\u200b# '].map((
      start
    ): [string, RegExp] => [`${start}key of the staging network\n${key}\n`, /seems to have a comment in line 1/]),
    [`${key}\n${'-'.repeat(20)}\n`, /seems to have a comment in line 2/],
    ['x'.repeat(70_000), /has 70000 bytes/]
  ]
  for (const [content, pattern] of wrong) {
    writeFileSync(path, content)
    try {
      readKey(path)
      t.fail(`${String(pattern)} was taken`)
    } catch (error) {
      t.ok(error instanceof Failure && pattern.test(error.message), String(error))
      t.notOk(String(error).includes(key) || String(error).includes('short'), 'it shows no key')
    }
  }
  t.end()
})

test('refuses a peer that uses the comment as its key, and accepts the key in another encoding', async (t) => {
  const folder = scratchFolder()
  const file = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content)
    return join(folder, name)
  }
  const comment = '# key of the staging network, 2026'
  const { uri } = await listening(t, 'alpha', '--key-file', file('alpha', `${comment}\n${key}\n`))
  const beta = await hosted(t, 'beta', '--connect', uri, '--key-file', file('beta', Buffer.from(`\ufeff${key}\r\n`, 'utf16le')))
  await beta.says(/connected to alpha/)
  const { code, err } = await run(['host', '--host', 'stranger', '--connect', uri, '--key-file', file('stranger', comment)])
  t.deepEqual([code, /has comments only/.test(err)], [2, true])
  const guessing = await hosted(t, 'guessing', '--connect', uri, '--key-file', file('guessing', comment.slice(2)))
  await guessing.says(/no link to .*key/i)
  t.notOk(guessing.out.includes('connected to alpha'))
})

test('reloads a changed key file, and keeps the old key when the file has none', async (t) => {
  const path = join(scratchFolder(), 'net.key')
  writeFileSync(path, key)
  const [alpha, beta] = [createStore({ host: 'alpha', key }), createStore({ host: 'beta', key: other })]
  const keys = new KeyFileReloader(path, readKey(path))
  t.equal(keys.renew(alpha), false)
  for (const content of ['', 'too short']) {
    writeFileSync(path, content)
    t.throws(() => keys.renew(alpha), /the key file .* (is empty|has 9 bytes)/)
  }
  writeFileSync(path, `${key}\n${other}\n`)
  t.deepEqual([keys.renew(alpha), keys.renew(alpha)], [true, false])
  const met = new Promise((resolve) => alpha.once('sync', ({ host }) => resolve(host)))
  link(alpha, beta)
  t.equal(await met, 'beta')
  rmSync(path)
  t.equal(keys.renew(alpha), false, 'a file that is gone changes nothing')
  await Promise.all([alpha.close(), beta.close()])
})

test('warns of a key that shares its line with a comment, and reads the file as before', (t) => {
  const path = join(scratchFolder(), 'key')
  const read = (text: string): KeyFile => (writeFileSync(path, text), readKey(path))
  const [old, next] = ['0123456789abcdef'.repeat(4), 'fedcba9876543210'.repeat(4)]
  for (const comment of ['# until May', '# rotated 2026', '#new']) {
    const { key, doubt } = read(`${old}\n${comment}${next}\n`)
    t.deepEqual([key, /line 2 .* is a comment/.test(doubt ?? ''), doubt?.includes('fedcba')], [old, true, false], comment)
  }
  t.match(read(`${old} # until May\n`).doubt ?? '', /line 1 .* including its #/)
  t.equal(read(`# the network\n# ${old}\n#${old}\n${next}\n`).doubt, null, 'a key may be switched off')
  t.end()
})
