/**
 * Tests `count` with random histories of a log: full and partial writes, every kind of rotation,
 * single runs, `--follow`, and crashes. Each line must count once, or its loss must be reported.
 */
import test from 'tape'
import { seedsOf, toldOf } from '../sim/seeds.js'
import { History } from './rotating-log.js'

test('counts each line once, or reports its loss, through random rotations and crashes', async (t) => {
  let lost = 0
  const seeds = seedsOf(200)
  for (const seed of seeds) {
    const history = new History(seed)
    await history.play()
    const wrong = history.wrong()
    lost += history.lost.size
    if (wrong.length > 0)
      t.fail(
        `SEED=${seed}: ${wrong.slice(0, 5).join(', ')} (${wrong.length}); ${history.actions.join(' ')}; warnings: ${
          history.warnings.join(' | ')
        }`
      )
    if (history.mustWarn && history.warnings.length === 0)
      t.fail(`SEED=${seed}: ${history.lost.size} lines were lost without a warning`)
    if (history.wrongDoubts.length > 0) t.fail(`SEED=${seed}: a healthy rotation is refused: ${history.wrongDoubts.join(' | ')}`)
    await history.close()
  }
  t.pass(`${toldOf(seeds)}; ${lost} lines were lost with files that were emptied, and reported`)
})
