/**
 * Checks that a page lists who is online, and the values that have not expired yet.
 */
import type { Screen } from './screen.js'
import type { Stage } from './stage.js'

/** A hub drops the presence of a silent page after a minute, and that of a hub that is gone expires after two. */
const [silentMs, expiredMs] = [70_000, 130_000]

export function checkPresence(stage: Stage, screen: Screen): void {
  const { now, fleet } = stage
  const list = screen.liveList('online/')
  if (list === null || fleet.calmMs < 5_000 || now < Math.max(stage.hubClockSetAt, stage.repeatsUntil) + expiredMs) return
  for (const { name, presence: { isOn, since }, liveMs, endedAt, hasLostLine, client } of stage.tabs) {
    const times = list.filter(([, who]) => who === name).length
    const steadyMs = client.coherent ? Math.min(liveMs, now - since) : 0
    const least = isOn && steadyMs > 4_000 ? 1 : 0
    const lingerMs = fleet.wasTroubled ? expiredMs : hasLostLine ? silentMs : 6_000
    const most = endedAt < now - lingerMs ? 0 : steadyMs < lingerMs ? Infinity : Number(isOn)
    if (times < least || times > most) stage.fail('presence', `${screen.tab.name} lists ${name} ${times} times`)
  }
}

export function checkExpiry(stage: Stage, screen: Screen): void {
  const { now, ledger } = stage
  const list = screen.liveList('temporary/')
  if (list === null || stage.hubClockSetAt > -Infinity) return
  for (const entry of ledger.all.filter(({ expiresAt, isMisdated }) => expiresAt < Infinity && !isMisdated)) {
    const isListed = list.some(([name]) => name === entry.deed.name)
    const isLate = isListed && entry.state === 'confirmed' && now > entry.expiresAt + 5_000
    const isEarly = !isListed && entry.spreadAt < now - 3_000 && !entry.mayBeLost && now < entry.expiresAt - ledger.slackMs
    if (isLate || isEarly) stage.fail('expiry', `${screen.tab.name} ${isLate ? 'still lists' : 'lacks'} ${entry}`)
  }
}
