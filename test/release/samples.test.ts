/**
 * Opens each form of data that a release has stored. See samples/README.md.
 */
import { existsSync, readdirSync } from 'node:fs'
import test from 'tape'
import { samples } from './stored/all.js'
import { archiveOf, samplesFolder, unpack } from './stored/archive.js'
import { realNow, setClock, writtenAt } from './stored/sample.js'

const versions = readdirSync(samplesFolder).filter((name) => /^\d/.test(name))
  .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))

/** Writing a sample takes less than this. */
const writingMs = 10_000
const decadeMs = 3_650 * 86_400_000

const openings = {
  'in place': { isInPlace: true, isYearsLater: false },
  'in place, ten years later': { isInPlace: true, isYearsLater: true },
  'as a copy, ten years later': { isInPlace: false, isYearsLater: true }
}

test('has each sample of the first release that can write it', (t) => {
  t.deepEqual(samples.filter(({ name, since = '0.1.0' }) => !existsSync(archiveOf(since, name))).map(({ name }) => name), [])
  t.end()
})

for (const sample of samples) {
  const ways = sample.usesProcesses ? { 'as a copy': { isInPlace: false, isYearsLater: false } } : openings
  for (const version of versions.filter((one) => existsSync(archiveOf(one, sample.name)))) {
    for (const [how, way] of Object.entries(ways)) {
      const opening = { version, ...way }
      if (sample.canOpen?.(opening) === false) continue
      test(`opens the sample "${sample.name}" of ${version} ${how}`, async (t) => {
        const { folder, facts } = unpack(archiveOf(version, sample.name), opening.isInPlace)
        setClock(sample.usesProcesses ? realNow() : writtenAt + (opening.isYearsLater ? decadeMs : writingMs))
        await sample.check(t, folder, facts, opening)
      })
    }
  }
}
