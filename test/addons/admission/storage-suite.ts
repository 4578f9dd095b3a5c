/**
 * Tests the promises of a storage of admissions. Each storage runs this suite.
 */
import test, { type Test, type TestOptions } from 'tape'
import { Admissions, copyRecords } from '../../../addons/admission/admissions.js'
import type { AdmissionStorage } from '../../../addons/entries/pub.js'
import { Operator } from '../../../addons/admission/operator.js'
import { defaultQuota } from '../../../addons/admission/rules.js'

/** Creates an empty storage, and returns a function that opens it as another process would. */
export type Place = (t: Test) => Promise<() => AdmissionStorage | Promise<AdmissionStorage>>

export function testStorage(name: string, place: Place, options: TestOptions = {}): void {
  test(`${name}: appends a record only at the next index`, options, async (t) => {
    const open = await place(t)
    const [one, other] = [await open(), await open()]
    const odd = JSON.stringify("'; -- $1 \\ \0 \u2028 Zoë 🙂")
    t.deepEqual(await one.read(0), [])
    await one.append(1, 'early')
    await one.append(0, 'first')
    await other.append(0, 'late')
    await other.append(2, 'early')
    await other.append(1, odd)
    t.deepEqual([await one.read(1), await one.read(2), await one.read(0)], [[odd], [], ['first', odd]])
  })

  test(`${name}: loses no change when five operators write at once`, options, async (t) => {
    const open = await place(t)
    const policy = { quota: defaultQuota, listed: () => undefined, now: Date.now }
    const start = async (): Promise<Operator> => new Operator(new Admissions(await open(), policy))
    const names = ['a', 'b', 'c', 'd', 'e']
    const operators = await Promise.all(names.map(start))
    await Promise.all(operators.map((operator, i) => operator.issueToken(names[i] ?? '')))
    t.deepEqual((await (await start()).owners()).map((owner) => owner.name), names)
  })

  test(`${name}: continues a copy, and refuses that of other admissions`, options, async (t) => {
    const target = await (await place(t))()
    for (const records of [['a'], ['a', 'b'], ['a']]) t.ok(await copyRecords(records, target))
    t.notOk(await copyRecords(['a', 'x', 'y'], target))
    t.deepEqual(await target.read(0), ['a', 'b'])
  })
}
