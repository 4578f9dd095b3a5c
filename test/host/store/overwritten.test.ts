/**
 * Holds what docs/guide/data-types.md says about overwritten and cleared values: which calls stop a
 * host from sending an old value to a new peer.
 */
import test from 'tape'
import { link, type Store } from '../../../index.js'
import { Clock } from '../../support/clock.js'
import { storeAt, storesAt } from '../../support/stores.js'

const secret = 'open sesame'

const replacements: Record<string, (store: Store) => unknown> = {
  overwritten: (store) => store.register('password').write('another'),
  cleared: (store) => store.register('password').clear()
}

/** Returns two linked hosts, of which alpha has written the secret. */
function written(expire: number | 'never' = 'never'): { clock: Clock; alpha: Store; beta: Store } {
  const clock = new Clock()
  const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
  link(alpha, beta)
  alpha.register('password').write(secret, { expire: expire === 'never' ? expire : clock.date() + expire })
  clock.run(1_000)
  return { clock, alpha, beta }
}

/** Whether a host sends the secret to a peer that has never connected before. */
function sendsSecret(clock: Clock, store: Store): boolean {
  clock.run(1_000)
  const [ours, theirs] = [store.createStream(), storeAt(clock, 'newcomer').createStream()]
  let sent = ''
  ours.sink(theirs.source)
  theirs.sink((abort, cb) => ours.source(abort, (end, frame) => {
    sent += JSON.stringify(frame)
    cb(end, frame)
  }))
  clock.run(1_000)
  ours.source(true, () => {})
  return sent.includes(secret)
}

for (const [replaced, replace] of Object.entries(replacements)) {
  test(`sends a value to new peers until the register is deleted, when another host has ${replaced} it`, (t) => {
    const { clock, alpha, beta } = written()
    replace(beta)
    t.deepEqual([alpha, beta].map((store) => sendsSecret(clock, store)), [true, true])
    t.notEqual(alpha.register('password').value, secret, 'although no read returns it')
    beta.delete({ kind: 'register', name: 'password' })
    t.deepEqual([alpha, beta].map((store) => sendsSecret(clock, store)), [false, false])
    beta.register('password').write('new')
    t.deepEqual([sendsSecret(clock, alpha), alpha.register('password').value], [false, 'new'])
    t.end()
  })

  test(`does not send a value to new peers when its own author has ${replaced} it`, (t) => {
    const { clock, alpha, beta } = written()
    replace(alpha)
    t.deepEqual([alpha, beta].map((store) => sendsSecret(clock, store)), [false, false])
    t.end()
  })
}

test('still sends a value when its author calls clear after another host has cleared it', (t) => {
  const { clock, alpha, beta } = written()
  beta.register('password').clear()
  clock.run(1_000)
  alpha.register('password').clear()
  t.ok(sendsSecret(clock, beta), 'because a clear of an empty register writes nothing')
  t.end()
})

test('stops sending an overwritten value when the register has expired', (t) => {
  const { clock, beta } = written(60_000)
  beta.register('password').write('another')
  t.ok(sendsSecret(clock, beta))
  clock.run(40 * 60_000)
  t.notOk(sendsSecret(clock, beta))
  t.end()
})

test('sends an element that was removed from a set until the set is deleted', (t) => {
  const clock = new Clock()
  const [alpha, beta] = storesAt(clock, 'alpha', 'beta')
  link(alpha, beta)
  for (const element of [secret, 'another']) alpha.set('passwords').add(element)
  clock.run(1_000)
  beta.set('passwords').delete(secret)
  t.ok(sendsSecret(clock, beta))
  beta.delete({ kind: 'set', name: 'passwords' })
  t.notOk(sendsSecret(clock, beta))
  t.end()
})
