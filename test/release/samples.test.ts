/**
 * Opens what each release has stored. See samples/README.md.
 */
import { readdirSync } from 'node:fs'
import test from 'tape'
import { releasedVersion } from '../support/released.js'
import { samples } from './stored/all.js'
import { archiveOf, samplesFolder, unpack } from './stored/archive.js'
import { isWrittenBy, realNow, setClock, writtenAt } from './stored/sample.js'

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

test('has the samples of the first and of the latest release', (t) => {
  t.deepEqual(['0.1.0', releasedVersion].filter((version) => !versions.includes(version)), [])
  t.end()
})

for (const sample of samples) {
  const ways = sample.usesProcesses ? { 'as a copy': { isInPlace: false, isYearsLater: false } } : openings
  for (const version of versions.filter((one) => isWrittenBy(one, sample))) {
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
