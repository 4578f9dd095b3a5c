/**
 * Writes a release's dumps whose form is new into test/release/samples/VERSION/dumps:
 *
 *     node --import tsx test/system/dumps/write.ts CHECKOUT [NAME...]
 *
 * CHECKOUT is a checkout of the release, after `npm run build` and `npm run program`. Its package.json
 * gives the version. With names, it writes those dumps, whatever their form. It needs Chromium,
 * PostgreSQL, and the packages of test/system/ssb and test/system/runtimes.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import test from 'tape'
import { addSample } from '../../release/stored/form.js'
import { root } from '../../support/chromium.js'
import { scratchFolder } from '../../support/scratch.js'
import type { Writer } from './dumps.js'
import './past.mjs'

// The modules below copy the environment for their child processes.
process.env['NODE_OPTIONS'] = `--import=${new URL('past.mjs', import.meta.url).href}`
const { Project } = await import('../../support/released.js')
const writers: Record<string, Writer<unknown>> = {
  ...(await import('./pages.js')).pageWriters,
  ...(await import('./servers.js')).serverWriters,
  ...(await import('./examples.js')).exampleWriters
}

const [checkout, ...names] = process.argv.slice(2)
if (checkout === undefined || !names.every((name) => name in writers)) {
  throw new Error(`name a built checkout, and any of ${Object.keys(writers).join(', ')}`)
}
const { version } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8')) as { version: string }

// Here the package finds the optional packages of this checkout, such as pg.
const project = new Project(scratchFolder(join(root, 'node_modules')))
writeFileSync(join(project.folder, 'package.json'), '{}')
for (const name of ['package.json', 'dist']) cpSync(join(checkout, name), project.path(name), { recursive: true })

for (const [name, write] of Object.entries(writers)) {
  if (names.length > 0 && !names.includes(name)) continue
  test(`writes ${name} of ${version}`, async (t) => {
    const dump = await write(t, { version, project, examples: resolve(checkout, 'example') })
    t.comment(addSample(version, `dumps/${name}.json.gz`, dump, names.length > 0))
  })
}
