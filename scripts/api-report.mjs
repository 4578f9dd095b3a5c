/**
 * Writes the public API of each entry into the folder `test/api`, from the built package.
 *
 *     node scripts/api-report.mjs                  rewrites the reports
 *     node scripts/api-report.mjs PACKAGE FOLDER   writes those of an installed package elsewhere
 *
 * test/release/api-report.test.ts fails when the reports are out of date.
 */
import { mkdirSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { CompilerState, Extractor, ExtractorConfig } from '@microsoft/api-extractor'
import { entriesIn } from './entries.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
const [project = root, folder = join(root, 'test/api')] = process.argv.slice(2).map((path) => resolve(path))
const manifest = join(project, 'package.json')

/** The files of classes that no entry exports, but whose members public classes inherit, such as `createStream`. */
const bases = [
  'addons/admission/operator',
  'lib/base/emitter',
  'lib/host/core/attached',
  'addons/kinds/expiring/expiring',
  'addons/node/packets/messenger'
]

/** Returns the declaration file of each entry, by the name of its report. */
function readEntries() {
  return new Map([
    ...Object.entries(entriesIn(project)).map(([path, { require }]) => [path.slice(2) || 'index', join(project, require.types)]),
    ...bases.map((path) => [`base-${basename(path)}`, join(project, `dist/cjs/${path}.d.ts`)])
  ])
}

function configOf(name, file, files) {
  // The build checks the types. The remaining messages ask for release tags, which this package does not use.
  const silent = { default: { logLevel: 'none' } }
  const compilerOptions = { module: 'nodenext', target: 'es2022', types: [], skipLibCheck: true }
  return ExtractorConfig.prepare({
    packageJsonFullPath: manifest,
    configObject: {
      projectFolder: project,
      mainEntryPointFilePath: file,
      newlineKind: 'lf',
      compiler: { overrideTsconfig: { files, compilerOptions }, skipLibCheck: true },
      apiReport: { enabled: true, reportFileName: name, reportFolder: folder, reportTempFolder: folder },
      messages: { compilerMessageReporting: silent, extractorMessageReporting: silent, tsdocMessageReporting: silent }
    }
  })
}

const entries = readEntries()
const files = [...entries.values()]
const configs = [...entries].map(([name, file]) => configOf(name, file, files))
const compilerState = CompilerState.create(configs[0], { additionalEntryPoints: files })
const messageCallback = (message) => {
  message.handled = message.logLevel !== 'error'
}
mkdirSync(folder, { recursive: true })
for (const config of configs) {
  if (!Extractor.invoke(config, { localBuild: true, compilerState, messageCallback }).succeeded) process.exitCode = 1
}
