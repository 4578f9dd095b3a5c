/**
 * Builds the latest release from this repository's history, and installs it in a project of its
 * own. Today's package gets such a project, too. A test can then run the same program with both.
 *
 * After a release, change `releasedVersion` and `releasedCommit`, and run
 * `RECORD=1 node --import tsx test/release/released-program.test.ts`. What older releases have
 * stored is in test/release/samples.
 */
import { execFile, execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { transformSync } from 'esbuild'
import test from 'tape'
import { entriesIn } from '../../scripts/entries.mjs'
import { deadlineMs } from './deadline.js'
import { lack } from './lack.js'
import { linkFolder } from './link-folder.mjs'
import { scratchFolder } from './scratch.js'
import { inThread } from './thread.js'

export const releasedVersion = '0.19.0'
export const releasedCommit = '60f259af1'

const root = fileURLToPath(new URL('../..', import.meta.url))
const cache = join(root, 'node_modules/.cache')
// An npm started by npm would take its settings for this project as its own.
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(npm_|pull_gossip_)/i.test(name)))

/** How a program ended, and what it wrote. */
export type Ran = { code: number; out: string; err: string }
export type Format = 'import' | 'require'
/** The project in which the release is installed, or why it cannot be built here. */
export type Release = { project: Project; why: null } | { project: null; why: string }

/** A project in which one version of the package is installed. */
export class Project {
  private count = 0

  constructor(readonly folder: string) {}

  /** A file or folder of the package. */
  path(name: string): string {
    return join(this.folder, 'node_modules', 'pull-gossip', name)
  }

  /** Imports an entry as bundlers find it: `load('./node')`. Its file differs between versions. */
  load<Entry>(entry: string): Promise<Entry> {
    const file = entriesIn(this.path(''))[entry]?.import.default
    if (file === undefined) throw new Error(`this version has no entry ${entry}`)
    return import(pathToFileURL(this.path(file)).href) as Promise<Entry>
  }

  text(name: string): string {
    return readFileSync(this.path(name), 'utf8')
  }

  /**
   * Runs users' programs, in TypeScript or plain, one after the other: they load the package by import or by require. Those with arguments have a process
   * of their own, which they may kill; the others share a thread.
   */
  async run(
    texts: string | readonly string[],
    { format = 'import', args }: { format?: Format; args?: readonly string[] } = {}
  ): Promise<Ran> {
    this.count += 1
    const extension = format === 'import' ? 'mjs' : 'cjs'
    const name = `program-${process.pid}-${this.count}`
    const codes = [texts].flat().map((text) => transformSync(text, { loader: 'ts', target: 'es2022' }).code)
    const files = codes.map((_, i) => join(this.folder, `${name}-${i}.${extension}`))
    files.forEach((file, i) => writeFileSync(file, format === 'import' ? codes[i] ?? '' : requiring(codes[i] ?? '')))
    const main = join(this.folder, `${name}.mjs`)
    writeFileSync(main, files.map((file) => `await (await import('./${basename(file)}')).default\n`).join(''))
    try {
      return await (args === undefined ? inThread(main, { env }) : node([main, ...args]))
    } finally {
      for (const file of [main, ...files]) rmSync(file)
    }
  }
}

/** The same program as CommonJS: its imports are calls of require, and all that awaits stands in a function. */
function requiring(code: string): string {
  const imports = /^import (?:(\w+)|(\{[^}]*\})|\* as (\w+)) from ("[^"]*");$/gm
  const lines = [...code.matchAll(imports)].map(([, one, several, all, from]) =>
    `const ${one ?? all ?? several?.replaceAll(' as ', ': ')} = require(${from})`
  )
  return `${lines.join('\n')}\nmodule.exports = (async () => {\n${code.replace(imports, '')}\n})()\n`
}

/** Runs Node to its end, or to the deadline, which is a failure of its own. */
export function node(args: readonly string[], surroundings: NodeJS.ProcessEnv = env): Promise<Ran> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, { env: surroundings, timeout: deadlineMs }, (error, out, err) => {
      const late = error?.killed === true ? 'the deadline passed\n' : ''
      resolve({ code: error === null ? 0 : typeof error.code === 'number' ? error.code : -1, out, err: late + err })
    })
  })
}

function run(cwd: string, file: string, ...args: string[]): string {
  return execFileSync(file, args, {
    cwd,
    env,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    shell: process.platform === 'win32'
  })
}

/** Why the released version cannot be built here; null if it can. */
function obstacle(): string | null {
  try {
    run(root, 'git', 'rev-parse', '--verify', '--quiet', `${releasedCommit}^{commit}`)
    return null
  } catch (error) {
    const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
    return isMissing ? 'there is no git on this machine' : `the history here does not have the released commit ${releasedCommit}`
  }
}

/** Creates an empty project, which finds the development packages. It is removed when the process exits. */
export function createProject(): Project {
  mkdirSync(cache, { recursive: true })
  const folder = scratchFolder(cache)
  mkdirSync(join(folder, 'node_modules'))
  // Without this file, esbuild takes `pull-gossip` for the checkout around the project.
  writeFileSync(join(folder, 'package.json'), '{}')
  return new Project(folder)
}

/** Runs the build script of the release with today's tools, and puts the package into a project. */
function build(target: string): void {
  // Within node_modules, esbuild would ignore the release's tsconfig.json.
  const sources = mkdtempSync(join(tmpdir(), 'pull-gossip-released-'))
  const project = createProject()
  try {
    run(root, 'git', 'archive', '--output', join(sources, 'sources.tar'), releasedCommit, '.', ':!test', ':!bench')
    run(sources, 'tar', '-xf', 'sources.tar')
    symlinkSync(join(root, 'node_modules'), join(sources, 'node_modules'), 'junction')
    // A newer compiler may reject the release's types.
    const file = join(sources, 'scripts/tsconfig.build.json')
    const config = JSON.parse(readFileSync(file, 'utf8')) as { compilerOptions: object }
    writeFileSync(file, JSON.stringify({ ...config, compilerOptions: { ...config.compilerOptions, noCheck: true } }))
    run(sources, process.execPath, 'scripts/build.mjs')
    for (const name of ['package.json', 'README.md', 'docs', 'dist']) {
      cpSync(join(sources, name), project.path(name), { recursive: true })
    }
    // Another process may have built it meanwhile: then that one stays.
    if (!existsSync(target)) renameSync(project.folder, target)
  } finally {
    for (const folder of [sources, project.folder]) rmSync(folder, { recursive: true, force: true })
  }
}

/** Gives the release, and builds it first if it is not in node_modules/.cache. */
export function openRelease(): Release {
  const target = join(cache, `release-${releasedCommit}`)
  const why = existsSync(target) ? null : obstacle()
  if (why !== null) return { project: null, why }
  buildOnce(target)
  return { project: new Project(target), why: null }
}

/** Calls `play` with the release, or reports a skipped test if it cannot be built here. */
export function forEachRelease(title: string, play: (project: Project, version: string) => void): void {
  const { project, why } = openRelease()
  if (project === null) test(`${title} of ${releasedVersion}`, { skip: lack(why) }, () => {})
  else play(project, releasedVersion)
}

/** Builds the release, or waits while another test process builds it. That process may be killed, so the wait ends at the deadline. */
function buildOnce(target: string): void {
  const mark = `${target}.building`
  const clock = new Int32Array(new SharedArrayBuffer(4))
  for (let waitedMs = 0; !existsSync(target); waitedMs += 100) {
    if (waitedMs < deadlineMs && !isFirst(mark)) {
      Atomics.wait(clock, 0, 0, 100)
      continue
    }
    try {
      build(target)
    } finally {
      rmSync(mark, { recursive: true, force: true })
    }
  }
}

/** Makes a folder. False if it existed already. */
function isFirst(folder: string): boolean {
  mkdirSync(cache, { recursive: true })
  try {
    mkdirSync(folder)
    return true
  } catch {
    return false
  }
}

/** Today's package: the one that `npm test` installed, or for a file that runs alone one of its own, without the program. */
export function openToday(): Project {
  const project = createProject()
  const { PROGRAM: program } = process.env
  if (program === undefined) buildInto(project)
  // A copy finds the optional packages of the checkout, such as ws. A symbolic link would not.
  else linkFolder(join(dirname(program), '../..'), project.path(''))
  return project
}

function buildInto(project: Project): void {
  mkdirSync(project.path('dist'), { recursive: true })
  // Node's bundles have the modules of dist/esm in other files, which are not needed here.
  writeFileSync(
    project.path('package.json'),
    readFileSync(join(root, 'package.json'), 'utf8').replaceAll(/^ *"node": "\.\/dist\/(cjs\/)?node\/.*\n/gm, '')
  )
  const compiler = join(root, 'node_modules/typescript-7/bin/tsc')
  for (
    const [config, folder, type] of [
      ['scripts/tsconfig.build.json', 'dist/esm', 'module'],
      ['scripts/tsconfig.cjs.json', 'dist/cjs', 'commonjs']
    ] as const
  ) {
    const checks = type === 'module' ? [] : ['--noCheck']
    run(root, process.execPath, compiler, '-p', config, '--outDir', project.path(folder), ...checks)
    writeFileSync(join(project.path(folder), 'package.json'), JSON.stringify({ type }))
  }
}
