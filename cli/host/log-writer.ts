/**
 * Writes the log of a host to stdout without ever blocking or ending the host.
 *
 * The reader may be slow, or may restart. Lines wait in a bounded queue. When it is full, the
 * oldest lines are replaced by their count. The file descriptor is used directly, because
 * `process.stdout` has no bound and stays closed after an error. Windows has only blocking output.
 */
import { constants, openSync, writeSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { logAgainMs, logEndMs, logLinesMax } from '../common/limits.js'
import type { Out } from '../common/terminal.js'

const stdout = 1

/**
 * Returns a non-blocking descriptor for stdout. A terminal stopped by Ctrl-S or a hanging
 * connection blocks writers, unless it is reopened.
 */
function unblocked(): number {
  if (!process.stdout.isTTY) return stdout
  for (const path of [`/proc/self/fd/${stdout}`, '/dev/tty']) {
    try {
      return openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY)
    } catch {
      // This system has no such file, or the terminal belongs to another user.
    }
  }
  return stdout
}

function stdoutWriter(): (bytes: Buffer) => number {
  // A console of Windows reads a descriptor's bytes in its own code page. Only the stream converts them.
  if (process.platform === 'win32' && process.stdout.isTTY) {
    return (bytes) => {
      process.stdout.write(bytes)
      return bytes.length
    }
  }
  const descriptor = unblocked()
  return (bytes) => writeSync(descriptor, bytes)
}

export class LogWriter implements Out {
  private readonly lines: Buffer[] = []
  /** Bytes of the first line that are already written. */
  private begun = 0
  private dropped = 0
  private timer: NodeJS.Timeout | null = null
  // Accessing `process.stdout` makes the descriptor of a pipe non-blocking.
  readonly isTTY = process.stdout.isTTY
  readonly columns = process.stdout.columns

  constructor(
    /** Formats the line that replaces dropped lines. */
    private readonly formatDropped: (lines: number) => string,
    private readonly out: (bytes: Buffer) => number = stdoutWriter()
  ) {}

  /** Writes a line, now or later. */
  write(line: string): boolean {
    if (this.lines.length >= logLinesMax) {
      // Keep the first line, which may be partly written.
      this.lines.splice(1, 1)
      this.dropped += 1
    }
    this.lines.push(Buffer.from(line))
    this.flush()
    return true
  }

  /** Waits up to `logEndMs` for the reader to take the remaining lines. */
  async end(): Promise<void> {
    for (const end = Date.now() + logEndMs; this.flush() === 'later' && Date.now() < end;) await wait(10)
    if (this.timer !== null) clearTimeout(this.timer)
  }

  /** Writes the queued lines. Returns `later` if the reader is slow, and `failed` if it is gone. */
  private flush(): 'done' | 'later' | 'failed' {
    if (this.timer !== null) clearTimeout(this.timer)
    this.timer = null
    try {
      for (let line = this.lines[0]; line !== undefined; line = this.lines[0]) {
        this.begun += this.out(line.subarray(this.begun))
        if (this.begun < line.length) continue
        this.lines.shift()
        this.begun = 0
        if (this.dropped > 0) this.lines.unshift(Buffer.from(this.formatDropped(this.dropped)))
        this.dropped = 0
      }
      return 'done'
    } catch (error) {
      this.timer = setTimeout(() => this.flush(), logAgainMs).unref()
      return (error as NodeJS.ErrnoException).code === 'EAGAIN' ? 'later' : 'failed'
    }
  }
}
