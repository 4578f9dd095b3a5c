/**
 * Lists each transport with a listen address and a factory, for tests that run on all of them.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tape'
import { tcp, tls, unix, ws, type Transport } from '../../lib/node/index.js'
import { Authority, skip } from './certificates.js'

export const authority = new Authority()

/** Creates a folder for sockets, and removes it when the test ends. */
export function folderOf(t: Test): string {
  const folder = mkdtempSync(join(tmpdir(), 'pull-gossip-unix-'))
  t.teardown(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

export type Carrier = { listen: (t: Test) => string; of: (host: string) => Transport; skip?: string | false }

export const carriers: Record<string, Carrier> = {
  tcp: { listen: () => 'tcp://127.0.0.1:0', of: () => tcp() },
  unix: { listen: (t) => `unix://${folderOf(t)}/a.sock`, of: () => unix() },
  ws: { listen: () => 'ws://127.0.0.1:0', of: () => ws() },
  wss: {
    skip,
    listen: () => 'wss://127.0.0.1:0/gossip',
    // As for a web site, the certificate names the address.
    of: () => {
      const { cert, key, ca } = authority.of('127.0.0.1', { address: '127.0.0.1' })
      return ws({ cert, key, ca })
    }
  },
  tls: { skip, listen: () => 'tls://127.0.0.1:0', of: (host) => tls(authority.of(host)) }
}
