/**
 * Tests how `count` reads a file by offsets in its text.
 */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import test from 'tape'
import { TextFile } from '../../cli/count/text-file.js'
import { scratchFolder } from '../support/scratch.js'

test('reads a large gzip or UTF-16 file again after a partial read', async (t) => {
  const text = Array.from({ length: 40_000 }, () => `${randomBytes(24).toString('hex')}\n`).join('')
  for (const [name, packed] of [['log.gz', gzipSync(text)], ['log', Buffer.from(`\ufeff${text}`, 'utf16le')]] as const) {
    const path = join(scratchFolder(), name)
    writeFileSync(path, packed)
    const file = await TextFile.open(path)
    t.ok(packed.length > 400_000)
    for (const at of [0, 490_000, 740_000, 49]) t.equal(String(await file.slice(at, at + 98)), text.slice(at, at + 98))
    t.equal(await file.length(), text.length)
    t.equal((await file.stat()).size, packed.length)
    await file.close()
  }
})

test('ignores trailing zeros when a program preallocates its log', async (t) => {
  const path = join(scratchFolder(), 'log')
  const file = await opened(path, `one\n${'\0'.repeat(300_000)}`)
  t.equal(await readOn(file, ''), 'one\n')
  writeFileSync(path, `one\ntwo\n${'\0'.repeat(300_000)}`)
  t.equal(await readOn(file, 'one\n'), 'two\n')
  const hole = '\0'.repeat(300_000)
  writeFileSync(path, `one\ntwo\n${hole}three\n\0`)
  t.equal(await readOn(file, 'one\ntwo\n'), `${hole}three\n`, 'zeros before text stay')
  await file.close()
})

async function opened(path: string, text: string): Promise<TextFile> {
  writeFileSync(path, text)
  return TextFile.open(path)
}

/** Reads the text after `before`. */
async function readOn(file: TextFile, before: string): Promise<string> {
  const pieces: Buffer[] = []
  for await (const piece of file.read(before.length, Buffer.from(before))) pieces.push(piece)
  return String(Buffer.concat(pieces))
}
