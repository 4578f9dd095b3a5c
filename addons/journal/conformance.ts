/**
 * Conformance suite for journals. Run it on a journal of your own: it describes each broken rule.
 */
import { isGossipError, reportable } from '../../lib/base/errors.js'
import type { Entry, Journal } from '../../lib/protocol/persistence/journal.js'

/** A storage location, empty at first. The suite closes each journal before the next `open`. */
export type JournalSubject = { open(): Promise<Journal> }

type Rule = (subject: JournalSubject) => Promise<string | null>

/** Timeout for a journal's callback. A slow disk takes a second. */
const callMs = 10_000

/**
 * Returns a description of each rule that a journal breaks; an empty list if a store can use it.
 * `make` must return a new location at each call.
 */
export async function journalFaults(make: () => JournalSubject | Promise<JournalSubject>): Promise<string[]> {
  const faults: string[] = []
  for (const [name, rule] of Object.entries(rules)) {
    try {
      const fault = await rule(await make())
      if (fault !== null) faults.push(`${name}: ${fault}`)
    } catch (error) {
      faults.push(`${name}: ${String(reportable(error))}`)
    }
  }
  return faults
}

const odd = ['', ' ', 'é', '𝒳', '"', '\\', '\u0000', '\u2028', '{"a":[1]}', 'x'.repeat(300_000)]

const rules: Record<string, Rule> = {
  'a new journal has a doubt, has no entries, and is not damaged': async (subject) => {
    const journal = await subject.open()
    const { doubt, damaged } = journal
    const held = all(journal)
    await close(journal)
    if (doubt === null) return 'doubt is null, but must be a text: peers may know more than a new journal'
    return damaged || held.size > 0 ? `damaged is ${damaged}, and load yields ${held.size} entries` : null
  },
  'the last value of each key is there after close and open': async (subject) => {
    const journal = await opened(subject)
    await write(journal, [['a', '1'], ['b', '1'], ['a', '2'], ['c', '1'], ['b', null]])
    await write(journal, [['d', '1'], ['c', null], ['c', '3'], ['never', null]])
    return differs(await reopened(subject, journal), new Map([['a', '2'], ['d', '1'], ['c', '3']]))
  },
  'a closed journal leaves no doubt': async (subject) => {
    const journal = await opened(subject)
    await write(journal, [['a', '1']])
    await close(journal)
    const again = await opened(subject)
    await close(again)
    return again.doubt !== null || again.damaged ? `doubt is: ${again.doubt}` : null
  },
  'keys and values with any characters, and large values, are loaded unchanged': async (subject) => {
    const journal = await opened(subject)
    const entries = odd.map((text, i): [string, string] => [`${i} ${text.slice(0, 1_000)}`, text])
    await write(journal, entries)
    return differs(await reopened(subject, journal), new Map(entries))
  },
  'write calls back once and asynchronously, also without entries': async (subject) => {
    const journal = await opened(subject)
    let calls = 0
    let isSynchronous = true
    const early = await new Promise<boolean>((resolve) => {
      journal.write([], () => {
        calls += 1
        resolve(isSynchronous)
      })
      isSynchronous = false
    })
    await write(journal, [['a', '1']])
    await close(journal)
    return early || calls !== 1 ? `${calls} calls, ${early ? 'synchronously' : 'asynchronously'}` : null
  },
  'writes complete in order': async (subject) => {
    const journal = await opened(subject)
    const done: number[] = []
    const writes = [1, 2, 3].map((i) => write(journal, [['a', String(i)]]).then(() => done.push(i)))
    await Promise.all(writes)
    const held = await reopened(subject, journal)
    return done.join() !== '1,2,3' ? `in the order ${done.join()}` : differs(held, new Map([['a', '3']]))
  },
  'rewrite leaves exactly the entries of the source': async (subject) => {
    const journal = await opened(subject)
    await write(journal, [['a', '1'], ['b', '1']])
    const live = new Map([['b', '2'], ['c', '2']])
    journal.source = { size: 2, entries: () => live.entries() }
    await done((cb) => journal.rewrite(cb))
    await write(journal, [['d', '3']])
    return differs(await reopened(subject, journal), new Map([...live, ['d', '3']]))
  },
  'a closed journal refuses writes, and can be closed again': async (subject) => {
    const journal = await opened(subject)
    await close(journal)
    await close(journal)
    const error = await write(journal, [['a', '1']]).then(() => null, (failed: unknown) => failed)
    if (isGossipError(error) && error.code === 'ERR_CLOSED') return null
    return `write must fail with a GossipError of the code ERR_CLOSED, but its result is ${String(reportable(error))}`
  },
  'random batches yield the right entries, across restarts and rewrites': async (subject) => {
    let model = new Map<string, string>()
    let journal = await opened(subject)
    journal.source = {
      get size() {
        return model.size
      },
      entries: () => model.entries()
    }
    for (let i = 0, chance = 7; i < 400; i += 1) {
      const batch = Array.from({ length: 1 + (i % 5) }, (): Entry => {
        chance = (chance * 1_103_515_245 + 12_345) % 0x80000000
        return [`key ${chance % 13}`, chance % 3 === 0 ? null : `${i} ${'v'.repeat(chance % 200)}`]
      })
      for (const [key, value] of batch)
        if (value === null) model.delete(key)
        else model.set(key, value)
      await write(journal, batch)
      if (i % 50 === 49) await done((cb) => journal.rewrite(cb))
      if (i % 80 !== 79) continue
      await close(journal)
      journal = await subject.open()
      const held = all(journal)
      const fault = differs(held, model)
      if (fault !== null) return `after ${i} batches ${fault}`
      model = held
      journal.source = {
        get size() {
          return model.size
        },
        entries: () => model.entries()
      }
    }
    return differs(await reopened(subject, journal), model)
  }
}

/** Opens the journal and loads it, as a store does before the first write. */
async function opened(subject: JournalSubject): Promise<Journal> {
  const journal = await subject.open()
  all(journal)
  return journal
}

async function reopened(subject: JournalSubject, journal: Journal): Promise<Map<string, string>> {
  await close(journal)
  const again = await subject.open()
  const held = all(again)
  await close(again)
  return held
}

/** Loads a journal and returns its live entries. */
export function all(journal: Journal): Map<string, string> {
  const held = new Map<string, string>()
  journal.load((key, value) => {
    if (value === null) held.delete(key)
    else held.set(key, value)
  })
  return held
}

export function write(journal: Journal, entries: readonly Entry[]): Promise<void> {
  return done((cb) => journal.write(entries, cb))
}

export function close(journal: Journal): Promise<void> {
  return done((cb) => journal.close(cb))
}

function done(run: (cb: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    const late = setTimeout(() => reject(new Error(`it did not call back within ${callMs / 1_000} s`)), callMs)
    run((error) => {
      clearTimeout(late)
      if (error === null) resolve()
      else reject(error)
    })
  })
}

function differs(held: ReadonlyMap<string, string>, wanted: ReadonlyMap<string, string>): string | null {
  for (const [key, value] of wanted) {
    if (held.get(key) !== value) return `${short(key)} holds ${short(held.get(key))}, not ${short(value)}`
  }
  for (const key of held.keys()) if (!wanted.has(key)) return `it holds ${short(key)}`
  return null
}

function short(text: string | undefined): string {
  return text === undefined ? 'nothing' : JSON.stringify(text.slice(0, 40))
}
