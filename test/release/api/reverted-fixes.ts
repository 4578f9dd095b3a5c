/**
 * Plants bugs of earlier releases in today's code. The random histories must find each.
 */
import { areEnough } from '../../../lib/host/core/coherence.js'
import { plant, replace, type Patch } from '../../sim/plant.js'
import { type Api } from './host.js'
import type { History } from './history.js'
import { explore, play, type Found } from './play.js'
import { stories } from './stories.js'

/** `seed` is that of a history that finds the bug. A `story` finds one that few histories do. */
export type RevertedFix = { name: string; seed?: number; story?: History | undefined; patches: readonly Patch[] }

export const revertedFixes: readonly RevertedFix[] = [
  {
    name: 'a write just before close() is lost',
    seed: 55,
    patches: [replace('whether a session may close', () => () => true)]
  },
  {
    name: 'an own change that comes back through an import is mistaken for a sign of an old journal',
    seed: 67,
    patches: [
      replace('how an export is recorded', () => () => Promise.resolve()),
      // The timeline of such a change also shows that it is an echo.
      replace('whether a change is a returned write', (real) =>
        function(change) {
          return real.call(this, { ...change, timeline: null })
        })
    ]
  },
  {
    name: 'a host claims to hold a batch that was cut off its journal',
    seed: 551,
    patches: [replace('which entries a journal batch has', (real) =>
      function(...args) {
        this['completeTo'] = this['replica'].own.held.have
        return real.apply(this, args)
      })]
  },
  {
    name: 'changes that a journal lost are refused if the host first meets a peer without them',
    seed: 8,
    patches: [replace('how a forged own change is answered', () => () => false)]
  },
  {
    name: 'names are dropped by the clock at once, and a clock that goes back is not noticed',
    seed: 67,
    patches: [
      replace('whether names were dropped too early', () => () => false),
      replace('how the clock is distrusted', () => () => {})
    ]
  },
  {
    name: 'a journal that cannot be closed causes an uncaught exception',
    seed: 176,
    patches: [replace('how a journal is closed', () => (writer) => new Promise<void>((resolve) => writer.close((error) => {
      if (error !== null) throw error
      resolve()
    })))]
  },
  {
    name: 'missed events before the first received event of a host are not reported',
    seed: 203,
    patches: [replace('how many events came before the first reader', () => (_, next) => Number(next.part) - 1)]
  },
  {
    name: 'events are dropped before they are delivered',
    story: stories['events that wait for what lies before them are kept until they are told'],
    patches: [replace('whether an event is still to be delivered', () => () => false)]
  },
  {
    name: 'hosts keep different values of one change',
    seed: 2,
    patches: [replace('which of two bodies under one seq wins', () => () => false)]
  },
  {
    name: 'a read that needs one peer waits for all peers',
    seed: 1243,
    patches: [replace('when peers have confirmed a name', () =>
      async function(text, kind, { peers }) {
        for (;;) {
          const hosts = (await this.prove(text, [kind], 5_000)).filter(({ equal }) => equal).map(({ host }) => host)
          if (areEnough(new Set(hosts), peers, this['home'].everyone())) return hosts
          await new Promise<void>((resolve) => void this['home'].time.after(50, resolve))
        }
      })]
  },
  {
    name: 'a stream stays open when a listener closes the host during its creation',
    seed: 443,
    patches: [replace('how a stream is created', (real) =>
      function(...args) {
        const [{ expected, host }] = args
        this.checkOpen('no stream was made')
        if (expected && host !== null) this.expectPeer(host)
        const closing = this['closing']
        this['closing'] = null
        try {
          return real.apply(this, args)
        } finally {
          this['closing'] = closing
        }
      })]
  },
  {
    name: 'the kinds of one name are listed in order of arrival',
    seed: 16,
    patches: [replace('how names are listed', (real) =>
      function(...args) {
        const kinds = [...this.replica.log.names.groups.keys()]
        const names = real.apply(this, args)
        return names.sort((
          a,
          b
        ) => (a.name === b.name ? kinds.indexOf(a.kind) - kinds.indexOf(b.kind) : a.name < b.name ? -1 : 1))
      })]
  }
]

/** Reverts a fix, and returns the first history that fails. Tries `story` or `seed` first, then all seeds from 1. */
export async function findWithout({ seed = 1, story, patches }: RevertedFix, api: Api, seedMax: number): Promise<Found | null> {
  const undo = plant(patches)
  try {
    const faults = story === undefined ? [] : await play(api, story)
    if (story !== undefined && faults.length > 0) return { seed: 0, history: story, faults }
    let found = await explore(api, seed, false)
    for (let next = 1; found === null && next <= seedMax; next += 1) found = await explore(api, next, false)
    return found
  } finally {
    undo()
  }
}
