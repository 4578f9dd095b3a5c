/**
 * What the page of test/system/page/browser.test.ts runs: a node that dials an address, and why that fails.
 */
import { bounds, createNode } from '../../../addons/entries/browser.js'

/** Why the first dial of an address failed. */
function failure(address: string, dialMs = 10_000): Promise<string> {
  return new Promise((resolve) => {
    const node = createNode({ connect: address, parts: { bounds }, limits: { dialMs } })
    node.once('backoff', (_, { error }) => {
      resolve(String(error?.message))
      void node.close()
    })
  })
}

Object.assign(globalThis, { failure })
