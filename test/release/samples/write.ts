/**
 * Lets a built checkout of a release write the samples that its set lacks. See README.md.
 *
 *     node --import tsx test/release/samples/write.ts VERSION CHECKOUT
 */
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createProject } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import { samples } from '../stored/all.js'
import { archiveOf, pack } from '../stored/archive.js'
import { isWrittenBy, setClock, writtenAt } from '../stored/sample.js'

const [version = '', checkout = ''] = process.argv.slice(2)
if (!existsSync(join(checkout, 'dist/cli/pull-gossip.js'))) {
  throw new Error('give a version, and a checkout of it in which `npm run build` has run.')
}
const manifest = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string }
if (manifest.version !== version) throw new Error(`the checkout is of ${manifest.version}, not of "${version}".`)

const project = createProject()
symlinkSync(resolve(checkout), project.path(''), 'junction')

for (const sample of samples.filter((one) => isWrittenBy(version, one))) {
  const archive = archiveOf(version, sample.name)
  if (existsSync(archive)) continue
  const folder = scratchFolder()
  setClock(writtenAt)
  pack(archive, folder, await sample.write(project, folder, version))
  console.log(`wrote ${archive}`)
}
