/**
 * Lists what can happen to the hosts of a history, and how they are linked.
 */
import type { Absence, Links } from './fleet.js'

export const shapes = {
  star: { hub: [], ann: ['hub'], bob: ['hub'] },
  chain: { hub: [], ann: ['hub'], bob: ['ann'], dora: ['bob'] },
  mesh: { hub: [], ann: ['hub'], bob: ['hub', 'ann'], dora: ['hub', 'ann', 'bob'] }
} satisfies Record<string, Links>

export type Shape = keyof typeof shapes

export type Weather = {
  /** Default: all. */
  shapes?: readonly Shape[]
  /** How hosts leave the network, for up to four hours. Default: they stay. */
  absences?: readonly Absence[]
  /** The hosts that leave. Default: all but the hub. */
  leavers?: readonly string[]
  /** Whether they are back within seconds. */
  isBrief?: boolean
  /** The hosts that lose their links to the others, and keep those among each other. */
  side?: readonly string[]
  /** Whether a returning host writes before its first sync. */
  writesEarly?: boolean
  /** What hosts do while they cannot reach the hub. Default: nothing. */
  offline?: 'adds' | 'adds and removes'
  /** Whether the hosts start without `expect`. */
  expectsNobody?: boolean
  /** Whether names get their first expiry only after hours. */
  expiresLate?: boolean
  /** Whether Ann's clock is ten minutes ahead. */
  hasFastClock?: boolean
}

const absences = ['is cut off', 'stops', 'sleeps'] as const

/** In these weathers, every read must be right. */
export const soundWeathers = {
  calm: {},
  split: { shapes: ['chain', 'mesh'], side: ['hub', 'ann'], offline: 'adds and removes' },
  offline: { absences, writesEarly: true, offline: 'adds' },
  hub: { absences: ['stops'], leavers: ['hub'], writesEarly: true, offline: 'adds' },
  relay: { shapes: ['chain'], side: ['hub'], offline: 'adds' },
  deploy: { absences: ['stops'], leavers: ['hub', 'ann', 'bob', 'dora'], isBrief: true, writesEarly: true },
  resets: { absences, writesEarly: true, offline: 'adds and removes' },
  early: { absences: ['stops'], writesEarly: true },
  job: { absences: ['stops'], writesEarly: true, expectsNobody: true },
  downs: { absences }
} satisfies Record<string, Weather>

/** The guide warns of `first` and `fast`, in which some reads are wrong. They serve to compare two versions. */
export const weathers = {
  ...soundWeathers,
  first: { absences, expiresLate: true },
  fast: { shapes: ['star'], hasFastClock: true }
} satisfies Record<string, Weather>

export type WeatherName = keyof typeof weathers

/** Ten seeds in a row have each sound weather once. */
export function weatherOf(seed: number): WeatherName {
  const names = Object.keys(soundWeathers) as WeatherName[]
  return names[seed % names.length] as WeatherName
}
