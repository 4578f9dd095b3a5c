/**
 * Computes rates per second from rising counters, and draws their recent history.
 */
import type { JSX } from 'preact'
import { viewMs } from '../common/limits.js'

const samplesMax = 120
const smoothMs = 1_500

type Track = { at: number; value: number; samples: number[]; rate: number }

const tracks = new Map<string, Track>()

/** Returns the smoothed rate of a counter. A counter that falls was reset. */
export function perSecond(key: string, value: number): number {
  const now = performance.now()
  const track = tracks.get(key)
  if (track === undefined) {
    tracks.set(key, { at: now, value, samples: [], rate: 0 })
    return 0
  }
  const ms = now - track.at
  if (ms < 200) return track.rate
  const rate = (Math.max(0, value - track.value) * 1_000) / ms
  const share = Math.min(1, ms / smoothMs)
  track.rate += (rate - track.rate) * share
  track.at = now
  track.value = value
  // Each sample stands for the same time, although an idle host sends fewer snapshots.
  const count = Math.min(samplesMax, Math.round(ms / viewMs))
  track.samples = [...track.samples, ...Array<number>(count).fill(track.rate)].slice(-samplesMax)
  return track.rate
}

/** Forgets all samples. Call it when the page switches to another host. */
export function forgetRates(): void {
  tracks.clear()
}

/** Shows the rate of a counter, with a chart. */
export function Rate(
  { label, name, value, shown }: { label: string; name: string; value: number; shown: (rate: number) => string }
): JSX.Element {
  const rate = perSecond(name, value)
  const samples = tracks.get(name)?.samples ?? []
  const most = Math.max(1, ...samples)
  const points = samples.map((sample, i) => (
    `${((i + samplesMax - samples.length) * 100) / (samplesMax - 1)},${27 - (sample / most) * 24}`
  )).join(' ')
  return (
    <div class="rate">
      <span class="label">{label}</span>
      <b>{shown(rate)}</b>
      <svg viewBox="0 0 100 28" preserveAspectRatio="none" aria-hidden="true">
        <polyline points={points} />
      </svg>
    </div>
  )
}

/** Formats an instant: the time, and the date unless it is today. */
export function clock(at: number): string {
  const date = new Date(at)
  const isToday = date.toDateString() === new Date().toDateString()
  return isToday ? date.toLocaleTimeString('en-GB') : date.toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })
}

const units = [['day', 86_400], ['hour', 3_600], ['minute', 60]] as const
const relative = new Intl.RelativeTimeFormat('en')

/** Formats an instant in the future, such as "in 5 minutes". */
export function fromNow(at: number): string {
  const seconds = Math.max(0, (at - Date.now()) / 1_000)
  const [unit, size] = units.find(([, one]) => seconds >= 2 * one) ?? ['second', 1]
  return relative.format(Math.round(seconds / size), unit)
}

/** Formats a number compactly, such as "1.2 k". */
export function short(n: number): string {
  if (n < 10) return n.toFixed(n === 0 || n >= 1 ? 0 : 1)
  if (n < 1_000) return n.toFixed(0)
  const step = Math.min(4, Math.floor(Math.log10(n) / 3))
  return `${(n / 1_000 ** step).toFixed(1)} ${['', 'k', 'M', 'G', 'T'][step]}`
}
