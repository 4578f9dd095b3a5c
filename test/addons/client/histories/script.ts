/**
 * Makes the script of a random history from its seed: the hubs and pages, and what happens to them.
 */
import { Chance } from '../../../../addons/sim/chance.js'
import type { Action } from './actions.js'
import { Author, writeActions } from './scenes.js'

export type Setting = {
  /** How many hubs run, apart from a deploy. */
  hubs: number
  /** Whether the hub serves a room, and is no node. There is only one hub then. */
  isRoom: boolean
  /** Whether the last hub has no journal. */
  lacksJournal: boolean
  /** Whether a hub remembers only one visit that has ended. */
  hasSmallTable: boolean
  /** Whether pages write only one name of each kind, so that more of their writes meet. */
  hasFewNames: boolean
  tabs: number
  hasKeep: boolean
  isChromium: boolean
  /** How far the clock of the first device is ahead. */
  skewMs: number
  /** The delays of a page's line, a line between hubs, a journal and IndexedDB. */
  lineMs: number
  peerMs: number
  diskMs: number
  storageMs: number
}

export type Step = {
  action: Action
  afterMs: number
  /** What the step then waits for, for a while: that the page sends a write, sends one on a new connection, or is sent an answer. */
  waitsFor?: 'write' | 'resend' | 'answer'
  tab: number
  /** How long the step's trouble lasts. */
  spanMs: number
  /** A step draws its details, such as a name, from its own seed. So it stays the same when others are removed. */
  seed: number
}

export type Script = Setting & { seed: number; steps: Step[] }

export const hourMs = 3_600_000

const calls: Action[] = [...writeActions, 'increment', 'write', 'clear', 'writeTemporary', 'here', 'watch', 'ready', 'writeAtHub']

const commonFaults: Action[] = [
  ...['cut', 'loseAnswers', 'loseAnswers', 'loseAll', 'delay', 'congest', 'goOffline', 'reconnect'] as const,
  ...['reload', 'closeTab', 'crashTab', 'cache', 'sleep', 'restartHub', 'crashHub'] as const
]
const rareFaults: Action[] = [
  ...['restoreHub', 'addHub', 'retireHub', 'partition', 'fillDisk', 'fillStorage'] as const,
  ...['setPageClock', 'setHubClock', 'skipDay', 'changeRole', 'logIn', 'logIn', 'closeClient', 'reauthorize'] as const
]

/** Of four histories, one has only clean deploys, one mixes all faults at random, and two consist mostly of scenes. */
export function scriptOf(seed: number): Script {
  const chance = new Chance(seed)
  const isCalm = seed % 4 === 0
  const setting = { ...settingOf(chance), ...isCalm && { isRoom: false, lacksJournal: false, hasSmallTable: false } }
  const author = new Author(chance, setting)
  const some = (actions: Action[], odds: number): Action[] => actions.filter(() => chance.odds(odds))
  const faults: Action[] = isCalm ? calls : ['cut', ...some(commonFaults, 0.4), ...some(rareFaults, 0.17)]
  const used: Action[] = ['increment', ...some(calls, 0.65)]
  if (seed % 4 === 1) return { ...setting, seed, steps: author.randomSteps(chance.whole(30, 120), used, faults) }
  const scenes = Array.from({ length: isCalm ? 3 : 6 }, () => [
    ...author.randomSteps(chance.whole(0, 8), used, faults),
    ...isCalm ? author.deploy() : author.anyScene()
  ])
  return { ...setting, seed, steps: scenes.flat() }
}

function settingOf(chance: Chance): Setting {
  const hubs = chance.pick([1, 1, 2, 3])
  const isRoom = hubs === 1 && chance.odds(0.4)
  return {
    hubs,
    isRoom,
    lacksJournal: !isRoom && chance.odds(0.15),
    hasSmallTable: chance.odds(0.15),
    hasFewNames: chance.odds(0.5),
    tabs: chance.whole(1, 4),
    hasKeep: chance.odds(0.7),
    isChromium: chance.odds(0.7),
    skewMs: chance.pick([0, 0, 7_000, -hourMs, hourMs]),
    lineMs: chance.pick([1, 20, 150]),
    peerMs: chance.pick([1, 40, 150]),
    diskMs: chance.pick([1, 8, 60]),
    storageMs: chance.pick([2, 30, 300])
  }
}
