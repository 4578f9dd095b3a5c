/**
 * Plays a random history of real clients and real hubs in virtual time, and checks what the manual promises.
 *
 * The checks use only public calls. They run whenever a page shows a new value, before each step,
 * and every second. In the end all trouble stops, and every hub must have each write that is due.
 */
import { Chance } from '../../../../addons/sim/chance.js'
import { Storage } from '../storage.js'
import { actions, troubles, writes } from './actions.js'
import { judge } from './judge.js'
import { checkExpiry, checkPresence } from './lifetimes.js'
import { spanMsMax } from './scenes.js'
import { Screen, valueAt } from './screen.js'
import { scriptOf, type Script, type Step } from './script.js'
import { kinds, names, Stage } from './stage.js'
import { Tab, type Device } from './tab.js'

/** Returns the faults of the history with this seed. Each begins with the name of its rule, and a colon. */
export function clientHistory(seed: number): Promise<string[]> {
  return play(scriptOf(seed))
}

/** Returns the faults of a script. `print` gets each step and each event. */
export async function play(script: Script, print?: (line: string) => void): Promise<string[]> {
  const stage = new Stage(script, print)
  const history = new History(stage)
  const { emitWarning } = process
  process.emitWarning = (warning) => history.noteWarning(String(warning))
  try {
    await history.play()
  } catch (error) {
    stage.fail('error', (error as Error).stack ?? String(error))
  } finally {
    process.emitWarning = emitWarning
  }
  return [...stage.faults].map(([rule, text]) => `${rule}: ${text}`)
}

class History {
  readonly #devices: Device[]
  /** The page in each place. The first and the third place are on the same device. */
  readonly #screens: Screen[] = []
  #hasWarnedOfWait = false
  #isOver = false

  constructor(private readonly stage: Stage) {
    this.#devices = [0, 1, 2].map((number) => deviceOf(stage, number))
  }

  async play(): Promise<void> {
    const { stage, stage: { script, world } } = this
    stage.fleet.start()
    await world.run(200)
    for (let place = 0; place < script.tabs; place += 1) this.#open(place)
    this.#checkEverySecond()
    for (const step of script.steps) {
      if (step.afterMs > 0 || !(step.action in writes)) await world.run(step.afterMs)
      if (step.waitsFor !== undefined) await this.#waitFor(step.waitsFor, this.#screenOf(step).tab)
      const leaving = this.#take(step)
      if (leaving instanceof Promise) await leaving
    }
    await this.#heal()
    await this.#checkHubs()
    await this.#closeAll()
  }

  noteWarning(text: string): void {
    this.stage.say(`a warning: ${text}`)
    this.#hasWarnedOfWait ||= text.includes('settled()')
  }

  get #tabs(): Tab[] {
    return this.#screens.map(({ tab }) => tab)
  }

  #open(place: number): void {
    const { stage } = this
    const screen = this.#screens[place] = new Screen(stage, new Tab(stage, this.#devices[[0, 1, 0, 2][place] ?? 0] as Device))
    const chance = new Chance(stage.script.seed + stage.tabs.length)
    for (const topic of screen.topics) if (chance.odds(0.7)) screen.toggle(topic)
    if (chance.odds(0.3)) screen.tab.togglePresence()
  }

  #screenOf({ tab }: Step): Screen {
    return this.#screens[tab % this.#screens.length] as Screen
  }

  /** Returns a promise if the step takes several turns. */
  #take(step: Step): unknown {
    const [{ stage }, { action, spanMs, seed }, screen] = [this, step, this.#screenOf(step)]
    const { tab } = screen
    if (!tab.isRunning) return
    const reopen = (ms: number): void => stage.after(ms, () => this.#open(this.#screens.indexOf(screen)))
    if (!(action in writes)) {
      stage.say(`${action} at ${tab.name}, for ${spanMs} ms`)
      stage.troubledUntil = Math.max(stage.troubledUntil, stage.now + spanMs)
    }
    tab.device.isTroubled ||= action in troubles
    stage.fleet.review()
    this.#check(screen)
    return actions[action]({ stage, tab, screen, chance: new Chance(seed), spanMs, reopen })
  }

  async #waitFor(what: NonNullable<Step['waitsFor']>, tab: Tab): Promise<void> {
    const { world, world: { clock } } = this.stage
    const [{ link }, endAt] = [tab, clock.now() + 10_000]
    const countOf = (): number => (what === 'answer' ? tab.traffic.answers : tab.traffic.writes)
    for (let count = countOf(); clock.now() < endAt && countOf() === count;) {
      await world.run(Math.min(clock.nextAt, endAt) - clock.now())
      if (what === 'resend' && tab.link === link) count = countOf()
    }
  }

  #checkEverySecond(): void {
    if (this.#isOver) return
    this.stage.fleet.review()
    for (const screen of this.#screens) this.#check(screen)
    this.stage.after(1_000, () => this.#checkEverySecond())
  }

  #check(screen: Screen): void {
    if (!screen.tab.isRunning) return
    screen.tab.review()
    screen.check()
    checkPresence(this.stage, screen)
    checkExpiry(this.stage, screen)
  }

  /** Lets all trouble end, and each user log in again, until no write is pending. */
  async #heal(): Promise<void> {
    const { stage, stage: { world } } = this
    await world.run(0)
    await this.#untilIdle(spanMsMax + Math.max(0, stage.repeatsUntil - stage.now))
    stage.say('all trouble has ended')
    await this.#finishWrites()
    for (let round = 0; round < 2 && this.#devices.some(({ hasChangedUser }) => hasChangedUser); round += 1) {
      for (const device of this.#devices) device.user = device.users[round] as string
      for (const tab of this.#tabs) tab.reconnect()
      await this.#finishWrites()
    }
  }

  /** Waits until no write is pending, and no page or hub is away, but at most `ms`. */
  async #untilIdle(ms: number): Promise<void> {
    const { stage, stage: { world, fleet } } = this
    const isIdle = (tab: Tab): boolean =>
      tab.liveMs > 8_000 && tab.client.status.value.pending === 0 && tab.device.storage?.hasWrites !== true
    for (const endAt = stage.now + ms; stage.now < endAt;) {
      await world.run(2_000)
      if (stage.now > stage.troubledUntil && fleet.calmMs > 8_000 && this.#tabs.every(isIdle)) return
    }
  }

  /** A write may only wait for a hub that has retired, if its page could not hear, or store, what that hub has taken. */
  async #finishWrites(): Promise<void> {
    const { stage, stage: { fleet } } = this
    const waiting = (): Tab[] => this.#tabs.filter(({ client }) => client.status.value.pending > 0)
    const mayWait = ({ device }: Tab): boolean =>
      (device.isTroubled || fleet.wasTroubled) &&
      stage.tabs.some((tab) => tab.device === device && fleet.retired.some((hub) => tab.hubs.has(hub)))
    await this.#untilIdle(100_000)
    for (const tab of waiting())
      if (!mayWait(tab) || !this.#hasWarnedOfWait) stage.fail('stall', `${tab.name} has pending writes`)
    for (let days = 0; days < 3 && waiting().length > 0; days += 1) {
      stage.say('a day passes')
      stage.skipDay()
      await this.#untilIdle(140_000)
    }
    for (const tab of waiting()) stage.fail('stall', `${tab.name} has pending writes after three days`)
  }

  async #checkHubs(): Promise<void> {
    const { stage, stage: { world, fleet, ledger } } = this
    for (const hub of fleet.hubs) void hub.load()
    await world.run(4_000)
    for (const entry of ledger.all.filter(({ state, isLeft, at, tab }) =>
      state === 'open' && !(isLeft && at <= Number(tab?.device.failsUntil))
    ))
      stage.fail('stall', `settled() has never resolved for ${entry}`)
    for (const [kind, name] of kinds.flatMap((kind) => names[kind].map((name) => [kind, name] as const))) {
      const values = fleet.hubs.map(({ store }) => (store === null ? 'no store' : valueAt(store, kind, name)))
      if (new Set(values.map(String)).size > 1) stage.fail('hubs', `the hubs differ in ${name}: ${JSON.stringify(values)}`)
      judge(ledger, kind, name, values[0], {
        whyDue: ({ state }) => (state === 'unsure' ? null : 'was confirmed or kept'),
        mayBePending: () => false,
        mayMissEmptying: () => false,
        mayShowTwice: () => false,
        mayShowRefused: () => false,
        fail: (rule, text) => stage.fail(rule, `the hub ${text}`)
      })
    }
  }

  async #closeAll(): Promise<void> {
    const { stage, stage: { world, fleet } } = this
    this.#isOver = true
    // What tabs have stored for a cached page stays for a day if that page is gone.
    if (this.#devices.some(({ storage }) => storage?.size)) {
      stage.skipDay()
      await world.run(35_000)
    }
    for (const tab of this.#tabs) tab.close()
    await world.run(5_000)
    for (const { name, storage } of this.#devices) {
      if (storage?.size) stage.fail('leak', `${name} keeps ${[...storage.records.values()].join()}`)
    }
    for (const hub of fleet.hubs) void hub.close().then((timers) => timers > 0 && stage.fail('leak', `${hub.host} has timers`))
    await world.run(70_000)
    for (const { host } of fleet.hubs.filter(({ state }) => state !== 'down')) stage.fail('stall', `${host} does not close`)
  }
}

/** The third device has no `keep`, like an app. */
function deviceOf({ world, script }: Stage, number: number): Device {
  const users = [`ann${number}`, `bob${number}`] as const
  const storage = script.hasKeep && number < 2 ? new Storage(world.clock, () => script.storageMs) : undefined
  const past = { hasChangedUser: false, failsUntil: -Infinity, repeatsUntil: -Infinity, isTroubled: false }
  return {
    name: `device${number}`,
    storage,
    users,
    user: users[0],
    aheadMs: number === 0 ? script.skewMs : 0,
    offlineUntil: 0,
    ...past
  }
}
