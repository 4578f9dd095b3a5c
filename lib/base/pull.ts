/**
 * Defines the types of pull-streams.
 *
 * They are assignable to and from those of @types/pull-stream, so users do not need that package.
 * The rules are in pull-stream's `docs/spec.md`: read only after the previous read was answered,
 * abort at any time, and send nothing after the end.
 */

/**
 * `null` continues the stream. `true` ends or aborts it normally. An error ends or aborts it with
 * that error.
 */
export type Abort = Error | boolean | null

/** Answers one read. It has `data` only if `end` is falsy. */
export type SourceCallback<T> = (end: Abort, data?: T) => void

/** Yields one item for each read, until it ends or is aborted. */
export type Source<T> = (abort: Abort, cb: SourceCallback<T>) => void

/** Reads a source. */
export type Sink<T> = (read: Source<T>) => void

/** Transforms a source into another source. */
export type Through<In, Out> = (read: Source<In>) => Source<Out>

/** Both directions of a stream: its output (`source`) and its input (`sink`). */
export type Duplex<Out, In> = { source: Source<Out>; sink: Sink<In> }

/**
 * The callback of an abort whose answer does not matter, or that a module makes without one. It
 * must not be a source's default parameter: `pull` takes a function of `length` 1 for a through.
 */
export const ignore = (): void => {}
