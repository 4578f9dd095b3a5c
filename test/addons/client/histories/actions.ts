/**
 * Defines what a step of a history can do: a page's calls, and the faults of lines, pages, hubs and clocks.
 */
import type { Chance } from '../../../../addons/sim/chance.js'
import type { Hub } from './hub.js'
import type { Deed, Kind } from './ledger.js'
import type { Screen } from './screen.js'
import { hourMs } from './script.js'
import { kinds, names, type Stage } from './stage.js'
import type { Tab } from './tab.js'

export type Context = {
  stage: Stage
  tab: Tab
  screen: Screen
  chance: Chance
  /** How long the step's trouble lasts. */
  spanMs: number
  /** Opens a new page in the place of this one. */
  reopen(afterMs: number): void
}

type Actions = Record<string, (context: Context) => unknown>

/** A counter has room for this many digits in base 4. */
const digitsMax = 25

function digitsOf({ stage }: Context, name: string): number {
  return stage.ledger.of(name).filter(({ deed }) => deed.action === 'increment').length
}

/** Chooses a name. A counter that has no digit left is not chosen while there is another. */
function nameOf(context: Context, kind: Kind): string {
  const usable = names[kind].filter((name) => digitsOf(context, name) < digitsMax)
  return (context.stage.script.hasFewNames ? usable[0] : context.chance.pick(usable)) ?? names[kind][0]
}

function incrementOf(context: Context): Deed & { detail: number } | null {
  const name = nameOf(context, 'counter')
  const digit = digitsOf(context, name)
  return digit < digitsMax
    ? { kind: 'counter', name, action: 'increment', detail: (name === 'counter/down' ? -1 : 1) * 4 ** digit }
    : null
}

function increment(context: Context): void {
  const deed = incrementOf(context)
  if (deed !== null) context.tab.write(deed, (client) => client.counter(deed.name).increment(deed.detail))
}

/** A write to a register gets a later date than the value that the page shows, even if that date is wrong. */
function overwrite({ stage, tab, screen }: Context, deed: Deed, call: Parameters<Tab['write']>[1]): void {
  const overwrites = screen.writerOf(deed.name)
  const entry = Object.assign(tab.write(deed, call), { overwrites })
  entry.isMisdated ||= stage.ledger.of(deed.name).some(({ isMisdated }) => isMisdated)
}

function write(context: Context, word: string): void {
  const [name, detail] = [nameOf(context, 'register'), `${word}${context.stage.ledger.all.length + 1}`]
  overwrite(context, { kind: 'register', name, action: 'write', detail }, (client) => client.register(name).write(detail))
}

function edit({ tab }: Context, action: 'add' | 'remove', name: string, detail: string): void {
  tab.write({ kind: 'set', name, action, detail }, (client) => client.set(name)[action === 'add' ? 'add' : 'delete'](detail))
}

/** Steps of this table that follow each other without a pause run in one turn. */
export const writes = {
  increment,
  write: (context) => write(context, 'value'),
  clear(context) {
    const name = nameOf(context, 'register')
    overwrite(context, { kind: 'register', name, action: 'clear' }, (client) => client.register(name).clear())
  },
  add(context) {
    const { chance, stage } = context
    edit(context, 'add', nameOf(context, 'set'), chance.pick(['x', `element${stage.ledger.all.length + 1}`]))
  },
  remove(context) {
    const name = nameOf(context, 'set')
    const newest = context.stage.ledger.of(name).filter(({ isRemoval }) => !isRemoval).at(-1)?.deed.detail ?? 'x'
    edit(context, 'remove', name, context.chance.pick(['x', String(newest), String(newest)]))
  },
  delete(context) {
    const kind = context.chance.pick(kinds)
    const name = nameOf(context, kind)
    overwrite(context, { kind, name, action: 'delete' }, (client) => client.delete({ kind, name }))
  },
  writeForbidden(context) {
    if (context.chance.odds(0.5)) write(context, 'forbidden')
    else edit(context, 'add', nameOf(context, 'set'), `forbidden${context.stage.ledger.all.length + 1}`)
  },
  writeTemporary({ stage, tab, spanMs }) {
    if (!tab.hasConnected) return
    const [name, expire] = [`temporary/${stage.ledger.all.length + 1}`, tab.client.now() + spanMs]
    const deed = { kind: 'register', name, action: 'write', detail: 1 } as const
    tab.write(deed, (client) => client.register(name).write(1, { expire })).expiresAt = stage.now + spanMs
  }
} satisfies Actions

/** Prefers the hub that serves the step's page. */
function hubOf({ stage: { fleet }, tab: { link }, chance }: Context): Hub {
  return link !== null && fleet.hubs.includes(link.hub) && chance.odds(0.8) ? link.hub : chance.pick(fleet.hubs)
}

const calls = {
  here: ({ tab }) => tab.togglePresence(),
  watch: ({ screen, chance }) => screen.toggle(chance.pick(screen.topics)),
  ready({ stage, stage: { now }, tab, screen }) {
    tab.client.ready().then(() => {
      // A hub that may lack its peers' data answers with values that are not coherent.
      const isComplete = stage.fleet.isSingle || tab.client.coherent
      // The line may have ended in the instant of the last value.
      const name = tab.isRunning && isComplete && tab.link?.near.isClosed === false ? screen.unansweredSince(now) : undefined
      if (name !== undefined) stage.fail('ready', `${tab.name} is ready without ${name}`)
    }, () => {})
  },
  writeAtHub(context) {
    const { stage, stage: { now, ledger }, chance } = context
    const { store, state, process, fullUntil, hasJournal } = chance.pick(stage.fleet.hubs)
    const deed = incrementOf(context)
    if (store === null || state !== 'up' || fullUntil > -Infinity || deed === null) return
    const entry = Object.assign(ledger.add(now, null, deed), { state: 'unsure' })
    stage.say(String(entry))
    store.counter(deed.name).increment(deed.detail)
    store.settled({ peers: 0, disk: hasJournal }).then(() => {
      if (process.isRunning) entry.confirm(stage.now)
    }, () => {})
  },
  reauthorize: (context) => hubOf(context).reauthorize()
} satisfies Actions

function tabsBeside({ stage, tab: { device } }: Context): Tab[] {
  return stage.tabs.filter((tab) => tab.device === device && tab.endedAt === Infinity)
}

/** What can happen to a page, its line or its device. */
export const troubles = {
  cut({ tab, chance }) {
    const link = tab.silenceLink('both')
    if (link !== null) chance.pick([[link.near], [link.near.other], [link.near, link.near.other]]).forEach((end) => end.reset())
  },
  loseAnswers({ stage, tab, chance, spanMs }) {
    const link = tab.silenceLink('answers')
    if (chance.odds(0.7)) stage.after(spanMs, () => link?.near.reset())
  },
  loseAll: ({ tab }) => tab.silenceLink('both'),
  /** What was sent arrives late, perhaps after the page has dialled again. */
  delay: ({ tab, spanMs }) => tab.silenceLink('both', spanMs),
  /** The hub sees that its messages are not taken. */
  congest({ stage, tab, tab: { link }, spanMs }) {
    if (link === null) return
    link.connection.isFull = true
    link.troubledUntil = Math.max(link.troubledUntil, stage.now + spanMs)
    tab.loseTime()
    stage.after(spanMs, () => link.connection.drain())
  },
  goOffline(context) {
    const { stage, tab: { device }, spanMs } = context
    const tell = (event: string): void => tabsBeside(context).forEach(({ page }) => page.call(() => page.dispatch(event)))
    device.offlineUntil = Math.max(device.offlineUntil, stage.now + spanMs)
    for (const tab of tabsBeside(context)) tab.silenceLink('both')
    tell('offline')
    stage.after(spanMs, () => tell('online'))
  },
  reconnect: ({ tab }) => tab.reconnect(),
  async reload(context) {
    await context.tab.leave(true, ...Array.from({ length: context.chance.whole(0, 2) }, () => () => increment(context)))
    context.reopen(30)
  },
  async closeTab(context) {
    await context.tab.leave(false, ...context.chance.odds(0.3) ? [() => increment(context)] : [])
    context.reopen(context.spanMs)
  },
  crashTab({ tab, reopen, spanMs }) {
    tab.crash()
    reopen(spanMs)
  },
  closeClient({ tab, reopen, chance }) {
    tab.close()
    reopen(chance.pick([0, 1_500]))
  },
  cache: ({ tab, spanMs }) => tab.cache(spanMs),
  sleep(context) {
    const isLineLost = context.chance.odds(0.5)
    for (const tab of tabsBeside(context).filter(({ isRunning }) => isRunning)) {
      if (isLineLost) tab.silenceLink('both')
      tab.pause(context.spanMs)
    }
  },
  fillStorage({ stage, tab: { device }, chance, spanMs }) {
    const { storage } = device
    if (storage === undefined) return
    storage.fails = chance.pick(['put', 'always'] as const)
    device.failsUntil = Math.max(device.failsUntil, stage.now + spanMs)
    device.repeatsUntil = Math.max(device.repeatsUntil, device.failsUntil)
    stage.after(spanMs, () => storage.fails = 'never')
  },
  setPageClock({ stage, tab: { device }, chance }) {
    device.aheadMs += chance.pick([-hourMs, -20_000, -3_000, 3_000, 20_000, hourMs])
    for (const tab of stage.tabs.filter((one) => one.device === device)) {
      tab.page.options.skewMs = device.aheadMs
      tab.loseTime()
    }
  },
  changeRole({ stage: { fleet }, tab, tab: { device }, chance }) {
    if (!fleet.readers.delete(device.user)) fleet.readers.add(device.user)
    if (chance.odds(0.5)) tab.reconnect()
  },
  /** Another user logs in, as by a new cookie. The page reconnects, reloads, or does not notice. */
  async logIn(context) {
    const { tab, tab: { device }, chance } = context
    device.user = device.users.find((user) => user !== device.user) as string
    device.hasChangedUser = true
    const reaction = chance.pick(['reconnect', 'reload', 'none'])
    if (reaction === 'reconnect') tab.reconnect()
    if (reaction === 'reload') await tab.leave(true).then(() => context.reopen(30))
  }
} satisfies Actions

const hubFaults = {
  restartHub: (context) => context.stage.fleet.restart(hubOf(context), 'close', context.spanMs),
  /** The hub's own code closes it while it applies a client's write. */
  restartHubInListener(context) {
    const [{ stage, spanMs }, hub] = [context, hubOf(context)]
    const stops = names.counter.map((name) => hub.store?.counter(name).subscribe(() => stage.fleet.restart(hub, 'close', spanMs)))
    stage.after(3_000, () => stops.forEach((stop) => stop?.()))
  },
  crashHub: (context) =>
    context.stage.fleet.restart(hubOf(context), context.chance.pick(['crash', 'crash', 'power']), context.spanMs),
  restoreHub: (context) => context.stage.fleet.restore(hubOf(context), context.spanMs),
  addHub: ({ stage }) => stage.fleet.add(),
  retireHub: (context) => context.stage.fleet.retire(hubOf(context)),
  partition: ({ stage, chance, spanMs }) => stage.fleet.partition(spanMs, chance.odds(0.5)),
  fillDisk: (context) => context.stage.fleet.fillDisk(hubOf(context), Math.min(context.spanMs, 9_000)),
  setHubClock: ({ stage, chance }) => stage.setHubClocks(chance.pick([-200_000, -20_000, -3_000, 3_000, 20_000, 200_000])),
  skipDay: ({ stage }) => stage.skipDay()
} satisfies Actions

export const actions = { ...writes, ...calls, ...troubles, ...hubFaults }

export type Action = keyof typeof actions
