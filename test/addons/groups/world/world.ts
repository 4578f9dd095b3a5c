/**
 * Plays a real pub and the real groups of simulated browser profiles, in virtual time.
 */
import { replicate } from '../../../../addons/entries/stream.js'
import { createPub, type CreatePubOptions, type Pub } from '../../../../addons/entries/pub.js'
import { ignore } from '../../../../lib/base/pull.js'
import type { GroupsOptions } from '../../../../addons/entries/groups.js'
import { Chance } from '../../../../addons/sim/chance.js'
import { VirtualClock } from '../../../../addons/sim/clock.js'
import { admissionsInMemory } from '../../admission/memory.js'
import { seedCrypto } from './crypto.js'
import { Profile, type SimTab } from './profile.js'
import { Socket } from './socket.js'
import { Storage } from './storage.js'
import { Thread } from './thread.js'

export type Story = ((world: World) => Promise<void>) & { isSlow?: true }

/** Marks stories that are slow (test/support/slow.ts), so that `npm test` leaves them out. */
export function slowStories<Stories extends Record<string, Story>>(stories: Stories): Stories {
  for (const story of Object.values(stories)) story.isSlow = true
  return stories
}

/** What a pub has stored: the records of its admissions, and its rooms. */
export type Backup = { records: string[]; databases: Storage['databases'] }

/** A story that takes longer hangs. */
const storyMsMax = 20 * 60_000

export class World {
  readonly clock = new VirtualClock()
  readonly thread = new Thread(this.clock)
  readonly random = (): number => this.chance.next()
  /** All that members have sent to the pub. */
  heard = ''
  dialCount = 0
  /** Answers each dial. */
  serve = (carrier: Pick<Socket, 'source' | 'sink'>): unknown => replicate(this.pub, carrier, { onEnd: ignore })
  #pub: Pub | null = null
  #stored: Backup = { records: [], databases: new Map() }

  constructor(readonly chance: Chance) {}

  get pub(): Pub {
    if (this.#pub === null) throw new Error('the pub has not started')
    return this.#pub
  }

  /** Starts a pub in place of any former one. Without a backup, it is empty. */
  async startPub(options: Partial<CreatePubOptions> = {}, backup?: Backup): Promise<void> {
    const { thread: time, clock, random } = this
    await this.#pub?.close()
    const storage = new Storage()
    const admissions = admissionsInMemory()
    admissions.records.push(...backup?.records ?? [])
    for (const [name, entries] of backup?.databases ?? []) storage.databases.set(name, new Map(entries))
    this.#stored = { records: admissions.records, databases: storage.databases }
    this.#pub = await createPub({
      host: 'pub',
      journal: storage.journalsOf(time),
      admissions,
      time,
      now: clock.date,
      random,
      ...options
    })
    this.#pub.rooms.on('filling', ignore)
  }

  backUp(): Backup {
    return structuredClone(this.#stored)
  }

  /** Restores the pub's rooms and their admissions, or else empties it. All tokens stay valid. */
  async losePub(backup: Backup = { records: [], databases: new Map() }): Promise<void> {
    const tokens = new Set(this.#stored.records.filter((record) => record.includes('"owners"')))
    await this.startPub({ restored: true }, { ...backup, records: [...backup.records, ...tokens] })
  }

  /** A person with a token, who confirms each move. */
  async person(name: string, options: GroupsOptions = {}): Promise<Profile> {
    return new Profile(this, name, { token: await this.pub.issueToken(name), confirmMove: () => true, ...options })
  }

  /** A further person, whose tab has all of a link's group. */
  async member(name: string, link: string): Promise<SimTab> {
    const tab = await (await this.person(name)).tab()
    await tab.groups.ready(await tab.groups.join(link))
    return tab
  }

  /** Ann's tab, with her saved group. It has the item `milk`. */
  async family(): Promise<{ ann: SimTab; id: string; link: string }> {
    const ann = await (await this.person('ann')).tab()
    const id = await ann.groups.create()
    await ann.add(id, 'milk')
    await ann.groups.ready(id)
    return { ann, id, link: ann.row(id).link }
  }

  sleep(ms: number): Promise<void> {
    return this.thread.sleep(ms)
  }

  dial(thread: Thread): Socket {
    this.dialCount += 1
    const near = new Socket(thread, (bytes) => (this.heard += Buffer.from(bytes).toString()))
    const far = new Socket(this.thread, ignore)
    near.peer = far
    far.peer = near
    this.serve({ source: far.source, sink: far.sink })
    return near
  }
}

/** Runs virtual time until the story ends. Rejects with its error. */
export async function play(story: Story, seed = 1, msMax = storyMsMax): Promise<void> {
  const world = new World(new Chance(seed))
  const restore = seedCrypto(world.chance)
  const run = { isOver: false }
  const result = world.startPub().then(() => story(world)).finally(() => (run.isOver = true))
  result.catch(ignore)
  try {
    for (await turn(); !run.isOver; await turn()) {
      if (world.clock.nextAt > msMax) throw new Error('the story hangs')
      world.clock.runUntil(world.clock.nextAt)
    }
  } finally {
    restore()
  }
  return result
}

function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
