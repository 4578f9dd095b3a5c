/**
 * Lets a child process do what the bench asks for over IPC. `Host` in host.ts is the other end.
 */

/** The functions that a process offers, by name. Arguments and results travel as JSON. */
export type AnyDeeds = Record<string, (...args: never[]) => unknown>

/** Answers requests until the parent is gone. */
export function serve(deeds: AnyDeeds): void {
  process.on('message', ({ id, deed, args }: { id: number; deed: string; args: never[] }) => {
    const answer = (more: object): void => {
      process.send?.({ id, ...more })
    }
    Promise.resolve()
      .then(() => deeds[deed]?.(...args))
      .then(
        (value) => answer({ value }),
        (error: unknown) => answer({ error: error instanceof Error ? error.stack : String(error) })
      )
  })
  process.on('disconnect', () => process.exit())
  process.send?.({ ready: true })
}

/** CPU of this process since it began: all threads, user and system. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}
