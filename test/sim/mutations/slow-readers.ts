/**
 * Defines planted bugs of the rules that pace a session with a slow reader.
 */
import type { Mutation } from '../mutations.js'
import { replace } from '../plant.js'
import {
  ackMsInPauses,
  auditsUnderLoad,
  behindMs,
  closedInPause,
  hearsShortEvent,
  isRepaired,
  missedInSilence,
  onWideLine,
  pingsBesideNewRows,
  relayedPastFullBuffer,
  rowAgeMsOnLongerRoute,
  skippedOnDistantLine,
  skippedOnLongerRoute,
  troubles,
  vectorsPerFrame
} from '../slow-reader-stories.js'

const nothing = () => (): void => {}

export const slowReaderMutations: readonly Mutation[] = [
  {
    name: 'outdated values queue up behind a proxy',
    story: () => behindMs().steady > 1_000,
    patches: [replace('whether a line is probed for a queue', () => () => false)]
  },
  {
    name: 'new rows lengthen a pause, although it cannot spare them',
    story: () => rowAgeMsOnLongerRoute() >= 1_300,
    patches: [replace('which changes a pause could not spare', nothing)]
  },
  {
    name: 'a long round trip counts as a queue permanently',
    story: () => skippedOnDistantLine() >= 5,
    patches: [replace('which round trip pauses believe', (real) =>
      function() {
        return Math.min(real.call(this), 1_000)
      })]
  },
  {
    name: 'a healthy line is probed',
    story: () => onWideLine().pings > 7,
    patches: [replace('whether a line is probed for a queue', () => () => true)]
  },
  {
    name: 'a line is paced although nothing is overwritten',
    story: () => pingsBesideNewRows() > 4,
    patches: [replace('whether a line is probed for a queue', (real) =>
      function(sample) {
        return real.call(this, sample, Infinity)
      })]
  },
  {
    name: 'a suspended reader is taken for a slow one when it wakes',
    story: () => onWideLine(troubles.suspendedReader).skipped > 0,
    patches: [replace('what an acknowledgement says about a late probe', (real) =>
      function() {
        real.call(this, 0)
      })]
  },
  {
    name: 'a download is taken for a queue of own changes',
    story: () => onWideLine(troubles.download).skipped > 0,
    patches: [replace("what the peer's changes say about a late probe", nothing)]
  },
  {
    name: 'a longer route is paced without end',
    story: () => skippedOnLongerRoute() > 0,
    patches: [replace('how pauses fade', nothing)]
  },
  {
    name: 'a paused sender keeps stating the changes that wait',
    story: () => vectorsPerFrame() > 1.1,
    patches: [replace('how long a have waits for a pause', () => (dueAt) => dueAt)]
  },
  {
    name: 'acknowledgements wait for a pause',
    story: () => ackMsInPauses() > 50,
    patches: [replace('how long a have waits for a pause', () =>
      function(dueAt) {
        return Math.max(dueAt, this.pause?.until ?? -Infinity)
      })]
  },
  {
    name: 'acknowledgements of what came by another route wait for a pause',
    story: () => ackMsInPauses('third') > 225,
    patches: [replace('how long a have waits for a pause', () =>
      function(dueAt) {
        return this['session'].sender.ackSender.hasUnreported ? dueAt : Math.max(dueAt, this.pause?.until ?? -Infinity)
      })]
  },
  {
    name: 'pauses stop audits',
    story: () => !isRepaired({}, (line) => line.overwrite(line.reader, line.writer)),
    patches: [replace('which probes carry a checksum', nothing)]
  },
  {
    name: 'each probe starts an audit',
    story: () => auditsUnderLoad() > 6,
    patches: [replace('how the echo of a probe is handled', (real) =>
      function(now) {
        real.call(this, now)
        return false
      })]
  },
  {
    name: 'an event expires in a pause',
    story: () => !hearsShortEvent(),
    patches: [replace('how long a change may wait for a pause', () => () => Infinity)]
  },
  {
    name: 'events wait in a pause until the peer counts as silent',
    story: () => missedInSilence() > 0,
    patches: [replace('how long an event may wait for a quiet peer', () => () => Infinity)]
  },
  {
    name: 'the event buffer overflows in a pause',
    story: () => relayedPastFullBuffer() < 50,
    patches: [replace('whether the event buffer allows no pause', () => () => false)]
  },
  {
    name: 'a pause goes on while its host closes',
    story: () => !closedInPause().hasArrived,
    patches: [replace('what a sender does when its host closes', (real) =>
      function() {
        const { pacer } = this
        real.call(this)
        this.pacer = pacer
      })]
  }
]
