/**
 * Reads a log that is a named pipe, as a log collector does, without waiting for it. What a host writes at once may come in parts.
 */
import { spawnSync } from 'node:child_process'
import { closeSync, constants, openSync, readSync } from 'node:fs'
import type { Test } from 'tape'

export class PipeReader {
  private descriptor = -1
  private text = ''

  constructor(t: Test, readonly path: string) {
    spawnSync('mkfifo', [path])
    this.open()
    t.teardown(() => this.close())
  }

  open(): void {
    this.descriptor = openSync(this.path, constants.O_RDONLY | constants.O_NONBLOCK)
    this.text = ''
  }

  close(): void {
    if (this.descriptor !== -1) closeSync(this.descriptor)
    this.descriptor = -1
  }

  /** All that came since it was opened. */
  read(): string {
    const buffer = Buffer.alloc(65_536)
    try {
      for (let size = -1; size !== 0;) {
        size = readSync(this.descriptor, buffer)
        this.text += buffer.toString('utf8', 0, size)
      }
    } catch {
      // Nothing more is there yet.
    }
    return this.text
  }
}
