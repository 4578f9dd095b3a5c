/**
 * Makes a project in which plain `node` runs the manual's programs and the examples, as at a user's.
 */
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { openToday } from './released.js'
import { scratchFolder } from './scratch.js'

const root = fileURLToPath(new URL('../..', import.meta.url))

/**
 * Returns the folder of a project that has today's package, and finds the development packages.
 * The folder of `openToday` would not do, because Node strips no types below a `node_modules`.
 */
export function createUserProject(): string {
  const around = scratchFolder()
  const project = join(around, 'project')
  symlinkSync(join(root, 'node_modules'), join(around, 'node_modules'), 'junction')
  lend(project, 'pull-gossip', openToday().path(''))
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
  return project
}

/** Copies these files and folders of `example` into a new project, and returns its folder. */
export function projectWithExamples(...names: string[]): string {
  const project = createUserProject()
  const filter = (path: string): boolean => basename(path) !== 'node_modules'
  for (const name of names) cpSync(join(root, 'example', name), join(project, name), { recursive: true, filter })
  return project
}

/** Lets a project import the dependencies that a folder of this repository has installed. */
export function lendDependencies(project: string, folder: string): void {
  const { dependencies } = JSON.parse(readFileSync(join(root, folder, 'package.json'), 'utf8')) as { dependencies: object }
  for (const name of Object.keys(dependencies)) lend(project, name, join(root, folder, 'node_modules', name))
}

function lend(project: string, name: string, from: string): void {
  const link = join(project, 'node_modules', name)
  mkdirSync(dirname(link), { recursive: true })
  symlinkSync(from, link, 'junction')
}
