/**
 * Starts one host process of the demo, exchanges messages with it, and ends it.
 */
import { fork, type ChildProcess } from 'node:child_process'
import type { HostCommand, HostMessage, Progress } from './messages.js'
import type { WorkerOptions } from './worker.js'

type MessageOf<Type extends HostMessage['type']> = Extract<HostMessage, { type: Type }>

export type ChildCallbacks = {
  /** A detail is the start or the end of one link. */
  onNote: (text: string, isDetail?: boolean) => void
  /** Called if the process fails, or ends without being asked to. */
  onLoss: (error: Error) => void
}

export class ChildHost {
  readonly name: string
  progress: Progress = { files: 0, words: 0, done: false, lag: 0, coherent: false, total: 0, peers: [] }
  private readonly listeners = new Set<(message: HostMessage) => void>()
  private readonly process: ChildProcess
  private readonly exited: Promise<unknown>
  private isEnding = false

  constructor(options: WorkerOptions, { onNote, onLoss }: ChildCallbacks) {
    const child = fork(process.argv[1] as string, ['demo-host', JSON.stringify(options)])
    this.name = options.name
    this.process = child
    this.exited = child.pid === undefined ? Promise.resolve() : new Promise((resolve) => child.once('exit', resolve))
    child.on('error', onLoss)
    child.on('exit', (code, signal) => {
      if (this.isEnding && (code === 0 || signal === 'SIGKILL')) return
      onLoss(new Error(`${this.name} ended unasked (${signal ?? `exit code ${code}`}).`))
    })
    child.on('message', (message: HostMessage) => {
      if (message.type === 'progress') this.progress = message.progress
      if (message.type === 'note' && !this.isEnding) onNote(message.text, message.isDetail)
      for (const listener of this.listeners) listener(message)
    })
  }

  get pid(): number {
    return this.process.pid ?? 0
  }

  /** Sends a command. If the process has just died, the `exit` listener reports that. */
  send(command: HostCommand): void {
    if (this.process.connected) this.process.send(command, () => {})
  }

  /** Sends a command, and resolves with the next message of the given type. */
  ask<Type extends HostMessage['type']>(command: HostCommand, type: Type): Promise<MessageOf<Type>> {
    const answer = this.next(type)
    this.send(command)
    return answer
  }

  next<Type extends HostMessage['type']>(type: Type): Promise<MessageOf<Type>> {
    return new Promise((resolve) => {
      const listener = (message: HostMessage): void => {
        if (message.type !== type) return
        this.listeners.delete(listener)
        resolve(message as MessageOf<Type>)
      }
      this.listeners.add(listener)
    })
  }

  /** Resolves when the host's progress meets the condition. */
  async until(condition: (progress: Progress) => boolean): Promise<void> {
    while (!condition(this.progress)) await this.next('progress')
  }

  /** Asks the host to shut down gracefully, and waits for its exit. */
  async close(): Promise<void> {
    this.isEnding = true
    this.send({ type: 'close' })
    await this.exited
  }

  /** Kills the process, like a power failure. */
  async kill(): Promise<void> {
    this.isEnding = true
    this.process.kill('SIGKILL')
    await this.exited
  }
}
