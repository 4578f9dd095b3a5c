/**
 * Defines the types of pull-streams.
 *
 * They are assignable to and from those of @types/pull-stream, so users do not need that package.
 * The rules are in pull-stream's `docs/spec.md`: read only after the previous read was answered,
 * abort at any time, and send nothing after the end.
 */

/**
 * Whether a pull-stream ends: `null` to continue, `true` to end normally, or the error with which
 * it fails.
 */
export type Abort = Error | boolean | null

/**
 * The callback of one read of a pull-stream. It gets either a truthy `end`, or the next item as
 * `data`.
 */
export type SourceCallback<T> = (end: Abort, data?: T) => void

/** A pull-stream source: a function that gives one item for each call, until the stream ends. */
export type Source<T> = (abort: Abort, cb: SourceCallback<T>) => void

/** A pull-stream sink: a function that takes a source, and reads its items. */
export type Sink<T> = (read: Source<T>) => void

/**
 * A stage in the middle of a pull-stream, such as a codec: it reads one source, and returns
 * another.
 */
export type Through<In, Out> = (read: Source<In>) => Source<Out>

/**
 * A two-way pull-stream, with an output (`source`) and an input (`sink`). Connect both directions,
 * as in `pull(a, b, a)`.
 */
export type Duplex<Out, In> = { source: Source<Out>; sink: Sink<In> }

/**
 * The callback of an abort whose answer does not matter, or that a module makes without one. It
 * must not be a source's default parameter: `pull` takes a function of `length` 1 for a through.
 */
export const ignore = (): void => {}
