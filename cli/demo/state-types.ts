/**
 * Defines the state of all hosts that the demo sends to its page.
 */
import type { PeerView } from '../../lib/host/core/peer-view.js'

/** One host's view of its link to a peer. */
export type DemoPeer = Pick<
  PeerView,
  'host' | 'connected' | 'silent' | 'synced' | 'lag' | 'rttMs' | 'changesIn' | 'changesOut' | 'bytesIn' | 'bytesOut'
>

export type DemoHost = {
  name: string
  /** Null while the host is down. */
  pid: number | null
  coherent: boolean
  lag: number
  /** The number of words that this process counted. */
  words: number
  /** The number of words counted by all hosts, as this host knows it. */
  total: number
  peers: DemoPeer[]
}

export type DemoView = {
  hosts: DemoHost[]
  /** The links between the hosts, and whether each is cut. */
  cables: { a: string; b: string; cut: boolean }[]
  /** Whether the hosts are counting. */
  working: boolean
  /** What they count: the last part of the folder's path, and the number of files. */
  corpus: { folder: string; files: number }
}
