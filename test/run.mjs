/**
 * Runs all checks: types, lint, packaging, and the test files. Slow files have a process each, all others share a few.
 *
 *     npm test                      all of it
 *     npm test -- codec types       only the steps and files whose name has one of these words
 *     npm test -- '!docs'           without those whose name has this word
 *     npm test -- histories         the files that play random histories
 *     npm test -- --only-tests      no types, lint or packaging
 *     npm test -- --all-seeds       all random histories; otherwise the first tenth of them
 *     npm test -- --other-seeds     another tenth, which goes with the commit; prints how to play it again
 *     npm run test:seeds            only the files that play random histories, and all of those
 *
 * The package is built, packed and installed once; tests of the program run what was installed. Output is shown only where something failed
 * (test/runner/tap.mjs says what a failure is). The last lines sum up, and name what this machine could not try.
 */
import { execFileSync, spawn } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { constants, setPriority, tmpdir } from 'node:os'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { engine } from '../scripts/engine.mjs'
import { compile, remove, traced } from './runner/compiled.mjs'
import { cleanEnv, install, pack } from './support/package.mjs'
import { begins, readAlone, readTogether, reason } from './runner/tap.mjs'

const root = fileURLToPath(new URL('..', import.meta.url))
/** Time limit of each file and step. */
const deadlineMs = 240_000
/**
 * Concurrent jobs that also wait for timers, sockets and processes. They leave some of CI's two processors idle, and one job that only computes uses the rest.
 * More computing jobs would finish early, and leave the processors idle later.
 */
const waitingMax = 3
/** Processes for all small files: one would still be busy when all else is done. */
const groupsMax = 4
/**
 * Slow files, longest first, so that no long file runs alone at the end. Each has its own process. A file that is not listed takes a few seconds at most.
 */
const firstFiles = [
  'visits',
  'page',
  'lists',
  'screens',
  'page/client',
  'client-site',
  'released-pages',
  'socket-io-cluster',
  'without-redis',
  'client/installed',
  'mesh/sockets',
  'reconnects',
  'http-streams',
  'browser-journal',
  'cli-bus',
  'network',
  'day',
  'pods',
  'cli/words',
  'leaks',
  'cli',
  'docs',
  'cli-journal',
  'released',
  'released-data',
  'upgrade',
  'repository/installed',
  'program-doc',
  'browser',
  'browser-level',
  'browser-node',
  'carriers',
  'cables',
  'program-carriers',
  'networks',
  'cut',
  'recipes',
  'heap',
  'journal',
  'cli/http'
].map(pathOf)
/**
 * Files that only compute, longest first, each in its own process. They run at low priority, one at a time: four busy processes on two processors evict each
 * other's caches, and delay the tests that use real clocks.
 */
const computingFiles = [
  'sim/sim',
  'mortal',
  'foe',
  'mutations',
  'simulation',
  'journaled',
  'model',
  'budgets',
  'sim-kinds',
  'forged',
  'set',
  'distinct',
  'checks',
  'sync/fuzz',
  'attack/sybils',
  'attack/honest',
  'mesh/scenarios',
  'mesh/stories',
  'client/histories',
  'sync/copies',
  'count-rotation',
  'conformance',
  'bodies'
].map(pathOf)
/** Files that start more processes than a small machine can serve beside other work. They run last, when all else has ended. */
const crowdedFiles = ['thirty'].map(pathOf)
/** Files that count the heap bytes, timers or sockets of their process, and so cannot share it. */
const aloneFiles = ['attack/memory', 'blue-rings', 'transport'].map(pathOf)
const env = { ...cleanEnv }
// The Go compilers end before their heap is large, so they can collect garbage less often.
env.GOGC = '400'
// Node 20 reads these certificates at each start, which makes the start 50 % slower. Only npm needs them (test/support/package.mjs).
env.NPM_CERTIFICATES = env.NODE_EXTRA_CA_CERTS ?? ''
delete env.NODE_EXTRA_CA_CERTS
const options = ['--only-tests', '--all-seeds', '--other-seeds']
const children = new Set()
const sum = { passed: 0, failed: 0, skipped: 0 }
/** The files with skipped tests, by the reason. */
const notTried = new Map()

/** A step is one command; it passes or fails as a whole. */
function step(name) {
  return { names: [name], command: `npm run --silent ${name}`, args: [], shell: true, read: readStep }
}

/** A file is a tape program, run as it was compiled; its assertions are counted. */
function file(name) {
  const compiled = join(env.COMPILED, name.replace(/\.ts$/, '.js'))
  return {
    names: [name],
    command: process.execPath,
    args: [...engine, compiled],
    shell: false,
    read: readAlone,
    computes: computingFiles.includes(name)
  }
}

/** Files that share a process. */
function together(names) {
  return {
    names,
    command: process.execPath,
    args: [...engine, 'test/runner/together.mjs', ...names],
    shell: false,
    read: readTogether
  }
}

/** Finds a test file by the end of its path. */
function pathOf(name) {
  const path = testFiles().find((one) => one.endsWith(`/${name}.test.ts`))
  if (path === undefined) throw new Error(`there is no ${name}.test.ts, which was to have a process of its own.`)
  return path
}

function testFiles() {
  return readdirSync(join(root, 'test'), { recursive: true })
    .filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules'))
    .map((name) => `test/${name.split(sep).join('/')}`)
    .sort()
}

/** Whether a file plays random histories. test/sim/seeds.ts decides how many. */
function playsHistories(name) {
  return name.startsWith('test/') && readFileSync(join(root, name), 'utf8').includes("/seeds.js'")
}

/** Which tenth of the random histories goes with the commit: any but the first, which is number 0. */
function tenthOfCommit() {
  const commit = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' })
  return 1 + (Number.parseInt(commit.slice(0, 8), 16) % 9)
}

/** The jobs of these files. Those that share a process take longest, and begin first. */
function jobsOf(files) {
  const alone = [...firstFiles, ...aloneFiles, ...computingFiles]
  const shared = files.filter((name) => !alone.includes(name))
  const groups = Array.from({ length: groupsMax }, (_, i) => shared.filter((_, j) => j % groupsMax === i)).filter((group) =>
    group.length > 0
  )
  return [...groups.map(together), ...alone.filter((name) => files.includes(name)).map(file)]
}

function readStep([name], { all, ms, ...end }) {
  const why = reason(end)
  return [{ name, text: all, ms, passed: why === '' ? 1 : 0, failed: why === '' ? 0 : 1, skipped: 0, why, isStep: true }]
}

/** Ends a process together with all that it started. */
function kill(child) {
  try {
    process.kill(-child.pid, 'SIGKILL')
  } catch {
    child.kill('SIGKILL')
  }
}

/** Runs a job to its end. The deadline restarts with each file of the job. */
function run(job) {
  const startedAt = performance.now()
  return new Promise((resolve) => {
    const child = spawn(job.command, job.args, {
      cwd: root,
      env,
      shell: job.shell,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe']
    })
    if (job.computes && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW)
    const [all, out, err] = [[], [], []]
    let late = false
    children.add(child)
    const timer = setTimeout(() => {
      late = true
      kill(child)
    }, deadlineMs)
    const hear = (chunk, ...places) => places.forEach((place) => place.push(chunk))
    child.stdout.on('data', (chunk) => {
      hear(chunk, all, out)
      if (begins(chunk)) timer.refresh()
    })
    child.stderr.on('data', (chunk) => hear(chunk, all, err))
    child.on('error', (error) => hear(Buffer.from(`${error.message}\n`), all, err))
    child.on('close', (code) => {
      clearTimeout(timer)
      children.delete(child)
      const text = (chunks) => Buffer.concat(chunks).toString()
      resolve({ all: text(all), out: text(out), err: text(err), code, late, ms: Math.round(performance.now() - startedAt) })
    })
  })
}

/** Prints the result of a step or a file. */
function report({ name, text, ms, passed, failed, skipped, why, isStep = false }) {
  const figures = isStep ? '' : `${passed} passed`
  const skips = skipped > 0 ? `, ${skipped} skipped` : ''
  if (failed > 0) console.log(`\n--- ${name}\n${traced(env.COMPILED, text.trimEnd())}\n---`)
  console.log(
    `${failed > 0 ? 'FAIL' : 'ok  '} ${name.padEnd(32)} ${figures.padStart(14)} ${String(ms).padStart(7)} ms${skips}${
      why === '' ? '' : `, ${why}`
    }`
  )
}

/** Adds the result of a step or a file to the totals. */
function add({ name, lacks = [], ...counts }) {
  for (const key of Object.keys(sum)) sum[key] += counts[key]
  for (const lack of lacks) notTried.set(lack, [...new Set([...notTried.get(lack) ?? [], name])])
}

/** Runs the jobs of a queue, and then helps with the other one. */
async function worker(queue, other) {
  const next = () => queue.shift() ?? other.shift()
  for (let job = next(); job !== undefined; job = next()) {
    const results = job.read(job.names, await run(job))
    const begun = results.filter((result) => result !== null)
    for (const result of begun) {
      report(result)
      add(result)
    }
    // One file ended the process that it shared: the others go on in a new one.
    const left = job.names.filter((_, i) => results[i] === null)
    if (left.length > 0) queue.unshift(together(left))
  }
}

/** The lines that sum up. */
function summary() {
  const skips = sum.skipped > 0 ? `, ${sum.skipped} skipped` : ''
  const lacks = [...notTried].map(([lack, names]) => `  ${lack} (${names.join(', ')})`)
  return [
    ...(lacks.length > 0 ? ['Not tried on this machine:', ...lacks, ''] : []),
    `${sum.passed} passed, ${sum.failed} failed${skips}`
  ].join('\n')
}

/** Compiles the tests, and packs and installs the package. KEPT names a folder that keeps both for the next run. */
async function build() {
  const { KEPT: kept } = env
  const folder = kept ?? mkdtempSync(join(tmpdir(), 'pull-gossip-packed-'))
  const note = join(folder, 'built.json')
  if (!existsSync(note)) {
    if (kept === undefined) process.on('exit', () => remove(folder))
    // Some tests run the program as other users.
    chmodSync(folder, 0o755)
    const COMPILED = await compile(root, folder)
    const TARBALL = pack(folder)
    const PROGRAM = join(install(TARBALL, join(folder, 'project')), 'dist/cli/pull-gossip.js')
    writeFileSync(note, JSON.stringify({ COMPILED, TARBALL, PROGRAM }))
  }
  Object.assign(env, JSON.parse(readFileSync(note, 'utf8')))
}

async function main(args) {
  const words = args.filter((arg) => !arg.startsWith('--'))
  const unknown = args.find((arg) => arg.startsWith('--') && !options.includes(arg))
  if (unknown !== undefined) throw new Error(`there is no option ${unknown}; there are ${options.join(', ')}.`)
  const onlyTests = args.includes('--only-tests')
  const tenth = args.includes('--other-seeds') ? tenthOfCommit() : 0
  env.SKIPPED ??= String(tenth / 10)
  env.SHARE ??= args.includes('--all-seeds') ? '1' : String((tenth + 1) / 10)
  if (tenth > 0)
    console.log(`Random histories of this commit: SKIPPED=${env.SKIPPED} SHARE=${env.SHARE} npm test -- --only-tests histories`)
  const [without, only] = [true, false].map((isOut) => words.filter((word) => word.startsWith('!') === isOut))
  const fits = (name, word) => name.includes(word) || (word === 'histories' && playsHistories(name))
  const wanted = (name) =>
    (only.length === 0 || only.some((word) => fits(name, word))) && !without.some((word) => fits(name, word.slice(1)))

  const all = testFiles()
  const steps = onlyTests ? [] : ['types', 'lint', 'packaging'].filter(wanted)
  const files = all.filter(wanted)
  if (steps.length + files.length === 0) throw new Error('nothing to run: no step and no file under test/ has such a name.')
  await build()
  const jobs = [...steps.map(step), ...jobsOf(files.filter((name) => !crowdedFiles.includes(name)))]
  const [waiting, computing] = [jobs.filter((job) => !job.computes), jobs.filter((job) => job.computes)]
  await Promise.all([...Array.from({ length: waitingMax }, () => worker(waiting, computing)), worker(computing, waiting)])
  await worker(crowdedFiles.filter((name) => files.includes(name)).map(file), [])

  console.log(`\n${summary()}`)
  process.exitCode = sum.failed > 0 ? 1 : 0
}

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    for (const child of children) kill(child)
    process.exit(1)
  })
}

try {
  await main(process.argv.slice(2))
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
}
