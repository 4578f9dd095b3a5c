/**
 * Plays a random history of two people's tabs in one group. Calls overlap, and tabs stop at any step.
 *
 * No call says `discard`. So each write that reached a journal must arrive in the end, exactly once.
 */
import assert from 'node:assert/strict'
import { isGossipError } from '../../../../lib/base/errors.js'
import { assertErased } from '../stories/tabs.js'
import { faults, type Profile, type SimTab } from './profile.js'
import type { World } from './world.js'

const actions = 60

/** What calls and tabs may report in such a history. */
const usual = /^ERR_(CLOSED|LOCKED|UNSENT|TIMEOUT|LINK|RIGHT)|has no group/

export async function history(world: World): Promise<void> {
  const { ann, id, link } = await world.family()
  const run = new History(world, id, [ann.profile, (await world.member('bob', link)).profile])
  await run.watch(ann)
  for (let i = 0; i < actions; i += 1) {
    run.act(`item ${i}`)
    await world.sleep(world.chance.pick([1, 10, 50, 300, 2_000]))
  }
  await run.check()
}

class History {
  readonly #stored = ['milk']
  readonly #links = new Set<string>()
  readonly #errors: unknown[] = []

  constructor(private readonly world: World, private readonly id: string, private readonly profiles: Profile[]) {}

  /** People keep each link that a tab shows. */
  watch(tab: SimTab): Promise<unknown> {
    const note = (): void => tab.groups.list.value.forEach(({ link }) => this.#links.add(link))
    tab.groups.list.subscribe(note)
    tab.groups.on('close', () => tab.thread.after(5_000, () => tab.crash()))
    note()
    return tab.started
  }

  act(item: string): void {
    const { id, world: { chance } } = this
    const profile = chance.pick(this.profiles)
    const living = profile.tabs.filter(({ thread }) => thread.state !== 'dead')
    const tab = living.length === 0 ? null : chance.pick(living)
    const choose = (): unknown => {
      if (tab === null || (living.length < 4 && chance.odds(0.15))) return this.watch(profile.begin())
      if (!tab.isVisible()) return chance.odds(0.5) && tab.wake()
      if (chance.odds(0.25)) this.#stopSoon(tab)
      if (tab.groups.list.value.every(({ state }) => state === 'gone') && chance.odds(0.8)) return tab.groups.join(this.#link)
      if (chance.odds(0.5)) return tab.add(id, item).then(() => this.#stored.push(item))
      return chance.pick<() => unknown>([
        () => tab.groups.move(id),
        () => tab.groups.move(id),
        () => tab.groups.leave(id),
        () => tab.groups.erase(),
        () => tab.groups.join(chance.pick([...this.#links])),
        () => tab.setVisible(false),
        () => profile.setOnline(!profile.isOnline || chance.odds(0.4))
      ])()
    }
    Promise.resolve(tab?.started).then(choose).catch((error: unknown) => this.#errors.push(error))
  }

  async check(): Promise<void> {
    const { world, id, profiles } = this
    const all = profiles.flatMap(({ tabs }) => tabs)
    for (const tab of all) tab.thread.onStep = () => {}
    for (const profile of profiles) profile.setOnline(true)
    await world.sleep(40_000)
    const lasts = profiles.map((profile) => profile.begin())
    await Promise.all(lasts.map((tab) => this.watch(tab)))
    await world.sleep(20_000)
    for (const { groups } of lasts) await groups.ready(await groups.join(this.#link))
    const items = await (await world.member('cem', this.#link)).items(id)
    assert.deepEqual(this.#stored.filter((item) => !items.includes(item)), [], 'writes are lost')
    assert.deepEqual(items, [...new Set(items)], 'writes are doubled')
    assert.equal(world.pub.rooms.names().length, 1, 'the pub keeps an old room')
    await this.#checkRest()
    for (const tab of lasts) {
      assert.deepEqual(await tab.items(id), items)
      await tab.groups.erase()
    }
    for (const tab of all) tab.wake()
    await world.sleep(5_000)
    profiles.forEach(assertErased)
    const errors = [...this.#errors, ...all.flatMap((tab) => tab.errors)]
    assert.deepEqual(errors.filter((error) => !isGossipError(error) || !usual.test(error.message)).map(String), [])
    assert.doesNotMatch(world.heard, /secret1-|item \d/)
  }

  /** Idle tabs only ping. Ten minutes of that would double the time of a history, so this plays two. */
  async #checkRest(): Promise<void> {
    const { world } = this
    await world.sleep(30_000)
    const [{ heard, dialCount }, timerCount] = [world, world.clock['made']]
    await world.sleep(120_000)
    const [bytes, timers] = [world.heard.length - heard.length, world.clock['made'] - timerCount]
    const tabCount = this.profiles.flatMap(({ tabs }) => tabs).filter(({ thread }) => thread.state !== 'dead').length + 1
    assert.equal(world.dialCount, dialCount, 'idle tabs dial')
    assert.ok(bytes <= 600 * tabCount, `${tabCount} idle tabs send ${bytes} bytes`)
    assert.ok(timers <= 1_000 * tabCount, `${tabCount} idle tabs set ${timers} timers`)
  }

  get #link(): string {
    return [...this.#links].at(-1) ?? ''
  }

  #stopSoon(tab: SimTab): void {
    const fault = this.world.chance.pick(faults)
    let steps = this.world.chance.whole(1, 40)
    tab.thread.onStep = () => --steps === 0 && tab[fault]()
  }
}
