/**
 * Decides which test files run, and in which processes. A file's folder says what it needs.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))

/**
 * These folders need the packed package, or more. They start in this order: tests that mostly wait
 * come first, while others can still use the idle processors.
 */
const heavyFolders = ['cli', 'system', 'release', 'docs']
/** The other folders mostly compute, except these: they wait for sockets and files. */
const systemPaths = /^test\/(lib\/transport|addons\/(adapters|journal|transports|node(?!\/mesh)))\//
/** Each process takes up to a gigabyte, and optimizes the library again. Beyond eight cores, more gain little. */
export const cores = Math.min(availableParallelism(), 8)
/** Processes that the quick tests share. One more than cores, because tests also wait. */
const groupsMax = cores + 1
/** Files whose slow tests share a process. More would leave a processor idle at the end of a run. */
const groupFilesMax = 6

/** A file's folder below test, such as `sim` or `lib/host`. */
export const folderOf = (file) => /^test\/((?:lib\/|addons\/)?[^/]+)/.exec(file)?.[1] ?? file
const textOf = (file) => readFileSync(join(root, file), 'utf8')

export const isHeavy = (file) => heavyFolders.includes(folderOf(file))
/** Such a file starts more processes than a small machine can serve in time beside other work. */
export const isCrowded = (file) => file.startsWith('test/system/crowded/')
export const playsHistories = (file) => textOf(file).includes("/seeds.js'")
export const holdsProperties = (file) => textOf(file).includes("from 'fast-check'")
export const sharesRuns = (file) => textOf(file).includes("/property.js'")
const hasSlowTests = (file) => textOf(file).includes("/slow.js'")

/** Returns the test files below a folder. It does not enter others' packages, which would take seconds. */
export function testFiles(folder = 'test') {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) return entry.name === 'node_modules' ? [] : testFiles(path)
    return path.endsWith('.test.ts') ? [path] : []
  }).sort()
}

/** Returns the names of a shard, such as `2/4`. Neighbours take similar times, so they go to different shards. */
export function shardOf(names, shard) {
  const [number, count] = /^(\d+)\/(\d+)$/.exec(shard)?.slice(1).map(Number) ?? []
  if (!(number >= 1 && number <= count)) throw new Error(`there is no shard "${shard}"; write 2/4 for the second of four.`)
  return names.filter((_, i) => i % count === number - 1)
}

/**
 * Returns one job for each process. `scope` is `quick`, `rest` (what `quick` leaves out) or `all`.
 *
 * The rest includes the quick tests of random histories and of properties, because `quick` plays only a share of their runs.
 */
export function jobsOf(files, scope) {
  const light = files.filter((file) => !isHeavy(file))
  if (scope === 'quick') return shared(light, 'quick')
  const heavy = heavyFolders.flatMap((folder) => files.filter((file) => folderOf(file) === folder))
  const long = light.filter((file) => playsHistories(file) || sharesRuns(file) || hasSlowTests(file))
  const small = scope === 'all' ? light.filter((file) => !long.includes(file)) : []
  const partOf = (file) => scope === 'all' || sharesRuns(file) ? 'all' : playsHistories(file) ? 'histories' : 'slow'
  return [...shared(small, 'all'), ...grouped(long, partOf), ...heavy.map((file) => ({ files: [file], part: 'all' }))]
}

/** Puts neighbours into one process, where V8 has optimized their code already. Simulations take longest, and come first. */
function grouped(files, partOf) {
  const jobs = []
  for (const file of files.toSorted((a, b) => (folderOf(b) === 'sim') - (folderOf(a) === 'sim'))) {
    const [part, isComputing] = [partOf(file), !systemPaths.test(file)]
    const job = jobs.findLast((one) => one.part === part && one.isComputing === isComputing)
    if (job !== undefined && job.files.length < groupFilesMax) job.files.push(file)
    else jobs.push({ files: [file], part, isComputing, isShared: true })
  }
  return jobs
}

/**
 * Most files take less time than a process takes to start, and to compile the library. All processes
 * work through the folders in one order, so the results come folder by folder.
 */
function shared(files, part) {
  const ordered = files.toSorted((a, b) => b.startsWith('test/lib/') - a.startsWith('test/lib/'))
  const groups = Array.from({ length: groupsMax }, (_, i) => ordered.filter((_, j) => j % groupsMax === i))
  return groups.filter((group) => group.length > 0).map((group) => ({ files: group, part, isShared: true }))
}
