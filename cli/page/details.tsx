/**
 * Shows one name in a dialog: its whole value, its expiry, and which peers hold it. With write
 * access, the dialog edits and deletes it.
 */
import type { JSX } from 'preact'
import { useContext, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { deletableKinds, paths, type KindName } from '../common/kinds.js'
import type { Row } from '../http/routes/status.js'
import { post, remove, type Removed } from './api.js'
import { Confirm } from './confirm.js'
import { Editor, type Held } from './editors.js'
import { Holders } from './explain.js'
import { Foreign, jsonOf, plain, Whole } from './foreign.js'
import { Identities } from './identities.js'
import { isOthers, PeopleContext, piecesOf } from './people.js'
import { usePolled } from './polled.js'
import { clock, fromNow } from './rates.js'

/** The elements of a set that are added to the list at a time. */
const elementsStep = 200

export const ownersOnly =
  'Only the owner can change or delete this. To drop all data of the owner here, block it in the follow file.'

export type Title = Pick<Row, 'kind' | 'name' | 'spans'>

/** `removal` says how the name has gone; null if it has not. */
type DetailsProps = { base: string; title: Title; writable: boolean; onClose: (removal: string | null) => void }

/** The browser moves the focus into a modal dialog, closes it on Escape, and restores the focus. */
export function Details({ base, title, writable, onClose }: DetailsProps): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null)
  const removal = useRef<string | null>(null)
  const people = useContext(PeopleContext)
  useLayoutEffect(() => dialog.current?.showModal(), [])
  const onDeleted = (answer: Removed): Removed => {
    if (answer.kept !== undefined) return answer
    removal.current = answer.deleted === false ? 'was not there' : answer.deleted === true ? 'deleted' : 'cleared'
    dialog.current?.close()
    return answer
  }
  const isWritable = writable && !isOthers(title.name, people)
  const identities = <Identities path={pathOf(base, title, { byIdentity: '1' })} />
  return (
    <dialog class="details" ref={dialog} aria-labelledby="detailed" onClose={() => onClose(removal.current)}>
      <form method="dialog" class="title">
        <h2 id="detailed">
          <span class="kind">{title.kind}</span> <Foreign text={title.name} />
        </h2>
        <button type="submit">Close</button>
      </form>
      {piecesOf(title.name, people).length > 1 && (
        <p class="about">
          <code class="line">
            <Whole text={title.name} />
          </code>
        </p>
      )}
      {Object.hasOwn(paths, title.kind)
        ? <Value base={base} title={title} writable={isWritable} onDeleted={onDeleted} />
        : <p class="empty">This host replicates that kind, but cannot read it.</p>}
      {writable && !isWritable && <p class="empty">{ownersOnly}</p>}
      {/* `store.explain` knows no windows. */}
      {title.kind !== 'window' && <Holders base={base} kind={title.kind} name={title.name} ifSigned={identities} />}
    </dialog>
  )
}

/** The name is in the query: in a path, browsers remove `..` and some proxies decode slashes. */
function pathOf(base: string, { kind, name }: Title, more: Record<string, string> = {}): string {
  const query = new URLSearchParams({ name, ...(kind === 'counter:bigint' ? { numbers: 'bigint' } : {}), ...more })
  return `${base}/${paths[kind as KindName]}?${query}`
}

function Value(
  { base, title, writable, onDeleted }: Omit<DetailsProps, 'onClose'> & { onDeleted: (answer: Removed) => Removed }
): JSX.Element {
  const { kind, name, spans = [{ spanMs: 60_000 }] } = title
  const path = pathOf(base, title)
  const [writes, setWrites] = useState(0)
  const { answer, fault } = usePolled<Held>(path, writes)
  const write = async (body: object | string): Promise<Removed> => {
    const written = await post<Removed>(path, body)
    setWrites((n) => n + 1)
    return written
  }
  if (answer === null) return <p class={fault === '' ? 'empty' : 'fault'}>{fault || 'Asking the host…'}</p>
  const isExpiring = kind.startsWith('expiring-')
  return (
    <>
      {kind === 'window'
        ? spans.map(({ spanMs }) => <Span key={spanMs} path={pathOf(base, title, { spanMs: `${spanMs}` })} spanMs={spanMs} />)
        : kind === 'set'
        ? <Elements elements={answer.value as string[]} onRemove={writable ? (one) => write({ delete: [one] }) : null} />
        : <Formatted kind={kind} held={answer} />}
      {answer.expire !== undefined
        ? <p class="expiry">Expires {fromNow(answer.expire)}, at {clock(answer.expire)}.</p>
        : !isExpiring && kind !== 'window' && <p class="expiry">Does not expire.</p>}
      {fault !== '' && <p class="fault" role="alert">{fault}</p>}
      {writable && (
        <div class="editing">
          <Editor kind={kind} held={answer} onWrite={write} />
          {(isExpiring || deletableKinds.includes(kind as KindName)) && (
            <Confirm text="Delete…" onConfirm={() => (isExpiring ? write({ clear: true }) : remove(path)).then(onDeleted)}>
              Delete the {kind}{' '}
              <b>
                <Foreign text={name} />
              </b>?
            </Confirm>
          )}
        </div>
      )}
    </>
  )
}

function Formatted({ kind, held: { value, written, granted } }: { kind: string; held: Held }): JSX.Element {
  if (written === false) return <p class="empty">It has no value.</p>
  if (written === true) return <pre class="whole" tabIndex={0} role="region" aria-label="Value">{jsonOf(value)}</pre>
  if (kind !== 'budget') return <p class="whole number">{kind === 'distinct' && 'about '}{figure(value)}</p>
  const { left, available } = value as { left: number; available: number }
  return (
    <p class="whole number">
      {figure(left)} <small>left of {figure(granted)}; this host can spend {figure(available)} now</small>
    </p>
  )
}

function Span({ path, spanMs }: { path: string; spanMs: number }): JSX.Element {
  const { answer } = usePolled<Held>(path)
  return (
    <p class="whole number">
      {answer === null ? '…' : figure(answer.value)} <small>in {figure(spanMs / 1_000)} s</small>
    </p>
  )
}

function Elements(
  { elements, onRemove }: { elements: string[]; onRemove: ((element: string) => Promise<Removed>) | null }
): JSX.Element {
  const [shown, setShown] = useState(elementsStep)
  return (
    <div class="whole" tabIndex={0} role="region" aria-label="Value">
      <small>{figure(elements.length)} {elements.length === 1 ? 'element' : 'elements'}</small>
      <ul class="elements">
        {elements.toSorted().slice(0, shown).map((element) => (
          <li key={element}>
            <Foreign text={element} />
            {onRemove !== null && (
              <Confirm text="remove" label={`remove ${plain(element)}`} onConfirm={() => onRemove(element)}>
                Remove the element{' '}
                <b>
                  <Foreign text={element} />
                </b>?
              </Confirm>
            )}
          </li>
        ))}
      </ul>
      {elements.length > shown && <button type="button" onClick={() => setShown(2 * shown)}>Show more</button>}
    </div>
  )
}

/** The value of a bigint counter is a string of digits. */
function figure(value: unknown): string {
  return (typeof value === 'string' ? BigInt(value) : Number(value)).toLocaleString('en')
}
