// Private groups in plain stores, as a program of the last release uses them.
import { createStore, link } from 'pull-gossip'
import { createSecret, openGroup, pubOptions, roomOf } from 'pull-gossip/private'

const secret = 'secret1--jsTPYffzj3WPJfTurXlwSZaI2LySMipBDGaa4qm5-UDynKo_'
const codeOf = (call) => Promise.resolve().then(call).then(() => 'no error', ({ code }) => code)
const group = await openGroup(secret)
say('room', [group.room, await roomOf(group.ticket)])
say('key', pubOptions(group.ticket).key)
say('in a link', (await openGroup(` https://example.org/#${secret}\n`)).room)
say('new secret', [(await createSecret()).length, (await createSecret()).slice(0, 8)])
say('refused', [await codeOf(() => openGroup(group.ticket)), await codeOf(() => createStore({ host: 'a', group, net: 'b' }))])

const options = pubOptions(group.ticket, { bytesMax: 5_000_000 })
say('options of a pub', [options.audit, options.roomDigest, options.limits.bytesMax])
const pub = createStore({ host: 'pub', net: group.room, ...options })
const [ann, bob] = ['ann', 'bob'].map((host) => createStore({ host, group, expect: ['pub'] }))
link(ann, pub)
ann.set('list').add('milk')
say('settled', await ann.settled())
await ann.close()
link(bob, pub)
await until(() => bob.coherent)
say('values', [bob.set('list').values(), pub.set('list').values()])
await Promise.all([bob.close(), pub.close()])
