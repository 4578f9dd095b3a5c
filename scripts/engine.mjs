/**
 * How Node runs what computes for seconds and ends: tests and compilers.
 *
 * V8 is made for programs that run for hours: it compiles much of a short one again and again, in threads of their own, and that is a third of
 * what tests cost. These options change when it compiles and cleans up, and nothing else.
 */

import { execFileSync } from 'node:child_process'

/**
 * Code is optimized once it has run three times as long. Garbage is collected less often, and without further threads. New objects are never placed among the
 * old ones: V8 does so where earlier ones lived long, and there each keeps alive what it points to.
 */
const wanted = [
  '--interrupt-budget=200000',
  '--single-threaded-gc',
  '--min-semi-space-size=16',
  '--no-allocation-site-pretenuring'
]

// V8 drops options from one version to the next, and Node refuses to start with one that is gone.
const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' })

export const engine = wanted.filter((option) => known.includes(`${option.replace('--no-', '--').split('=')[0]} `))
