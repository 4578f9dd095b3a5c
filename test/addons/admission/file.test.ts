/**
 * Tests admissions in a file: the suite of all storages, crashes and damage.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { AdmissionFile } from '../../../addons/admission/file.js'
import { scratchFolder } from '../../support/scratch.js'
import { testStorage } from './storage-suite.js'

testStorage('a file', async () => {
  const folder = join(scratchFolder(), 'pub')
  return () => new AdmissionFile(folder)
})

async function twoRecords() {
  const folder = scratchFolder()
  const [path, running] = [join(folder, 'admissions.log'), new AdmissionFile(folder)]
  await running.append(0, 'one')
  await running.append(1, 'two')
  return { folder, path, running, text: readFileSync(path, 'utf8') }
}

test('has a record whole or not at all, and goes on, when a write is torn at any byte', async (t) => {
  const { folder, path, running, text } = await twoRecords()
  for (let length = text.length / 2; length <= text.length; length += 1) {
    writeFileSync(path, text.slice(0, length))
    const kept = length >= text.length - 1 ? ['one', 'two'] : ['one']
    await running.append(kept.length, 'next')
    t.deepEqual(await new AdmissionFile(folder).read(0), [...kept, 'next'])
  }
})

test('reads a file that an editor has saved, and refuses a changed or missing record', async (t) => {
  const { folder, path, text } = await twoRecords()
  const read = (content: string | Buffer): Promise<string> => {
    writeFileSync(path, content)
    return new AdmissionFile(folder).read(0).then(String, String)
  }
  for (const same of [`\ufeff${text}`, text.replaceAll('\n', '\r\n'), text.trim(), `${text}\0\0\0`])
    t.equal(await read(same), 'one,two')
  for (const other of [
    text.replace('one', 'eno'),
    text.replace('two', 'owt'),
    text.replaceAll('\n', '\r'),
    text.replace(/.*one/, ''),
    Buffer.from(`\ufeff${text}`, 'utf16le')
  ])
    t.match(await read(other), /ERR_JOURNAL: .*admissions.log is damaged/)
})
