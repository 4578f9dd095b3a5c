/**
 * Plays each story of rooms in PostgreSQL. Then plants each bug, and checks that its story finds it.
 * `CASE` chooses tests by a part of their names.
 */
import test, { type TestCase } from 'tape'
import { plant } from '../../sim/plant.js'
import { skip } from './cluster.js'
import { Fleet } from './fleet.js'
import { mutations } from './mutations.js'
import { stories } from './stories/all.js'

function define(name: string, run: TestCase): void {
  if (new RegExp(process.env['CASE'] ?? '').test(name)) test(name, { skip }, run)
}

for (const [name, story] of Object.entries(stories)) {
  define(name, async (t) => t.error(await Fleet.play(story).catch((error: unknown) => error), name))
}

for (const [name, [patch, foundBy]] of Object.entries(mutations)) {
  define(`finds the planted bug: ${name}`, async (t) => {
    t.teardown(plant([patch]))
    const failure = await Fleet.play(stories[foundBy]).catch((error: Error & { code?: string }) => error.code ?? error.message)
    t.equal(failure, 'ERR_ASSERTION', foundBy)
  })
}
