/**
 * Tests the event emitter: which listeners are called, in which order, and what happens to their
 * errors.
 */
import { execFile } from 'node:child_process'
import { on, once, type EventEmitter } from 'node:events'
import { promisify } from 'node:util'
import test from 'tape'
import { createBus, createStore, link } from '../../../index.js'
import { Emitter, type Events } from '../../../lib/base/emitter.js'
import { EventNameCheck } from '../../../lib/base/event-name-check.js'
import { slow } from '../../support/slow.js'

type Told = Events & { word: [word: string, count: number]; silence: [] }

// `npm run check` fails if one of these compiles.
// @ts-expect-error An emitter needs a table of its events.
export class WithoutTable extends Emitter<Told> {}

// @ts-expect-error The table lacks the event `silence`.
export const incomplete = new EventNameCheck<Told>('a speaker', { word: 'news', error: 'ownRule' })

export class WithOtherTable extends Emitter<Told> {
  // @ts-expect-error The table is that of other events.
  protected override readonly eventNames = new EventNameCheck<Events>('a mute', { error: 'ownRule' })
}

class Speaker extends Emitter<Told> {
  protected override readonly eventNames = new EventNameCheck<Told>('a speaker', {
    word: 'news',
    silence: 'news',
    error: 'ownRule'
  })

  say(word: string, count = 1): void {
    this.emit('word', word, count)
  }

  fail(error: unknown): void {
    this.emit('error', error)
  }

  pause(): void {
    this.emit('silence')
  }

  run(user: () => void): void {
    this.call(user)
  }

  listened(): boolean {
    return this.hasListeners('word')
  }
}

test('calls listeners in order, with the arguments and the emitter as this', (t) => {
  const speaker = new Speaker()
  const told: unknown[] = []
  const chained = speaker
    .on('word', function(word, count) {
      told.push([1, this === speaker, word, count])
    })
    .on('word', (word) => told.push([2, word]))
    .on('silence', function(...args) {
      told.push([3, this === speaker, args])
    })
  t.equal(chained, speaker, 'on gives the speaker back')
  speaker.say('a', 7)
  speaker.pause()
  t.deepEqual(told, [[1, true, 'a', 7], [2, 'a'], [3, true, []]])
  t.end()
})

test('supports once, off and hasListeners', (t) => {
  const speaker = new Speaker()
  const told: string[] = []
  const listener = (word: string): void => {
    told.push(word)
  }
  t.notOk(speaker.listened())
  speaker.once('word', listener)
  t.ok(speaker.listened())
  speaker.say('a')
  speaker.say('b')
  t.deepEqual(told, ['a'])
  t.notOk(speaker.listened())
  speaker.on('word', listener)
  speaker.say('c')
  t.equal(speaker.off('word', listener), speaker)
  speaker.say('d')
  t.deepEqual(told, ['a', 'c'])
  speaker.off('word', () => {})
  speaker.off('silence', () => {})
  t.pass('and to take off what is not there harms nothing')
  t.end()
})

test('keeps a listener that was added with both on and once', (t) => {
  const speaker = new Speaker()
  const told: string[] = []
  const listener = (word: string): void => {
    told.push(word)
  }
  speaker.on('word', listener)
  speaker.once('word', listener)
  for (const word of ['a', 'b', 'c']) speaker.say(word)
  t.deepEqual(told, ['a', 'a', 'b', 'c'])
  speaker.off('word', listener)
  t.notOk(speaker.listened())
  t.end()
})

test('does not call a once listener again when it emits the same event', (t) => {
  const speaker = new Speaker()
  let calls = 0
  speaker.once('word', () => {
    calls += 1
    speaker.say('again')
  })
  speaker.say('a')
  t.equal(calls, 1)
  t.end()
})

test('handles listeners that are added or removed during an event', (t) => {
  const speaker = new Speaker()
  const told: string[] = []
  const late = (): void => {
    told.push('late')
  }
  speaker.on('word', function first() {
    told.push('first')
    speaker.off('word', first)
    speaker.on('word', late)
  })
  speaker.on('word', () => {
    told.push('second')
  })
  speaker.say('a')
  t.deepEqual(told, ['first', 'second'])
  speaker.say('b')
  t.deepEqual(told, ['first', 'second', 'second', 'late'])
  t.end()
})

test('calls a once listener once when an earlier listener emits the same event', (t) => {
  const speaker = new Speaker()
  const told: string[] = []
  speaker.on('word', (word) => {
    if (word === 'a') speaker.say('b')
  })
  speaker.once('word', (word) => {
    told.push(word)
  })
  speaker.say('a')
  t.deepEqual(told, ['b'])
  t.end()
})

test('skips a listener that an earlier listener has removed', (t) => {
  const speaker = new Speaker()
  const gone = (): void => t.fail('it was called')
  speaker.once('word', () => speaker.off('word', gone))
  speaker.on('word', gone)
  speaker.say('a')
  t.notOk(speaker.listened())
  t.end()
})

test("emits a listener's exception as error, and calls the other listeners", (t) => {
  const speaker = new Speaker()
  const thrown = new Error('mine')
  const told: unknown[] = []
  speaker.on('word', () => {
    throw thrown
  })
  speaker.on('word', (word) => told.push(word))
  speaker.on('error', function(error) {
    told.push(this === speaker, error)
  })
  speaker.say('a')
  t.deepEqual(told, [true, thrown, 'a'])
  t.equal(told[1], thrown)
  t.end()
})

test("reports a callback's exception like a listener's", (t) => {
  const speaker = new Speaker()
  const told: unknown[] = []
  speaker.on('error', (error) => told.push(error))
  speaker.run(() => {
    throw new Error('mine')
  })
  t.deepEqual(told.map(String), ['Error: mine'])
  t.end()
})

/** What a program that uses an emitter prints to its error output before it dies, or to its output if it does not. */
async function fate(program: string): Promise<string> {
  const source = `
    import { Emitter } from './lib/base/emitter.ts'
    import { EventNameCheck } from './lib/base/event-name-check.ts'
    class Speaker extends Emitter {
      eventNames = new EventNameCheck('a speaker', { word: 'news', error: 'ownRule' })
      say(...args) { this.emit(...args) }
    }
    const speaker = new Speaker()
    process.on('uncaughtException', (error) => console.log('uncaught ' + error.message))
    ${program}
    console.log('went on')
  `
  const args = ['--import', 'tsx', '--input-type=module', '--eval', source]
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    cwd: new URL('../../..', import.meta.url),
    timeout: 30_000
  })
  return stdout.trim()
}

test("rethrows a listener's exception in a microtask when error has no listener", slow, async (t) => {
  t.equal(
    await fate(`
    speaker.on('word', () => { throw new Error('mine') })
    speaker.on('word', () => console.log('second'))
    speaker.say('word')
  `),
    'second\nwent on\nuncaught mine'
  )
})

test('rethrows an exception of an error listener instead of emitting it', slow, async (t) => {
  t.equal(
    await fate(`
    speaker.on('error', () => { throw new Error('mine') })
    speaker.say('error', new Error('theirs'))
  `),
    'went on\nuncaught mine'
  )
})

test('does not crash when a listener writes to a closing host', slow, async (t) => {
  t.equal(
    await fate(`
    const { createStore, link } = await import('./index.ts')
    const [site, page] = ['site', 'page'].map((host) => createStore({ host }))
    site.on('disconnect', () => site.counter('parted').increment())
    link(site, page)
    site.counter('calls').increment()
    await site.settled()
    await site.close()
  `),
    'went on'
  )
})

test('does not throw an emitted error that has no listener', slow, async (t) => {
  t.equal(await fate("speaker.say('error', new Error('ours'))"), 'went on', 'only what users throw is')
})

test('works with once and on of node:events, and leaves no listener behind', async (t) => {
  const [store, bus, peer] = [createStore({ host: 'a' }), createBus({ host: 'b' }), createBus({ host: 'c' })]
  link(bus, peer)
  await peer.settled()
  const emitters = [
    {
      name: 'store',
      emitter: store,
      event: 'change',
      emit: () => store.counter('calls').increment(),
      hasListeners: () => store.hasListeners('change') || store.hasListeners('error')
    },
    { name: 'bus', emitter: bus, event: 'job', emit: () => peer.emit('job'), hasListeners: () => false }
  ]
  for (const { name, emitter, event, emit, hasListeners } of emitters) {
    const node = emitter as unknown as EventEmitter
    const heard = once(node, event)
    emit()
    await heard
    t.notOk(hasListeners(), `${name}: once`)

    const abort = new AbortController()
    const waiting = once(node, event, { signal: abort.signal })
    abort.abort()
    t.equal(await waiting.catch((error: Error) => error.name), 'AbortError', `${name}: an aborted once rejects`)

    const stop = new AbortController()
    const events = on(node, event, { signal: stop.signal })
    emit()
    t.notOk((await events.next()).done, `${name}: on`)
    stop.abort()
    t.equal(await events.next().catch((error: Error) => error.name), 'AbortError', `${name}: on ends with its signal`)
    t.notOk(hasListeners(), `${name}: and leaves nothing`)
  }
  await Promise.all([store.close(), bus.end(), peer.end()])
})
