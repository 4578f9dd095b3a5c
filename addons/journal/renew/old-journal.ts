/**
 * Reads one of the journals that a renewal is given, and refuses one that cannot be renewed.
 *
 * Nothing here writes to the folder, not even a lock.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { GossipError, shown } from '../../../lib/base/errors.js'
import { lifeKey, readLife, splitMark, type Life } from '../../../lib/protocol/persistence/entries.js'
import type { Each, Journal } from '../../../lib/protocol/persistence/journal.js'
import { splitGeneration, type Generation } from '../../../lib/protocol/wire/generation.js'
import { holderOf } from '../file/lock.js'
import { ReadOnlySnapshot } from '../file/read-only-snapshot.js'

const withoutJournal = "Give the folder that has a host's file `journal`. Leave out a host that never held a value. " +
  'For a journal in a database, see docs/operations/years.md.'

export class OldJournal {
  readonly host: string
  readonly generation: Generation
  /** Null if the host had no net. Undefined if its version did not record that. */
  readonly net: string | null | undefined
  /** The entries in the file, including the replaced ones. */
  readonly entries: number
  readonly #stamp: string

  /** @throws GossipError `ERR_LOCKED`, `ERR_JOURNAL` or `ERR_DISK` */
  constructor(readonly folder: string) {
    const found = statSync(folder, { throwIfNoEntry: false })
    if (found === undefined) throw noJournal(folder, 'That folder does not exist: check its path.')
    if (!found.isDirectory()) throw noJournal(folder, "Give a host's folder, not its file.")
    this.#stamp = this.stamp()
    const { life: { owner, net }, entries } = this.#scan()
    if (owner === undefined) throw noJournal(folder, withoutJournal)
    const [host, generation] = splitGeneration(owner)
    if (splitMark(host)[1] !== undefined)
      throw refusal(`the journal in ${folder} is a group's`, 'A group cannot be renewed: move it to a new secret instead.')
    if (host.includes('~')) {
      throw refusal(
        `the journal in ${folder} is signed`,
        'A signed store cannot be renewed: only its authors can sign its values.'
      )
    }
    this.host = host
    this.generation = generation
    this.net = net
    this.entries = entries
  }

  /** Opens the journal for a replica, whose writes are discarded. The caller must close it. */
  open(onEntry: () => void): Journal {
    this.checkStopped()
    return new CountedSnapshot(this.folder, onEntry)
  }

  /** @throws GossipError `ERR_LOCKED` if the host runs, or has run since the renewal began. */
  checkStopped(): void {
    const holder = holderOf(this.folder)
    if (holder === null && this.stamp() === this.#stamp) return
    const problem = holder === null ? 'was written during the renewal' : `is open in process ${holder}`
    const remedy = 'Stop all hosts of the network, and keep them stopped: their later writes would be lost.'
    throw new GossipError('ERR_LOCKED', `the journal in ${this.folder} ${problem}; nothing was renewed. ${remedy}`)
  }

  /** A text that changes when the file does. */
  private stamp(): string {
    const found = statSync(join(this.folder, 'journal'), { throwIfNoEntry: false })
    return `${found?.ino} ${found?.size} ${found?.mtimeMs}`
  }

  #scan(): { life: Life; entries: number } {
    let [owner, entries] = ['[]', 0]
    const journal = this.open(() => entries += 1)
    try {
      journal.load((key, value) => {
        if (key === lifeKey) owner = value ?? owner
      })
    } finally {
      journal.close(() => {})
    }
    if (!journal.damaged) return { life: readLife(owner), entries }
    const remedy =
      'Run its host once more with `restored`, so that its peers send what it lacks. Or leave it out, if the other journals have its writes.'
    throw refusal(`the journal in ${this.folder} is damaged`, remedy)
  }
}

class CountedSnapshot extends ReadOnlySnapshot {
  constructor(folder: string, private readonly onEntry: () => void) {
    super(folder)
  }

  override load(each: Each): void {
    super.load((key, value) => {
      this.onEntry()
      each(key, value)
    })
  }
}

/** @throws GossipError `ERR_JOURNAL` if the journals differ in their generation or their net. */
export function checkOneNetwork(journals: readonly OldJournal[]): void {
  for (const field of ['generation', 'net'] as const) {
    const [first, ...rest] = journals.filter((journal) => journal[field] !== undefined)
    const other = rest.find((journal) => journal[field] !== first?.[field])
    if (first === undefined || other === undefined) continue
    const [one, two] = [first, other].map(({ folder, [field]: value }) => {
      return `the journal in ${folder} has ${value === null ? `no ${field}` : `the ${field} ${shown(value)}`}`
    })
    throw refusal(`${one}, but ${two}`, 'Give only the journals that the hosts of one network used last.')
  }
}

function noJournal(folder: string, remedy: string): GossipError {
  return refusal(`there is no journal in ${folder}`, remedy)
}

export function refusal(problem: string, remedy: string): GossipError {
  return new GossipError('ERR_JOURNAL', `${problem}; nothing was renewed. ${remedy}`)
}
