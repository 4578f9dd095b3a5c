/**
 * Public API of `pull-gossip/sim`: networks in one thread, with virtual time and seeded faults.
 */
export { Chance } from '../sim/chance.js'
export { checks, faultsOf } from '../sim/checks/all.js'
export type { ChecksOptions } from '../sim/checks/all.js'
export type { Check, Place, Sparing } from '../sim/checks/check.js'
export { VirtualClock } from '../sim/clock.js'
export { duplexFaults, sourceFaults, throughFaults } from '../sim/conformance/conformance.js'
export type {
  DuplexOptions,
  DuplexSubject,
  FeedOptions,
  Make,
  SourceSubject,
  ThroughSubject,
  Trying
} from '../sim/conformance/conformance.js'
export { drawing } from '../sim/spread-drawing.js'
export type { Arrival, Spread, Spreads } from '../sim/spread-drawing.js'
export { foeKinds, foes } from '../sim/adversaries/foes.js'
export type { FoeKind, Foes, FoesOptions } from '../sim/adversaries/foes.js'
export type { HostOptions, SimHost } from '../sim/host.js'
export { Shelf } from '../sim/journal.js'
export type { ShelfOptions } from '../sim/journal.js'
export type { LinkOptions, LinkWatch, Notice, SimLink } from '../sim/link.js'
export { Network } from '../sim/network.js'
export type { NetworkOptions, Watch } from '../sim/network.js'
export { text } from '../sim/report.js'
export type { Counts, Figures, Report } from '../sim/report.js'
export { Reporter } from '../sim/reporter.js'
export type { ReporterOptions } from '../sim/reporter.js'
export { simulate, Simulation } from '../sim/simulation.js'
export type { Faults, SimulationOptions } from '../sim/simulation.js'
export { story } from '../sim/story.js'
export type { Story } from '../sim/story.js'
export { pairsOf, topologyOf } from '../sim/topology.js'
export type { Pair, Topology } from '../sim/topology.js'
export { Work } from '../sim/workload.js'
export type { Weights, WorkOptions } from '../sim/workload.js'
export type { AdversaryLink } from '../sim/adversaries/adversary-link.js'
