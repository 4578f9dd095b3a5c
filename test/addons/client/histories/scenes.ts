/**
 * Writes the steps of a script: random ones, and scenes in which a fault comes at the worst moment.
 */
import type { Chance } from '../../../../addons/sim/chance.js'
import type { Action } from './actions.js'
import type { Setting, Step } from './script.js'

/** The longest trouble of a step. */
export const spanMsMax = 80_000

export const writeActions: Action[] = [
  'increment',
  'increment',
  'write',
  'add',
  'add',
  'remove',
  'remove',
  'delete',
  'writeForbidden'
]

const pageEnds: Action[] = ['crashTab', 'crashTab', 'crashTab', 'crashTab', 'reload', 'closeTab', 'cache', 'closeClient']
const misfortunes: Action[] = [...pageEnds, 'sleep', 'cut', 'logIn']

export class Author {
  /** The tab of the next steps. */
  tab = 0

  constructor(private readonly chance: Chance, private readonly setting: Setting) {}

  step(action: Action, afterMs = 0, more: Partial<Step> = {}): Step {
    const { chance, tab } = this
    const spanMs = chance.pick([30, 300, 2_000, 9_000, 25_000, spanMsMax])
    return { action, afterMs: Math.floor(afterMs), tab, spanMs, seed: chance.whole(1, 1e6), ...more }
  }

  randomSteps(length: number, calls: Action[], faults: Action[]): Step[] {
    const { chance } = this
    return Array.from({ length }, () => {
      if (chance.odds(0.4)) this.tab = chance.whole(0, 3)
      const afterMs = chance.next() * chance.pick([0, 0, 5, 50, 50, 400, 400, 3_000, 3_000, 20_000])
      return this.step(chance.pick(chance.odds(0.7) ? calls : faults), afterMs)
    })
  }

  anyScene(): Step[] {
    const { chance, setting } = this
    this.tab = chance.whole(0, 3)
    const scenes = [this.#close, this.#close, this.#outage, this.#crash, this.#repeat, this.#switch, this.#takeover]
    // The first and the third page share their storage.
    if (setting.hasKeep && setting.tabs >= 3) scenes.push(this.#return, this.#return, this.#return)
    return [this.step('increment', 8_000), ...chance.pick(scenes).call(this)]
  }

  /** A new hub starts while a page dials. Then the page's hub retires amid writes. */
  deploy(): Step[] {
    const dial = this.chance.odds(0.5) ? [this.step('reconnect')] : []
    return [this.step('addHub', 12_000), ...dial, this.step('increment', 8_000), ...this.#amidWrites('retireHub')]
  }

  /** The page's hub closes cleanly. The page has a misfortune when it sends its writes again. */
  #close(): Step[] {
    const { chance } = this
    const congestion = chance.odds(0.4) ? [this.step('congest', 0, { spanMs: 10 * this.setting.lineMs + 300 })] : []
    const close = chance.odds(0.3) ? 'restartHubInListener' : 'restartHub'
    const steps = chance.odds(0.25) ? this.deploy() : [...congestion, ...this.#amidWrites(close)]
    return [...steps, this.step(chance.pick(misfortunes), 0, { waitsFor: 'resend', spanMs: 300 })]
  }

  /** The page writes while it is offline, and has a misfortune when it sends those writes. */
  #outage(): Step[] {
    const misfortune = this.step(this.chance.pick(misfortunes), 0, { waitsFor: 'write', spanMs: 300 })
    return [this.step('goOffline', 1_000, { spanMs: 5_000 }), this.step('increment', 10), ...this.#burst(6), misfortune]
  }

  /** The hub crashes just when it has answered, or while its journal takes the last write. */
  #crash(): Step[] {
    const [writes, crash] = [this.#burst(3), this.step('crashHub', 0, { spanMs: 2_000 })]
    const moment: Partial<Step> = crash.seed % 2 === 0 ? { waitsFor: 'answer' } : { afterMs: this.setting.lineMs }
    return [...writes, { ...crash, ...moment }, ...this.#burst(2)]
  }

  /** Another page undoes writes whose answers were lost, and the first page then sends them again. */
  #repeat(): Step[] {
    const lost = [
      this.step('loseAnswers', 0, { spanMs: 9_000 }),
      this.step(this.chance.pick(['add', 'add', 'delete'])),
      this.step('add')
    ]
    this.tab += 1
    const undoing = [this.step('remove', 1_000), this.step('increment'), this.step('add')]
    return [...lost, ...undoing, ...this.chance.odds(0.5) ? [this.step('crashHub', 1_500, { spanMs: 300 })] : []]
  }

  /** The page removes what it has added at another hub, from which its new hub is cut off. It may then reload. */
  #switch(): Step[] {
    const afterMs = this.chance.pick([0, 1_500])
    const additions = [this.step('partition', 0, { spanMs: 9_000 }), this.step('add'), this.step('increment')]
    const [reconnect, remove] = [this.step('reconnect', afterMs), this.step('remove', afterMs)]
    const reload: Step[] = remove.seed % 2 === 0 ? [{ ...remove, action: 'reload', afterMs: 10 }] : []
    return [...additions, reconnect, remove, this.step('delete'), ...this.#burst(3), ...reload]
  }

  /** A page enters the cache with unanswered writes, and another page of its device starts meanwhile. */
  #takeover(): Step[] {
    this.tab = 0
    const outage = this.step(this.chance.pick(['goOffline', 'loseAnswers']), 0, { spanMs: 25_000 })
    return [outage, ...this.#burst(3), this.step('cache', 10, { spanMs: 9_000 }), this.step('reload', 2_000, { tab: 2 })]
  }

  /** A page returns from the cache, and undoes the writes that another tab has taken. That tab is slow, or its hub is cut off. */
  #return(): Step[] {
    const { chance } = this
    this.tab = 0
    const edits = (): Step[] => chance.pick<Action[]>([['add', 'increment'], ['remove', 'delete']]).map((one) => this.step(one))
    const outages = [this.step('partition', 0, { spanMs: 25_000 }), this.step('goOffline', 0, { spanMs: 300 })]
    const lending = [this.step('add'), ...edits(), this.step('cache', 10, { spanMs: 9_000 })]
    const slowly = { tab: 2, waitsFor: 'write', spanMs: chance.pick([25_000, spanMsMax]) } as const
    const delay = chance.odds(0.5) ? [this.step(chance.pick(['delay', 'sleep']), 30, slowly)] : []
    const taking = [this.step('reload', 1_000, { tab: 2 }), ...delay]
    const end = chance.odds(0.4) ? [this.step(chance.pick(pageEnds), 1_500, { spanMs: 300 })] : []
    return [...outages, ...lending, ...taking, this.step('remove', 9_000), ...edits(), ...edits(), ...end]
  }

  #amidWrites(close: Action): Step[] {
    const closing = this.step(close, this.chance.next() * this.setting.lineMs, { spanMs: 2_000 })
    return [...this.#burst(3), this.step('increment'), closing, this.step('increment'), ...this.#burst(5)]
  }

  /** Writes that follow each other faster than a hub can answer. */
  #burst(length: number): Step[] {
    const { chance, setting: { lineMs } } = this
    const tabOf = (): number => (chance.odds(0.8) ? this.tab : chance.whole(0, 3))
    return Array.from(
      { length },
      () => this.step(chance.pick(writeActions), chance.next() * lineMs * chance.pick([0, 0.3]), { tab: tabOf() })
    )
  }
}
