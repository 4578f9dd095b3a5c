/**
 * Chooses the seed of a test's random inputs. A failing test prints it, and `SEED` plays it again.
 *
 * test/run.mjs sets `RUNNER_SEED`, so that two runs of one commit have the same inputs. A file that
 * is run alone gets new inputs each time.
 */
const { SEED, RUNNER_SEED } = process.env

export const seed = Number(SEED ?? RUNNER_SEED ?? Math.floor(Math.random() * 1e9))
