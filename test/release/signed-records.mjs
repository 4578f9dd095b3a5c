// Signed bytes, signed lists and renewed rows, as a program of the last release uses them.
import { createStore, link } from 'pull-gossip'
import { records, signedRecords } from 'pull-gossip/records'
import { createKeys, signBytes, signed, verifyBytes } from 'pull-gossip/signed'
import { z } from 'zod'

const codeOf = (call) => Promise.resolve().then(call).then(() => 'no error', ({ code }) => code)

const keys = await createKeys()
const login = { net: 'lunch', purpose: 'login', bytes: new Uint8Array([1, 2, 3]) }
const signature = await signBytes({ keys, ...login })
const isValid = (changes) => verifyBytes({ identity: keys.id, signature, ...login, ...changes })
say('verified', [signature.length, await isValid({})])
say('not verified', [await isValid({ purpose: 'other' }), await isValid({ identity: 'nobody' }), await isValid({ signature: 7 })])

const ann = createStore({ signed: await signed({ keys, follow: 'all' }), net: 'lunch' })
const bob = createStore({ signed: await signed({ keys: await createKeys(), follow: 'all' }), net: 'lunch' })
link(ann, bob)
signedRecords(ann, 'post/').insert({ text: 'Lunch?' })
await ann.settled()
say('a signed list', signedRecords(bob, 'post/').value.map(({ text, $by }) => [text, $by === keys.id]))

let aheadMs = 0
const shop = createStore({ host: 'shop', now: () => Date.now() + aheadMs })
say('not a signed store', await codeOf(() => signedRecords(shop, 'post/')))

const ads = records(shop, 'ad/')
const [bike] = ['Bike', 'Sofa'].map((title) => ads.insert({ title }, { expire: Date.now() + 60_000 }))
say('extended', [ads.extend(bike, Date.now() + 3_600_000), await codeOf(() => ads.extend(bike, 1))])
aheadMs = 120_000
await until(() => ads.value.length === 1)
say('after the first expiry', ads.value.map(({ title }) => title))

const all = records(shop, 'car/')
const car = all.insert({ owner: { name: 'Ann', phone: '123' } })
const cars = records(shop, 'car/', z.object({ owner: z.object({ name: z.string() }) }))
say('replaced', [cars.update(car, { owner: { name: 'Bob' } }, { replace: true }), Object.keys(all.get(car).owner)])

await Promise.all([ann, bob, shop].map((store) => store.close()))
