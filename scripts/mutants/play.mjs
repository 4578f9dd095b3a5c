/**
 * Plays the single compiled tests that player.mjs asks for, each with or without a mutant.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const { COMPILED: compiled } = process.env
const { whole: tape, defined } = createRequire(import.meta.url)(join(compiled, 'tape/index.cjs'))
/** Instrumented code reads its switch here, and counts here what it reaches. */
const stryker = globalThis.__stryker__ = { mutantCoverage: { static: {}, perTest: {} } }
const loaded = new Map()

/** Returns the arguments of a file's quick tests. */
async function testsOf(file) {
  if (!loaded.has(file)) {
    await import(pathToFileURL(join(compiled, file.replace(/\.ts$/, '.js'))).href)
    loaded.set(file, defined.splice(0).filter((args) => !args.some((arg) => arg?.isSlow || arg?.skip)))
  }
  return loaded.get(file)
}

/** Resolves with whether a test has passed. */
function run(args) {
  const harness = tape.createHarness()
  harness.createStream().resume()
  return new Promise((resolve) => {
    process.removeAllListeners('uncaughtException').on('uncaughtException', () => resolve(false))
    harness.onFinish(() => resolve(harness._exitCode === 0))
    harness(...args)
  })
}

/** Answers with null past a file's last test. Stryker throws when a mutant runs more often than `hitLimit`, as in an endless loop. */
async function play({ file, index, mutant, hitLimit }) {
  Object.assign(stryker, { activeMutant: mutant, hitLimit, hitCount: 0, currentTestId: undefined })
  const args = (await testsOf(file))[index]
  if (args === undefined) return null
  stryker.currentTestId = 'test'
  stryker.mutantCoverage.perTest.test = {}
  const [startedAt, cpuAtStart] = [performance.now(), process.cpuUsage()]
  const isPassed = await run(args)
  const { perTest, static: atLoad } = stryker.mutantCoverage
  return {
    name: args[0],
    outcome: stryker.hitCount > hitLimit ? 'timed out' : isPassed ? 'passed' : 'killed',
    ms: performance.now() - startedAt,
    cpuMs: process.cpuUsage(cpuAtStart).user / 1_000,
    hits: { ...atLoad, ...perTest.test },
    atLoad
  }
}

// Without the channel, the process ends when a test waits for nothing.
process.on('message', async (order) => {
  process.channel.unref()
  const answer = await play(order)
  process.channel.ref()
  process.send(answer)
})
process.on('disconnect', () => process.exit())
