/**
 * Implements kinds whose bodies are arbitrary JSON: events, and kinds that this host does not know.
 * Their changes are stored and forwarded unchanged, so that newer hosts can still sync through an
 * older one.
 *
 * The JSON is limited in bytes and in depth, because serializing it again is recursive. It is
 * stored as text, so the byte limit also limits memory, and callers cannot modify it.
 */
import { textOf } from '../../base/json.js'
import type { Json } from '../../base/json.js'
import { bytesOf } from '../../base/utf8.js'
import type { Kind } from './kind.js'

export class TextKind implements Kind {
  /** `Kind` requires this, but it is never written: these kinds have no handle with `extend`. */
  readonly empty = 'null'

  constructor(
    readonly kind: string,
    private readonly limits: { bodyBytesMax: number; depthMax: number }
  ) {}

  decode(body: unknown, _part?: string): unknown {
    return textOf(body, this.limits.bodyBytesMax, this.limits.depthMax)
  }

  encode(kept: unknown): Json {
    return JSON.parse(kept as string) as Json
  }

  bytes(kept: unknown): number {
    return bytesOf(kept as string)
  }

  weight(kept: unknown): number {
    return 2 * (kept as string).length
  }
}

/** A kind that this host does not know. */
export class UnknownKind extends TextKind {}
