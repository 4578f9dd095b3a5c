/**
 * Plays a history of `ready`, `settled` and `close`, and checks each call against a model.
 *
 * The calls come at random moments, while lines break or die unnoticed, reconnects overlap, servers
 * return under other names, visitors knock, and clocks are wrong. The model knows only
 * the program's calls and the frames.
 */
import { DiallingPlayer } from './dialling-player.js'
import { PipingPlayer } from './piping-player.js'
import { RoomsPlayer } from './rooms-player.js'
import type { Script } from './script.js'

const players = {
  stores: PipingPlayer,
  floods: PipingPlayer,
  signed: PipingPlayer,
  graphs: PipingPlayer,
  groups: PipingPlayer,
  'one-way': PipingPlayer,
  nodes: DiallingPlayer,
  rooms: DiallingPlayer,
  'piped-rooms': RoomsPlayer
}

/** Returns the promises that a history breaks. `trace` gets a line for each step and each result. */
export async function play(script: Script, trace: (line: string) => void = () => {}): Promise<string[]> {
  const player = new players[script.sort](script, trace)
  const { emitWarning } = process as { emitWarning: unknown }
  Object.assign(process, { emitWarning: (text: string) => player.warn(text) })
  try {
    // `World` waits for promises only if it is called from one.
    await Promise.resolve()
    await player.play()
  } finally {
    Object.assign(process, { emitWarning })
  }
  return player.faults
}
