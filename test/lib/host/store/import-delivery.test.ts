/**
 * Tests that an import is awaited, delivered, reported and refused like a write.
 */
import test from 'tape'
import { link, type Store, type StoreOptions } from '../../../../index.js'
import { budget } from '../../../../addons/entries/kinds.js'
import { Club } from '../../../addons/private/groups.js'
import { ann, bob, carl, hostOf, link as linkSigned } from '../../../addons/signed/hosts.js'
import { Clock, doneIn } from '../../../support/clock.js'
import { chunksOf } from '../../../support/exports.js'
import { codeOf, storeAt } from '../../../support/stores.js'

/** Runs the clock until a call has ended. Returns 'done', the error's code, or 'waits' after five seconds. */
async function outcomeOf(clock: Clock, call: Promise<unknown>): Promise<unknown> {
  const outcome = call.then(() => 'done', codeOf)
  for (let i = 0; i < 20; i += 1) if (await doneIn(clock, 250, outcome)) return outcome
  return 'waits'
}

/** An export of ten counters, with a gap before each seq. */
async function backupOf(clock: Clock, old: Store = storeAt(clock, 'old')): Promise<string[]> {
  for (let i = 0; i < 20; i += 1) old.counter(`n${i >> 1}`).increment()
  const chunks = chunksOf(old)
  await outcomeOf(clock, chunks)
  return chunks
}

async function jobAt(clock: Clock, options: Partial<StoreOptions> = {}): Promise<Store> {
  const job = storeAt(clock, 'job', { expect: ['server'], ...options })
  await job.importFrom(await backupOf(clock))
  return job
}

test('waits in settled until a peer has the imported changes', async (t) => {
  const clock = new Clock()
  const [job, server] = [await jobAt(clock), storeAt(clock, 'server')]
  const settled = job.settled().then(() => server.names().length)
  t.equal(await outcomeOf(clock, settled), 'waits')
  const cut = link(job, server)
  t.deepEqual([await outcomeOf(clock, settled), await settled], ['done', 10])
  cut()
  t.equal(await outcomeOf(clock, job.close()), 'done', 'and closes quietly after that peer has left')
})

test('waits again in settled when a second import follows a confirmed one', async (t) => {
  const clock = new Clock()
  const [job, server] = [await jobAt(clock), storeAt(clock, 'server')]
  link(job, server)
  await outcomeOf(clock, job.settled())
  await job.importFrom(await backupOf(clock, storeAt(clock, 'other')))
  const settled = job.settled().then(() => server.counter('n9').value)
  await outcomeOf(clock, settled)
  t.equal(await settled, 4)
})

test('rejects close, or emits undelivered, when no peer has the imported changes', async (t) => {
  const clock = new Clock()
  t.equal(await outcomeOf(clock, (await jobAt(clock)).close()), 'ERR_UNSENT')
  const heard: string[] = []
  const job = (await jobAt(clock)).on('undelivered', (hosts) => heard.push(...hosts))
  t.deepEqual([await outcomeOf(clock, job.close()), heard], ['done', ['server']])
})

test('confirms no import when the peer has space for only a part of it', async (t) => {
  const clock = new Clock()
  const [job, server] = [await jobAt(clock), storeAt(clock, 'server', { limits: { cellsMax: 9 } })]
  for (const store of [job, server]) store.on('refused', () => {})
  link(job, server)
  t.deepEqual([await outcomeOf(clock, job.settled({ timeoutMs: 2_000 })), server.names().length], ['ERR_TIMEOUT', 9])
})

test('waits in a signed store only for the imported identities that its peer follows', async (t) => {
  for (const [follow, count] of [[[ann, bob], 10], [[bob], 0]] as const) {
    const clock = new Clock()
    const [job, peer] = [hostOf(clock, bob), hostOf(clock, carl, { follow: [...follow] })]
    await outcomeOf(clock, job.importFrom(await backupOf(clock, hostOf(clock, ann))))
    const settled = job.settled().then(() => peer.names().length)
    linkSigned(job, peer)
    t.deepEqual([await outcomeOf(clock, settled), await settled], ['done', count])
  }
})

test("waits in a group until the pub has another member's imported changes", async (t) => {
  const club = await Club.open()
  const [{ clock }, job, reader, pub] = [club, club.member('job'), club.member('reader'), club.pub()]
  await job.importFrom(await backupOf(clock, club.member('old')))
  const settled = job.settled()
  t.equal(await outcomeOf(clock, settled), 'waits')
  for (const member of [job, reader]) club.visit(member, pub)
  t.deepEqual([await outcomeOf(clock, settled), reader.names().length], ['done', 10])
})

test('rejects an import at its next line when the store closes', async (t) => {
  const clock = new Clock()
  const lines = (await backupOf(clock)).join('').split(/(?<=\n)/)
  const store = storeAt(clock, 'job')
  function* closing(): Generator<string> {
    yield* lines.slice(0, 4)
    void store.close()
    yield* lines.slice(4)
  }
  t.match(await store.importFrom(closing()).then(String, String), /ERR_CLOSED: line 5 /)
  t.equal(store.names().length, 3)
})

test('gives no share of a budget to a request that it has imported', async (t) => {
  const clock = new Clock()
  const [rich, gone] = ['rich', 'gone'].map((host) => storeAt(clock, host, { kinds: [budget] })) as [Store, Store]
  rich.use(budget, 'seats').grant(100)
  const cut = link(rich, gone)
  clock.run(100)
  cut()
  t.equal(gone.use(budget, 'seats').spend(1), false)
  await rich.importFrom(await chunksOf(gone))
  clock.run(5_000)
  t.equal(rich.use(budget, 'seats').spend(100), true)
})
