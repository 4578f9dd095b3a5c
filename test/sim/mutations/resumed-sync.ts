/**
 * Plants bugs in the version vector of a resumed sync. resumed-sync.test.ts plays their stories.
 */
import { replace as replaceInGroups } from '../../addons/private/mistakes/spots.js'
import { group, node } from '../lines/setups.js'
import { replace, type Patch } from '../plant.js'
import { resumesOften, resumeStories } from '../resume-stories.js'

type ResumeMutation = { name: string; story: () => void | Promise<void>; patches: readonly Patch[] }

export const packingEverywhere = replace('whether ranges are packed', () => () => true)

export const resumeMutations: readonly ResumeMutation[] = [
  {
    name: 'ranges are never packed',
    story: () => resumesOften(node),
    patches: [replace('whether ranges are packed', () => () => false)]
  },
  {
    name: 'ranges are packed for every peer',
    story: resumeStories['sends only the rest when the peer reads no packed ranges'],
    patches: [packingEverywhere]
  },
  {
    name: 'a member of a group drops its packed ranges',
    story: () => resumesOften(group),
    patches: [replaceInGroups('the fields that are sent', (real) =>
      function(message) {
        return real.call(this, message)?.filter((field) => field !== 'ranges')
      })]
  },
  {
    name: 'the catch-up begins after the first frame of a vector',
    story: resumeStories["keeps a vector's frames within batchBytes when they are indented lists"],
    patches: [replace('how a have message is handled', (real) =>
      function(message, peer) {
        real.call(this, { ...message, more: false }, peer)
      })]
  },
  {
    name: 'gaps are closed a few at a time, and the remaining ranges are copied each time',
    story: resumeStories['spends less on claims, and on closing the gaps, than on the writes when a peer has 100,000 ranges'],
    patches: [replace('how a prefix of seqs is raised', (real) =>
      function(have) {
        const before = this.have
        const steps = have > before ? this.ranges(have).filter((_, i) => i % 8 === 0) : []
        for (const [from] of steps) {
          real.call(this, from)
          this.copy()
        }
        return real.call(this, have) || this.have > before
      })]
  }
]
