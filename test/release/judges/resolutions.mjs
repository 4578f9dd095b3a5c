/**
 * Asks attw whether each entry of the installed package leads to types that match its code.
 *
 *     node resolutions.mjs PROJECT
 */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join, sep } from 'node:path'
import { checkPackage, Package } from '@arethetypeswrong/core'
import { entriesIn } from '../../../scripts/entries.mjs'

const folder = join(process.argv[2], 'node_modules/pull-gossip')
const files = Object.fromEntries(
  readdirSync(folder, { recursive: true })
    .filter((path) => statSync(join(folder, path)).isFile())
    .map((path) => [`/node_modules/pull-gossip/${path.replaceAll(sep, '/')}`, readFileSync(join(folder, path))])
)
const { name, version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
const installed = new Package(files, name, version)

// attw would search all paths at each call, which takes half of its time.
const [search, answers] = [installed.directoryExists.bind(installed), {}]
installed.directoryExists = (path) => answers[path] ??= search(path)

// attw would skip the entries of a pattern.
const entrypoints = [...Object.keys(entriesIn(folder)), './package.json']
const { types, problems } = await checkPackage(installed, { entrypoints })
assert.ok(types, 'attw finds no types')
// Old tools know no exports map, and get the main entry alone at run time.
assert.deepEqual(problems.filter(({ resolutionKind }) => resolutionKind !== 'node10'), [])
