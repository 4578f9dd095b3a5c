/**
 * Names the method that `await using` calls.
 *
 * The reference gives users the types of `await using`, whatever `lib` their compiler has.
 */
/// <reference lib="esnext.disposable" preserve="true" />

/** Where the engine lacks the symbol, this is the one that code from esbuild, SWC and Babel looks for. */
export const asyncDispose: typeof Symbol.asyncDispose =
  /* @__PURE__ */ (() => Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose'))() as typeof Symbol.asyncDispose
