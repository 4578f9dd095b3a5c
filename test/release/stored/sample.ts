/**
 * Defines a sample of stored data. See test/release/samples/README.md.
 */
import type { Test } from 'tape'
import type { Project } from '../../support/released.js'

/** How a sample is opened. A journal that is not `isInPlace` knows that it is a copy. */
export type Opening = { version: string; isInPlace: boolean; isYearsLater: boolean }

export type Sample<Facts = unknown> = {
  /** The sample's file in each release's set. */
  name: string
  /** The first and the last release that can write it. */
  since?: string
  until?: string
  /** Whether other processes write and open it. They have the real clock, and see a copy. */
  usesProcesses?: true
  /** Whether `check` holds for an opening. Default: for all. */
  canOpen?(opening: Opening): boolean
  /** Fills an empty folder. Resolves with what `check` must know beside the files, as JSON. */
  write(project: Project, folder: string, version: string): Promise<Facts>
  /** Opens a copy of the folder with today's code. */
  check(t: Test, folder: string, facts: Facts, opening: Opening): Promise<void>
}

/** The writer's clock shows this time when a sample begins. */
export const writtenAt = Date.parse('2024-01-01')

export function isAtLeast(version: string, least: string): boolean {
  return version.localeCompare(least, 'en', { numeric: true }) >= 0
}

export function isWrittenBy(version: string, { since = version, until = version }: Sample): boolean {
  return isAtLeast(version, since) && isAtLeast(until, version)
}

/** Joins the exports of several entries of a package. */
export async function load<Package>(project: Project, ...entries: string[]): Promise<Package> {
  return Object.assign({}, ...await Promise.all(entries.map((entry) => project.load<object>(entry)))) as Package
}

/** The time of the machine, whatever `setClock` has done. */
export const realNow = Date.now

/** Lets `Date.now` of this process run on from a time. */
export function setClock(at: number): void {
  const setAt = performance.now()
  Date.now = () => at + Math.floor(performance.now() - setAt)
}
