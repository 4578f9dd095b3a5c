/**
 * Shows untrusted text. Control and direction characters are escaped, and the text cannot reorder
 * its surroundings.
 */
import type { JSX } from 'preact'
import { useContext } from 'preact/hooks'
import { plain as harmless } from '../common/escape.js'
import { nameOf, PeopleContext, piecesOf, shortOf } from './people.js'

/** Also escapes leading and trailing spaces, because "calls" and "calls " are different names. */
export function plain(text: string): string {
  return harmless(text).replace(/^ +| +$/g, (spaces) => '\\u0020'.repeat(spaces.length))
}

/** Formats a value as indented JSON. Its escapes are those of JSON, so parsing returns the value. */
export function jsonOf(value: unknown): string {
  return JSON.stringify(value, null, 2).split('\n').map(harmless).join('\n')
}

/** At a pub, each identity is shown short, after its name. A frame tells that from text which imitates it. */
export function Foreign({ text }: { text: string }): JSX.Element {
  const pieces = piecesOf(plain(text), useContext(PeopleContext))
  if (pieces.length === 1) return <Whole text={text} />
  return (
    <bdi dir="ltr">
      {pieces.map((piece, i) => (i % 2 === 1 ? <Person key={i} identity={piece} /> : <Escaped key={i} text={piece} />))}
    </bdi>
  )
}

function Person({ identity }: { identity: string }): JSX.Element {
  const name = nameOf(identity, useContext(PeopleContext))
  return (
    <>
      <span class="person" title={identity}>
        {name !== '' && (
          <>
            <Whole text={name} />
            {' '}
          </>
        )}
        <span class="key">{shortOf(identity)}</span>
      </span>
      <wbr />
    </>
  )
}

/** Shows a text without shortening its identities. */
export function Whole({ text }: { text: string }): JSX.Element {
  return <Escaped text={plain(text)} />
}

function Escaped({ text }: { text: string }): JSX.Element {
  // An escape always reads from left to right, even inside right-to-left text.
  const pieces = text.split(/(\\u[\da-f]{4})/)
  return <bdi>{pieces.map((piece, i) => (i % 2 === 0 ? piece : <bdi key={i} class="sign">{piece}</bdi>))}</bdi>
}
