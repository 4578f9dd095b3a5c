/**
 * Tells all parts of a pub's page whose pub it is, and what the follow file calls each identity.
 */
import { createContext } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { ownerOf, type Identity } from '../../lib/protocol/signed/identity.js'
import type { NamesOfFollows } from '../http/routes/follows.js'
import type { View } from '../http/routes/page-snapshots.js'
import { get } from './api.js'

export type People = { own: Identity; names: ReadonlyMap<string, string> }

/** Null unless the host is signed. */
export const PeopleContext = createContext<People | null>(null)

/** The `@` and eight digits. */
const shortChars = 9

const retryMs = 2_000

/** Loads the names, and again whenever the pub has read its follow file. */
export function usePeople(base: string, view: View | null): People | null {
  const pub = view?.pub ?? null
  const [names, setNames] = useState<People['names']>(new Map())
  const [failures, setFailures] = useState(0)
  useEffect(() => {
    if (pub === null) return
    const abort = new AbortController()
    get<NamesOfFollows>(`${base}/follows/names`, abort.signal).then(
      (answer) => setNames(new Map(Object.entries(answer.names))),
      () => setTimeout(() => abort.signal.aborted || setFailures(failures + 1), retryMs)
    )
    return () => abort.abort()
  }, [pub?.readAt, failures])
  return useMemo(() => (pub === null ? null : { own: pub.identity, names }), [pub?.identity, names])
}

/** Splits a text. The pieces at odd places are identities; a host that is not signed knows none. */
export function piecesOf(text: string, people: People | null): string[] {
  return people === null ? [text] : text.split(/(@[A-Za-z\d+/]{43}=\.ed25519)/)
}

/** Returns an empty text if the follow file has no name for the identity. */
export function nameOf(identity: string, people: People | null): string {
  return people?.names.get(identity) ?? (identity === people?.own ? 'this pub' : '')
}

export function shortOf(identity: string): string {
  return `${identity.slice(0, shortChars)}…`
}

/** Replaces each identity in a text by its name, or else by its short form. */
export function shortened(text: string, people: People | null): string {
  return piecesOf(text, people).map((piece, i) => (i % 2 === 0 ? piece : nameOf(piece, people) || shortOf(piece))).join('')
}

/** Whether a name belongs to another identity, so that the pub can neither write nor delete it. */
export function isOthers(name: string, people: People | null): boolean {
  return people !== null && (ownerOf(name) ?? people.own) !== people.own
}
