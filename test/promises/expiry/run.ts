/**
 * Plays histories of sliding expiries from the command line. hosts.ts lists the sorts.
 *
 *     node --import tsx test/promises/expiry/run.ts rooms --from 1 --count 100
 *     node --import tsx test/promises/expiry/run.ts rooms --seed 7                   prints each step
 *     node --import tsx test/promises/expiry/run.ts stores --weather split           weathers.ts lists them
 *     node --import tsx test/promises/expiry/run.ts stores --old CHECKOUT            the hosts run that built checkout
 */
import { createRequire } from 'node:module'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { expiryHistory } from './history.js'
import { sorts, today, type Product } from './hosts.js'
import { weathers, type WeatherName } from './weathers.js'

const text = { type: 'string' } as const
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: text, from: text, count: text, old: text, weather: text }
})
const load = createRequire(resolve(values.old ?? '.', 'package.json'))
const product = values.old === undefined
  ? today
  : { ...load('pull-gossip'), ...load('pull-gossip/node'), ...load('pull-gossip/rooms') } as Product
const [from, count] = values.seed === undefined
  ? [Number(values.from ?? 1), Number(values.count ?? 30)]
  : [Number(values.seed), 1]
const weather = values.weather as WeatherName | undefined
if (weather !== undefined && !Object.hasOwn(weathers, weather))
  throw new Error(`"${weather}" is no weather: use ${Object.keys(weathers).join(', ')}`)

for (const name of positionals.length > 0 ? positionals : Object.keys(sorts)) {
  if (!Object.hasOwn(sorts, name)) throw new Error(`"${name}" is no sort: use ${Object.keys(sorts).join(', ')}`)
  let wrong = 0
  for (let seed = from; seed < from + count; seed += 1) {
    const [fault] = await expiryHistory(sorts[name as keyof typeof sorts], seed, {
      product,
      weather,
      ...values.seed !== undefined && { log: console.log }
    })
    if (fault === undefined) continue
    console.log(`${name}, seed ${seed}: ${fault}`)
    wrong += 1
    process.exitCode = 1
  }
  console.log(`${name}: ${wrong} of ${count} histories are wrong`)
}
