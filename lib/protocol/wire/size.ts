/**
 * Stores a frame's encoded bytes, or their count, on the frame itself.
 *
 * A subclass adds its private fields to whichever object the base constructor returns. Such a field
 * is invisible, is not copied, and costs the garbage collector nothing. With a WeakMap, every
 * collection would visit an entry for each frame.
 */
import { isObject } from '../../base/json.js'

class Identity {
  constructor(frame: object) {
    return frame
  }
}

export class FrameSize extends Identity {
  /** The bytes of a frame that was encoded here, or the byte count of a decoded frame. */
  #bytes: Uint8Array | number

  private constructor(frame: object, bytes: Uint8Array | number) {
    super(frame)
    this.#bytes = bytes
  }

  /** Returns the stored value, or undefined. */
  static of(frame: unknown): Uint8Array | number | undefined {
    return isObject(frame) && #bytes in frame ? frame.#bytes : undefined
  }

  /** Stores the value. Does nothing unless the frame is an object. */
  static note(frame: unknown, bytes: Uint8Array | number): void {
    if (!isObject(frame)) return
    if (#bytes in frame) frame.#bytes = bytes
    // An engine may refuse to add a private field to a frozen object.
    else if (Object.isExtensible(frame)) new FrameSize(frame, bytes)
  }
}

/** Returns the size in bytes of a frame that this codec processed, without its two newlines. */
export function sizeOf(frame: object): number | undefined {
  const bytes = FrameSize.of(frame)
  // `instanceof` fails under Jest with jsdom, where Node's TextEncoder is of another realm.
  return isObject(bytes) ? (bytes as Uint8Array).length - 2 : bytes as number | undefined
}
