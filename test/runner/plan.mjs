/**
 * Decides which test files run, and in which processes. A file's folder says what it needs.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))

/** These folders need the packed package, or more. They start in this order. */
const heavyFolders = ['system', 'release', 'program', 'docs']
/** Tests of these folders use virtual time, so a low priority cannot make them fail. */
const computingFolders = ['protocol', 'sim']
/** Processes that the small files share. */
const groupsMax = 4

const folderOf = (file) => file.split('/')[1]
const textOf = (file) => readFileSync(join(root, file), 'utf8')

export const isHeavy = (file) => heavyFolders.includes(folderOf(file))
/** Such a file starts more processes than a small machine can serve in time beside other work. */
export const isCrowded = (file) => file.startsWith('test/system/crowded/')
export const playsHistories = (file) => textOf(file).includes("/seeds.js'")
const hasSlowTests = (file) => textOf(file).includes("/slow.js'")

export function testFiles() {
  return readdirSync(join(root, 'test'), { recursive: true })
    .filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules'))
    .map((name) => `test/${name.split(sep).join('/')}`)
    .sort()
}

/**
 * Returns one job for each process. `scope` is `quick`, `rest` (what `quick` leaves out) or `all`.
 *
 * The rest includes the quick tests of random histories, because `quick` plays only a few of those.
 */
export function jobsOf(files, scope) {
  const light = files.filter((file) => !isHeavy(file))
  if (scope === 'quick') return shared(light, 'quick')
  const heavy = heavyFolders.flatMap((folder) => files.filter((file) => folderOf(file) === folder))
  const long = light.filter((file) => playsHistories(file) || hasSlowTests(file))
  const small = scope === 'all' ? light.filter((file) => !long.includes(file)) : []
  return [
    ...shared(small, 'all'),
    ...heavy.map((file) => ({ files: [file], part: 'all' })),
    ...long.map((file) => ({
      files: [file],
      part: scope === 'all' ? 'all' : playsHistories(file) ? 'histories' : 'slow',
      isComputing: computingFolders.includes(folderOf(file))
    }))
  ]
}

/** Most files take less time than a process takes to start, and to compile the library. */
function shared(files, part) {
  const groups = Array.from({ length: groupsMax }, (_, i) => files.filter((_, j) => j % groupsMax === i))
  return groups.filter((group) => group.length > 0).map((group) => ({ files: group, part, isShared: true }))
}
