/**
 * Lets a built checkout of a release write the samples whose form is new. See README.md.
 *
 *     node --import tsx test/release/samples/write.ts VERSION CHECKOUT [NAME...]
 */
import { existsSync, readFileSync, symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { createProject } from '../../support/released.js'
import { scratchFolder } from '../../support/scratch.js'
import { samples } from '../stored/all.js'
import { pack } from '../stored/archive.js'
import { addSample } from '../stored/form.js'
import { isWrittenBy, setClock, writtenAt } from '../stored/sample.js'

const [version = '', checkout = '', ...names] = process.argv.slice(2)
if (!existsSync(join(checkout, 'dist/cli/pull-gossip.js'))) {
  throw new Error('give a version, and a checkout of it in which `npm run build` has run.')
}
const manifest = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string }
if (manifest.version !== version) throw new Error(`the checkout is of ${manifest.version}, not of "${version}".`)
if (!names.every((name) => samples.some((one) => one.name === name))) {
  throw new Error(`the samples are ${samples.map(({ name }) => name).join(', ')}.`)
}

const project = createProject()
symlinkSync(resolve(checkout), project.path(''), 'junction')

for (const sample of samples.filter((one) => isWrittenBy(version, one))) {
  if (names.length > 0 && !names.includes(sample.name)) continue
  const folder = scratchFolder()
  setClock(writtenAt)
  const archive = pack(folder, await sample.write(project, folder, version))
  console.log(addSample(version, `${sample.name}.json.gz`, archive, names.length > 0))
}
