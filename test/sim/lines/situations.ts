/**
 * Lists the slow, crowded and interrupted lines on which a first sync must finish, and their bounds.
 */
import { second } from '../../promises/world/time.js'
import { play, type Play, type Scene } from './scene.js'
import * as setups from './setups.js'
import type { Setup } from './setups.js'

export type Situation = {
  name: string
  scene: Scene
  setups: readonly Setup[]
  /** How many times the line's own time and bytes the sync may take. Default: 1.2. */
  factorMax?: number
  /** The rate to which the line falls once so many notes have arrived. */
  fall?: { notes: number; kbit: number }
}

const { client, foreign, group, node, page, piped, rooms, secretStack, signed, webSocketNode } = setups
export const all: readonly Setup[] = Object.values(setups)

/** 110 kB in fewer values, which saves a crowd's CPU. */
const fewNotes = { notes: 100, size: 1_070 }

/** Each cut loses the frame in transit, the next dial and its greeting. */
const cut = { kbit: 24, cutMs: 20 * second }

export const situations = {
  slow: { name: 'downloads at 32 kbit/s', scene: { kbit: 32 }, setups: all },
  slowUpload: { name: 'uploads at 32 kbit/s', scene: { kbit: 32, isUpload: true }, setups: all },
  slowest: {
    name: 'downloads at 7.2 kbit/s',
    scene: { kbit: 7.2, notes: 300 },
    setups: [piped, foreign, signed, secretStack, node, page, rooms]
  },
  crowd: {
    name: 'downloads to 40 devices that share 1 Mbit/s',
    scene: { kbit: 1_000, devices: 40, ...fewNotes },
    setups: [webSocketNode, signed, group]
  },
  largeCrowd: {
    name: 'downloads to 80 devices that share 1 Mbit/s',
    scene: { kbit: 1_000, devices: 80, ...fewNotes },
    setups: [piped, node, page, client, rooms]
  },
  longList: { name: 'downloads 2.7 MB at 256 kbit/s', scene: { kbit: 256, notes: 1_000, size: 2_700 }, setups: [client, page] },
  largeValues: {
    name: 'downloads values of 16 kB at 32 kbit/s',
    scene: { kbit: 32, notes: 7, size: 16_000 },
    setups: [group, rooms, page, client]
  },
  hugeValue: {
    name: 'downloads one value of 600 kB at 64 kbit/s',
    scene: { kbit: 64, notes: 1, size: 600_000 },
    setups: [node, webSocketNode, page, rooms]
  },
  fall: {
    name: 'goes on when the line falls to 40 kbit/s after 2 MB',
    scene: { kbit: 10_000, notes: 1_000, size: 3_000 },
    fall: { notes: 700, kbit: 40 },
    setups: [piped, node, webSocketNode, page, rooms]
  },
  // A client's list cannot resume.
  cuts: { name: 'downloads with a cut every 20 s', scene: cut, factorMax: 1.5, setups: all.filter((one) => one !== client) },
  cutUpload: { name: 'uploads with a cut every 20 s', scene: { ...cut, isUpload: true }, factorMax: 1.5, setups: all }
} satisfies Record<string, Situation>

/** Lets the line fall. Returns how much longer it then needs. */
async function slowDown(played: Play, { scene, fall }: Situation): Promise<number> {
  if (fall === undefined) return 0
  await played.time.until(() => played.arrived >= fall.notes, played.neededMs)
  played.line.kbit = fall.kbit
  return 8 * (played.neededBytes - played.bytes) * (1 / fall.kbit - 1 / scene.kbit)
}

/** Plays a situation, and returns the bounds that it misses. */
export function missesOf(situation: Situation, setup: Setup): Promise<string[]> {
  const { scene, factorMax = 1.2 } = situation
  return play(setup, scene, async (played) => {
    const neededMs = played.neededMs + await slowDown(played, situation)
    const isDone = await played.until(() => played.isDone, factorMax * neededMs - played.elapsedMs)
    const bytes = played.bytes / played.neededBytes
    return [
      ...isDone ? [] : [`only ${played.arrived} notes have arrived after ${Math.round(played.elapsedMs)} ms`],
      ...bytes <= factorMax ? [] : [`it takes ${bytes.toFixed(2)} times the bytes`]
    ]
  })
}
