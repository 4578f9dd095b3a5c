/**
 * Charges, payments, jobs, quotas and reports that survive a crash, if the host has a journal.
 * docs/addons/budgets.md and docs/addons/without-redis.md give the conditions of each function.
 * Copy the functions that you need.
 */
import { renameSync, writeFileSync } from 'node:fs'
import { isGossipError, type Bus, type Counter, type Json, type Store } from 'pull-gossip'
import type { GossipNode } from 'pull-gossip/node'
import { budget, slidingWindow } from 'pull-gossip/kinds'

/** Returns whether the customer paid. Resolves when the journal has the charge. */
export async function charge(store: Store, who: string, cents: number): Promise<boolean> {
  const account = store.use(budget, who)
  // Wait for other hosts only if they can have enough.
  if (account.left < cents || !await account.spend(cents, { timeoutMs: 1_000 })) return false
  await store.settled({ disk: true })
  return true
}

/** Returns the HTTP status for a call. With 200, the call is paid once, also if it is retried. */
export async function admit(
  store: Store,
  who: string,
  call: string,
  cents: number,
  perMinute: number
): Promise<200 | 402 | 429 | 503> {
  const account = store.use(budget, who)
  const rate = store.use(slidingWindow, `rate/${who}`)
  const paid = store.register(`paid/${who}/${call}`)
  try {
    for (let tries = 0; paid.value === undefined; tries += 1) {
      if (rate.value >= perMinute) return 429
      if (account.left < cents) return 402
      if (tries === 10) return 503 // Another host holds the money.
      // If the store is full, this throws before the customer pays.
      if (account.available >= cents) paid.write(cents, { expire: Date.now() + 600_000 })
      if (account.spend(cents)) rate.add()
      else await new Promise((resolve) => setTimeout(resolve, 100))
    }
    await store.settled({ disk: true })
    return 200
  } catch (error) {
    if (isGossipError(error) && error.code !== 'ERR_OPTION') return 503 // Full disk, or shutdown.
    throw error
  }
}

/** Grants a payment once, also if it is reported again. Call it at one host only. */
export async function topUp(store: Store, who: string, payment: string, cents: number): Promise<void> {
  const payments = store.set(`payments/${who}`)
  payments.add(JSON.stringify([payment, cents]))
  const paid = payments.values().reduce((sum, one) => sum + (JSON.parse(one) as [string, number])[1], 0)
  const account = store.use(budget, who)
  if (paid > account.granted) account.grant(paid - account.granted)
  await store.settled({ disk: true })
}

/** Runs the jobs of the bus in order. A job stays in the store until it is done. */
export function work(store: Store, bus: Bus, run: (job: Json) => Promise<void>): void {
  const todo = `todo/${store.host}/`
  let last = Promise.resolve()
  const add = (name: string): void => {
    last = last.then(async () => {
      const job = store.register(name).value
      if (job === undefined) return
      await run(job)
      store.register(name).clear()
    })
  }
  for (const { name } of store.names(todo)) add(name) // Jobs from before a restart.
  bus.on('job', (id = null, job = null) => {
    const name = `${todo}${String(id)}`
    store.register(name).write(job, { expire: Date.now() + 7 * 86_400_000 })
    add(name)
  })
}

/** Gives the job in a register to one worker, and to the next after a timeout. */
export async function assign(boss: GossipNode, name: string, timeoutMs: number): Promise<void> {
  const job = boss.store.register(name)
  for (let turn = Math.floor(Math.random() * 1_000); job.value !== undefined; turn += 1) {
    const workers = boss.peers().filter(({ host, connected }) => connected && host.startsWith('worker'))
    try {
      await boss.ask(workers[turn % workers.length]?.host ?? '', job.value, { timeoutMs })
      job.clear()
    } catch (error) {
      if (isGossipError(error) && error.code === 'ERR_CLOSED') return
      await new Promise((resolve) => setTimeout(resolve, 100)) // No worker is there, or it failed.
    }
  }
}

/** Writes the counts under a prefix to a CSV file, atomically. */
export async function report(store: Store, prefix: string, file: string): Promise<void> {
  while (!store.coherent) await new Promise((resolve) => store.once('coherent', () => resolve(null)))
  const lines: string[] = []
  for await (const { name, value } of store.entries(prefix)) {
    lines.push(`"${name.slice(prefix.length).replaceAll('"', '""')}",${String(value)}\n`)
  }
  writeFileSync(`${file}.part`, lines.join(''))
  renameSync(`${file}.part`, file)
}

/** Grants each customer the limit of a day. Safe to repeat, at one host only. */
export function openDay(store: Store, day: string, limit: number): void {
  const expire = Date.parse(day) + 2 * 86_400_000
  for (const who of store.set('customers').values()) {
    const quota = store.use(budget, `calls/${day}/${who}`)
    if (quota.granted === 0) quota.grant(limit, { expire })
  }
}

/** Sums the counters `NAME/HOUR` into `NAME`. Hours older than a day are merged, and expire. */
export function addUp(store: Store, name: string, now = Date.now()): void {
  const hourMs = 3_600_000
  const last = Math.floor(now / hourMs) - 24
  const past = store.register(name)
  const [upto, before] = (past.value ?? [0, 0]) as [number, number]
  let [sum, recent] = [before, 0]
  const over: Counter<number>[] = []
  for (const { name: hourly } of store.names(`${name}/`)) {
    const hour = Number(hourly.slice(name.length + 1))
    const counter = store.counter(hourly)
    if (hour > last) recent += counter.value
    else over.push(counter)
    if (hour > upto && hour <= last) sum += counter.value
  }
  if (last > upto) past.write([last, sum])
  for (const counter of over) if (counter.expire === null) counter.extend(now + hourMs)
  const total = store.counter(name)
  total.increment(sum + recent - total.value)
}
