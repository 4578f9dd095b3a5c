/**
 * Shows the data of a host: the tree of folders, the names of one folder, and one name's dialog.
 */
import { useContext, useRef, useState } from 'preact/hooks'
import type { JSX } from 'preact'
import { ownerOf } from '../../lib/protocol/signed/identity.js'
import { deletableKinds, type KindName } from '../common/kinds.js'
import { remove, type Removed } from './api.js'
import { Confirm } from './confirm.js'
import { Details, ownersOnly, type Title } from './details.js'
import { Folders } from './folders.js'
import { Foreign } from './foreign.js'
import { NameList, useNames } from './name-list.js'
import { isOthers, PeopleContext } from './people.js'
import { isByValue, queryOf, SearchFields, useSearch, type Search } from './search.js'
import { useCount, Writer } from './writer.js'

type ValuesProps = { base: string; changes: number; names: number; writable: boolean; gone: boolean }

export function Values({ base, changes, names, writable, gone }: ValuesProps): JSX.Element {
  const [search, setSearch] = useSearch()
  const [opened, setOpened] = useState<Title | null>(null)
  const [outcome, count, setOutcome] = useCount(base)
  const box = useRef<HTMLDivElement>(null)
  const list = useNames(base, search, box, { changes, gone, outcome })
  const { found, fault } = list
  const { prefix, search: text, kind } = search
  const isFiltered = found !== null && !isByValue(search) && `${prefix}${text}${kind}` !== ''
  /** The focused button is about to vanish with its name. */
  const afterDeletion = (name: string, value: string): void => {
    setOutcome({ name, value })
    box.current?.focus()
  }
  return (
    <section class="panel values" aria-label="Values">
      <h2>
        Values <small>{isFiltered && `${found.found.toLocaleString('en')} of `}{names.toLocaleString('en')}</small>
      </h2>
      <Folders base={base} selected={prefix} version={outcome} onSelect={(folder) => setSearch({ ...search, prefix: folder })} />
      <div class="names">
        <SearchFields search={search} onSearch={setSearch} />
        {prefix !== '' && (
          <FolderHead
            base={base}
            search={search}
            writable={writable}
            onDeleted={(answer) => setOutcome({ name: prefix, value: countsOf(answer) })}
          />
        )}
        <NameList list={list} box={box} onOpen={setOpened} onCount={writable ? count : undefined} />
        {fault !== '' && !gone && <p class="fault" role="alert">{fault}</p>}
        {writable && <Writer outcome={outcome} onCount={count} onOpen={setOpened} />}
      </div>
      {opened !== null && (
        <Details
          base={base}
          title={opened}
          writable={writable}
          onClose={(removal) => {
            setOpened(null)
            if (removal !== null) afterDeletion(opened.name, removal)
          }}
        />
      )}
    </section>
  )
}

type FolderProps = { base: string; search: Search; onDeleted: (answer: Removed) => void }

/** Shows the chosen folder, and at a pub the whole identity of its owner. */
function FolderHead({ writable, ...folder }: FolderProps & { writable: boolean }): JSX.Element {
  const { prefix } = folder.search
  const people = useContext(PeopleContext)
  const owner = people === null ? null : ownerOf(prefix)
  return (
    <>
      <div class="folder">
        <b>
          <Foreign text={prefix} />
        </b>
        {writable && !isOthers(prefix, people) && <FolderDeletion {...folder} />}
      </div>
      {owner !== null && (
        <p class="about">
          <code class="line">{owner}</code>
        </p>
      )}
      {writable && isOthers(prefix, people) && <p class="about">{ownersOnly}</p>}
    </>
  )
}

function countsOf({ deleted, kept }: Removed): string {
  return `${Number(deleted).toLocaleString('en')} deleted${kept === undefined ? '' : `, ${kept.toLocaleString('en')} kept`}`
}

/** Deletes what the list shows. So a search hides the button: a deletion cannot follow one. */
function FolderDeletion(
  { base, search, onDeleted }: FolderProps
): JSX.Element | null {
  const { prefix } = search
  const { kind = '' } = queryOf(search)
  if (search.search !== '' || (kind !== '' && !deletableKinds.includes(kind as KindName))) return null
  const query = new URLSearchParams(kind === '' ? { prefix } : { prefix, kind })
  return (
    <Confirm
      text="Delete folder…"
      onConfirm={async () => {
        const answer = await remove(`${base}/names?${query}`)
        onDeleted(answer)
        return answer
      }}
    >
      Delete every {kind === '' ? 'counter, register and set' : kind} whose name begins with{' '}
      <b>
        <Foreign text={prefix} />
      </b>?
    </Confirm>
  )
}
