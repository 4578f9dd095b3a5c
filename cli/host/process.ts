/**
 * Prepares the process of any host: its signals, its output, and its warnings.
 */
import { fstatSync } from 'node:fs'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { isatty } from 'node:tty'
import { isGossipError } from '../../lib/base/errors.js'
import { Failure, messageOf } from '../common/exit-codes.js'
import type { BaseLog } from './base-log.js'
import { LogWriter } from './log-writer.js'

/** Takes over the signals and stdout. `stopped` resolves when a signal asks the host to stop. */
export async function startProcess(json: boolean): Promise<{ stopped: Promise<void>; lines: LogWriter }> {
  // Node delivers signals between two turns. One that came during the load ends the process here.
  await nextTurn()
  await nextTurn()
  const stopped = stopOf()
  const lines = new LogWriter((dropped) => (json
    ? `${JSON.stringify({ at: Date.now(), event: 'dropped', lines: dropped })}\n`
    : `${dropped} lines were dropped: the reader of the log was too slow\n`)
  )
  return { stopped, lines }
}

/** Lets a second signal end a stopping host, without waiting for slow peers. */
export function exitOnSignal(): void {
  process.once('SIGINT', () => process.exit(130)).once('SIGTERM', () => process.exit(143))
}

/** Sends warnings of this package to the log only. Node still writes other warnings to stderr. */
export function logWarnings(log: BaseLog): void {
  const others = process.listeners('warning')
  process.removeAllListeners('warning')
  process.on('warning', (warning) => {
    if (warning.name === 'PullGossipWarning') log.say('warning', { why: warning.message }, warning.message)
    else for (const listener of others) listener(warning)
  })
}

/** Rewords an error at closing for an operator, so that it says what is lost. */
export function lossOf(error: unknown): unknown {
  if (isGossipError(error) && error.code === 'ERR_UNSENT')
    return new Failure('no other host has confirmed the last writes, so they may be lost. To keep such writes, use --journal.')
  if (!isGossipError(error) || error.code !== 'ERR_DISK') return error
  return new Failure(
    `the journal lacks the last writes: ${messageOf(error.cause ?? error)}. They are lost, unless a peer has them.`
  )
}

/**
 * Whether the log goes to a terminal, directly or through a pipe such as `| tee`. Call it at the
 * start: a closed terminal is no longer a TTY.
 */
function showsLog(): boolean {
  return isatty(1) || (isatty(0) && fstatSync(1).isFIFO())
}

/** Resolves when a signal asks the process to stop. */
function stopOf(): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      const early = process.listeners(signal)
      process.once(signal, () => resolve())
      // The listeners of start.ts exit immediately. Remove them last: a signal without a listener
      // kills the process.
      for (const listener of early) process.off(signal, listener)
    }
    // Windows sends these for Ctrl-Break, and some seconds before it ends a closed console's processes.
    if (process.platform === 'win32') process.once('SIGBREAK', () => resolve()).once('SIGHUP', () => resolve())
    const isShown = showsLog()
    // SIGHUP stops only a host that logs to a terminal. Node resets what `nohup` set for it.
    process.on('SIGHUP', () => {
      if (isShown) resolve()
    })
  })
}
