/**
 * Reads a path of the host again and again, for data whose changes no event announces.
 */
import { useEffect, useState } from 'preact/hooks'
import { get } from './api.js'

/** The pause between two requests. */
const pauseMsMin = 1_000
const pauseMsMax = 5_000

/** The last answer, or null before the first. `fault` says why the last request failed. */
export type Polled<T> = { answer: T | null; fault: string }

/** Polls while the page is visible. A change of `version` asks again at once. */
export function usePolled<T>(path: string, version: unknown = null): Polled<T> {
  const [polled, setPolled] = useState<Polled<T>>({ answer: null, fault: '' })
  useEffect(() => {
    const abort = new AbortController()
    let timer: ReturnType<typeof setTimeout> | undefined
    const load = async (): Promise<void> => {
      const startedAt = performance.now()
      const next = document.hidden ? {} : await get<T>(path, abort.signal).then(
        (answer) => ({ answer, fault: '' }),
        (error: Error) => ({ fault: error.message })
      )
      if (abort.signal.aborted) return
      setPolled((last) => ({ ...last, ...next }))
      // A large set or folder is costly to read. So a slow answer makes the pause longer.
      timer = setTimeout(() => void load(), Math.min(pauseMsMax, pauseMsMin + 4 * (performance.now() - startedAt)))
    }
    void load()
    return () => {
      abort.abort()
      clearTimeout(timer)
    }
  }, [path, version])
  return polled
}
