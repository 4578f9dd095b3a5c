/**
 * Plants bugs that show only on slow lines. lines/situations.ts finds each.
 */
import { client, foreign, node, page, piped, rooms, type Setup } from '../lines/setups.js'
import { situations, type Situation } from '../lines/situations.js'
import { replace, type Patch } from '../plant.js'

type LineMutation = { name: string; patches: readonly Patch[]; foundBy: readonly [Situation, Setup][] }

const fullFrames = replace('whether a frame is full', () =>
  function() {
    return this.bytes >= this['host'].limits.batchBytes
  })

const onlyFramesAreLife = [
  replace('how a session hears a part of a frame', () => () => {}),
  replace('how rooms hear a part of a frame', () => () => {})
]

export const lineMutations: readonly LineMutation[] = [
  {
    name: 'a catch-up begins with full frames',
    patches: [fullFrames],
    foundBy: [[situations.slowest, piped], [situations.cuts, foreign], [situations.cutUpload, rooms]]
  },
  {
    name: 'only a whole frame is a sign of life',
    patches: onlyFramesAreLife,
    foundBy: [[situations.hugeValue, node], [situations.hugeValue, page], [situations.hugeValue, rooms]]
  },
  {
    name: 'frames are full, and only a whole one is a sign of life',
    patches: [fullFrames, ...onlyFramesAreLife],
    foundBy: [[situations.slow, node], [situations.slow, page], [situations.slow, rooms], [situations.largeCrowd, node]]
  },
  {
    name: 'a client sends no sign of life during a long answer',
    patches: [replace('how a client sends requests', (real) =>
      function(requests) {
        // A request for the time is a sign of life too.
        const isSignOfLife = JSON.stringify(requests) === '[{}]' || requests[0]?.time !== undefined
        if (this.hello === null || !isSignOfLife) real.call(this, requests)
      })],
    foundBy: [[situations.longList, client]]
  }
]
