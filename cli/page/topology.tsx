/**
 * Draws the network: hosts on a ring, and links coloured by state and as thick as their traffic.
 */
import { useContext, useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { JSX, SVGAttributes } from 'preact'
import { ownerOf } from '../../lib/protocol/signed/identity.js'
import { Foreign, plain } from './foreign.js'
import { labelled, pointsOf, type Line, type LinkState, type Picture, type Point } from './graph-layout.js'
import { PeopleContext, shortened, type People } from './people.js'
import { perSecond } from './rates.js'
import { ChangeAnimation } from './change-animation.js'

const linePx = 18
const personCharsMax = 10

const stateTexts: Record<LinkState, string> = {
  live: 'in sync',
  catching: 'catching up',
  silent: 'silent',
  away: 'no link',
  cut: 'cut'
}

type Actions = {
  /** Switches the page to another host. Only a demo can do that. */
  onHost?: ((name: string) => void) | undefined
  onLine?: ((line: Line) => void) | undefined
}

export function Topology({ picture, onHost, onLine }: { picture: Picture } & Actions): JSX.Element {
  const frame = useRef<HTMLDivElement>(null)
  const people = useContext(PeopleContext)
  const { area, radius, points, labels } = useLayout(picture, useWidth(frame), people)
  const layer = useRef<SVGGElement>(null)
  const animation = useRef<ChangeAnimation | null>(null)
  useEffect(() => {
    if (layer.current !== null) animation.current = new ChangeAnimation(layer.current)
    return () => animation.current?.stop()
  }, [])
  useEffect(() => animation.current?.show(picture.lines, points, 250), [picture])
  const isPressed = onHost !== undefined || onLine !== undefined
  return (
    <div class="topology" ref={frame}>
      <svg
        viewBox={`0 0 ${area.x} ${area.y}`}
        role={isPressed ? 'group' : 'img'}
        aria-label={isPressed ? 'Network' : 'Network: the hosts that are listed under Peers'}
      >
        {picture.farLinks.map(([a, b]) => <FarLink key={`${a}\n${b}`} a={a} b={b} points={points} />)}
        {picture.lines.map((line) => <Cable key={`${line.a}\n${line.b}`} line={line} points={points} onLine={onLine} />)}
        <g ref={layer} />
        {picture.dots.map(({ name, state, note }) => {
          const { x, y } = points.get(name) ?? { x: 0, y: 0 }
          const text = `${plain(shortened(name, people))}${note === '' ? '' : `: ${note}`}`
          return (
            <g
              key={name}
              class={`host ${state}`}
              data-host={name}
              transform={`translate(${x} ${y})`}
              {...pressed(onHost && (() => onHost(name)), text)}
            >
              <title>{text}</title>
              <circle r={radius} />
            </g>
          )
        })}
      </svg>
      {[...labels].map(([name, box]) => (
        <span
          key={name}
          class="label"
          aria-hidden="true"
          style={{ left: `${box.x}px`, top: `${box.y}px`, width: `${box.width}px` }}
        >
          <Foreign text={labelOf(name, people)} />
        </span>
      ))}
    </div>
  )
}

type Layout = { area: Point; radius: number; points: ReturnType<typeof pointsOf>; labels: ReturnType<typeof labelled> }

/** Places the hosts and their labels. They move only when the names or the width change. */
function useLayout(picture: Picture, width: number, people: People | null): Layout {
  const names = picture.dots.map(({ name }) => name).join('\n')
  const { length } = picture.dots
  const area = { x: width, y: length <= 2 ? 130 : length <= 12 ? 270 : 340 }
  const radius = Math.max(6, Math.min(18, 200 / length))
  const [points, labels] = useMemo(() => {
    const all = picture.dots.map(({ name }) => name)
    const sizeOf = (name: string): { width: number; height: number } =>
      sizeIn(plain(labelOf(name, people)), people === null ? Math.max(110, width / 5) : Infinity)
    const beside = Math.max(...all.map((name) => sizeOf(name).width)) + 4
    const found = pointsOf(all, area, { x: radius + (beside + radius < width / 4 ? beside : 8), y: radius + linePx + 8 })
    return [found, labelled(found, radius, area, sizeOf)]
  }, [names, width, people])
  return { area, radius, points, labels }
}

/** Tracks the width of an element. */
function useWidth(element: { current: HTMLElement | null }): number {
  const [width, setWidth] = useState(640)
  useLayoutEffect(() => {
    const read = (): void => setWidth(Math.max(200, element.current?.clientWidth ?? 0))
    const watcher = new ResizeObserver(read)
    if (element.current !== null) watcher.observe(element.current)
    read()
    return () => watcher.disconnect()
  }, [])
  return width
}

/** At a pub, a label has only the start of the person's name. The list of peers has the rest. */
function labelOf(host: string, people: People | null): string {
  if (people === null) return host
  const chars = [...shortened(ownerOf(host) ?? host, people)]
  return chars.length <= personCharsMax ? chars.join('') : `${chars.slice(0, personCharsMax - 1).join('')}…`
}

const measure = document.createElement('canvas').getContext('2d')

/** Returns the size of a name wrapped at `widthMax` pixels. It may break at any character. */
function sizeIn(name: string, widthMax: number): { width: number; height: number } {
  const { fontSize, fontFamily } = getComputedStyle(document.body)
  // The computed `font` is empty in forced-colours mode.
  if (measure !== null) measure.font = `${fontSize} ${fontFamily}`
  const whole = Math.ceil(measure?.measureText(name).width ?? 0) + 2
  const lines = Math.max(1, Math.ceil(whole / (widthMax - 12)))
  return { width: lines === 1 ? whole : widthMax, height: lines * linePx }
}

function FarLink({ a, b, points }: { a: string; b: string; points: ReadonlyMap<string, Point> }): JSX.Element | null {
  const [from, to] = [points.get(a), points.get(b)]
  if (from === undefined || to === undefined) return null
  return (
    <line class="wire far" data-link={`${a}-${b}`} x1={from.x} y1={from.y} x2={to.x} y2={to.y}>
      <title>{`${plain(a)} – ${plain(b)}`}</title>
    </line>
  )
}

function Cable(
  { line, points, onLine }: { line: Line; points: ReadonlyMap<string, Point>; onLine: Actions['onLine'] }
): JSX.Element | null {
  const rate = perSecond(`cable ${line.a}\n${line.b}`, line.bytes)
  const [a, b] = [points.get(line.a), points.get(line.b)]
  if (a === undefined || b === undefined) return null
  const trip = line.rttMs === null ? '' : `, round trip ${line.rttMs.toFixed(1)} ms`
  const text = `${plain(line.a)} – ${plain(line.b)}: ${stateTexts[line.state]}, lag ${line.lag}${trip}`
  const action = line.cuttable ? `${text}. ${line.state === 'cut' ? 'Heal' : 'Cut'} it` : text
  const ends = { x1: a.x, y1: a.y, x2: b.x, y2: b.y }
  return (
    <g
      class={`cable ${line.state}`}
      data-cable={`${line.a}-${line.b}`}
      {...pressed(line.cuttable && onLine ? () => onLine(line) : undefined, action)}
    >
      <title>{action}</title>
      <line class="reach" {...ends} />
      <line class="wire" {...ends} stroke-width={2 + Math.min(7, Math.log2(1 + rate / 1_000))} />
    </g>
  )
}

/** Returns the attributes that make an element clickable, by mouse and by keyboard. */
function pressed(action: (() => void) | undefined, label: string): SVGAttributes<SVGGElement> {
  if (action === undefined) return {}
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' && event.key !== ' ') return
    event.preventDefault()
    action()
  }
  // SVG attributes are case-sensitive: `tabIndex` would be ignored.
  return { 'aria-label': label, role: 'button', tabindex: 0, onClick: action, onKeyDown }
}
