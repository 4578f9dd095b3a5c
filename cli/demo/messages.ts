/**
 * Defines the messages between the demo and its host processes.
 */
import type { DemoPeer } from './state-types.js'
import type { FoundWord } from './words.js'

/** A message from the demo to a host. */
export type HostCommand =
  /** Join the mesh through the host at this port. */
  | { type: 'dial'; port: number }
  /** Count the words of these files: once, or in an endless loop. */
  | { type: 'count'; folder: string; files: string[]; forever: boolean }
  /** Suspend or resume counting. */
  | { type: 'hold'; on: boolean }
  /** Stop after the current file, and answer when a peer has acknowledged all counts. */
  | { type: 'pause' }
  /** Break the link to a neighbour, and block new connections to it. */
  | { type: 'cut'; port: number }
  /** Allow connections again. The node must reconnect by itself. */
  | { type: 'heal'; port: number }
  /** Answer when every peer has acknowledged all changes. */
  | { type: 'settle' }
  | { type: 'report' }
  | { type: 'close' }

/** A message from a host to the demo. */
export type HostMessage =
  | { type: 'listening'; port: number }
  | { type: 'progress'; progress: Progress }
  | { type: 'paused'; counted: number; claimedBy: string[] }
  | { type: 'settled' }
  | { type: 'report'; report: Report }
  | { type: 'note'; text: string; isDetail?: boolean }

export type Progress = {
  /** The number of files that this process counted, and of their words. */
  files: number
  words: number
  /** Whether all assigned files are counted. */
  done: boolean
  /** The number of changes that the slowest peer has not acknowledged. */
  lag: number
  coherent: boolean
  /** The number of words counted by all hosts, as this host knows it. */
  total: number
  peers: DemoPeer[]
}

/** The final state of a host. */
export type Report = {
  host: string
  coherent: boolean
  counts: [word: string, count: number][]
  /** The value of the counter of all words. */
  total: number
  /** `files` had words and are counted. `todo` are not counted yet. */
  files: string[]
  todo: string[]
  /** The longest word that each host found. */
  longest: [host: string, found: FoundWord][]
  /** The file that any host counted last. */
  last: string | undefined
  links: Traffic[]
}

/** The traffic with one peer, summed over all connections. */
export type Traffic = {
  peer: string
  connections: number
  bytesIn: number
  bytesOut: number
  changesIn: number
  changesOut: number
  duplicates: number
}
