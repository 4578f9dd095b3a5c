/**
 * Makes a user's project with the installed package and the frameworks of this folder. These are
 * installed apart: `npm ci --prefix test/system/adapters`.
 */
import { execFile } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { deadlineMs } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'
import { unoptimized } from '../../support/program.js'
import { scratchFolder } from '../../support/scratch.js'

// Not imported, because the compiled test lies in another folder. During an `await`, tape could finish without tests.
const { install, pack } = createRequire(import.meta.url)(
  '../../support/package.mjs'
) as typeof import('../../support/package.mjs')

export const root = fileURLToPath(new URL('../../..', import.meta.url))
const frameworks = join(root, 'test/system/adapters/node_modules')

export const skip = lack(existsSync(frameworks) ? null : 'the frameworks are not installed: npm ci --prefix test/system/adapters')

let project: string | undefined

/** Writes a file into the project, and returns its path. The first call makes the project. */
export function write(name: string, text: string): string {
  project ??= createProject()
  writeFileSync(join(project, name), text)
  return join(project, name)
}

/**
 * Copies a program of this folder to a place in the project where some packages have other versions.
 * `versions` maps a package's name to its alias in package.json. Returns the program's path.
 */
export function copyWith(name: string, versions: Record<string, string>): string {
  project ??= createProject()
  const folder = mkdtempSync(join(project, 'versions-'))
  cpSync(join(project, 'node_modules/pull-gossip'), join(folder, 'node_modules/pull-gossip'), { recursive: true })
  for (const [name, alias] of Object.entries(versions)) {
    const place = join(folder, 'node_modules', name)
    mkdirSync(dirname(place), { recursive: true })
    symlinkSync(join(frameworks, alias), place, 'junction')
  }
  cpSync(join(root, 'test/system/adapters', name), join(folder, name))
  return join(folder, name)
}

/** Runs Node. Returns its output, and its error if it failed or did not end by itself. */
export function node(...args: string[]): Promise<string> {
  return new Promise((resolve) => {
    const options = { cwd: project, timeout: deadlineMs }
    execFile(process.execPath, [unoptimized, ...args], options, (error, out, err) => resolve(out + (error?.message ?? err)))
  })
}

function createProject(): string {
  const folder = scratchFolder()
  install(process.env['TARBALL'] ?? pack(folder), folder)
  for (const name of readdirSync(frameworks)) {
    if (!name.startsWith('.') && name !== 'ws')
      symlinkSync(join(frameworks, name), join(folder, 'node_modules', name), 'junction')
  }
  return folder
}
