/**
 * Expands `~/` in a path, as a shell does. Units, env files and JavaScript leave it unexpanded.
 */
import { accessSync, constants, existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, sep } from 'node:path'

export function hasTilde(path: string): boolean {
  return path.startsWith('~/') || path.startsWith(`~${sep}`) || path === '~'
}

/**
 * Returns the path in the home folder, or unchanged if it belongs in a folder named `~`.
 *
 * Versions up to 0.3.0 made such a folder. So a path that exists stays, and a new one goes into that
 * folder if it exists, or if the user has no home to write to.
 */
export function withHome(path: string): string {
  if (!hasTilde(path) || existsSync(path)) return path
  try {
    const inHome = join(homedir(), path.slice(1))
    if (existsSync(inHome)) return inHome
    accessSync(homedir(), constants.W_OK)
    return existsSync('~') ? path : inHome
  } catch {
    return path
  }
}
