/**
 * Shows the folders of names as a tree. A folder is a prefix that ends with a slash.
 *
 * The tree is nested lists of buttons, so Tab and Enter work in it as everywhere else.
 */
import type { JSX } from 'preact'
import { useContext, useState } from 'preact/hooks'
import { ownerOf } from '../../lib/protocol/signed/identity.js'
import type { Folders as Found } from '../http/routes/folders.js'
import { Foreign, plain } from './foreign.js'
import { PeopleContext, shortened } from './people.js'
import { usePolled } from './polled.js'

/** `selected` is the prefix whose names are listed. A change of `version` reloads the tree. */
type TreeProps = { base: string; selected: string; version: unknown; onSelect: (prefix: string) => void }

export function Folders(tree: TreeProps): JSX.Element {
  const isPub = useContext(PeopleContext) !== null
  return (
    <nav class="folders" aria-label="Folders">
      <button type="button" aria-current={tree.selected === ''} onClick={() => tree.onSelect('')}>All names</button>
      <ul>
        {/* Identities begin with @, which sorts before all letters. Thousands would hide the shared folders. */}
        {isPub && <Level tree={tree} prefix="" after="@" />}
        <Level tree={tree} prefix="" after={null} before={isPub ? 'A' : undefined} />
      </ul>
    </nav>
  )
}

/** The folders in `prefix` that lie between `after` and `before`. */
type LevelProps = { tree: TreeProps; prefix: string; after: string | null; before?: string | undefined }

/** One page of the folders in a folder. */
function Level({ tree, prefix, after, before }: LevelProps): JSX.Element {
  const { answer } = usePolled<Found>(
    `${tree.base}/folders?${new URLSearchParams({ prefix, ...(after === null ? {} : { after }) })}`,
    tree.version
  )
  /** Where the next page starts, once it was asked for. */
  const [next, setNext] = useState<string | null>(null)
  const within = (answer?.folders ?? []).filter((folder) => before === undefined || folder.prefix < before)
  const folders = within.filter((folder) => next === null || folder.prefix <= next)
  const hasMore = answer?.hasMore === true && within.length === answer.folders.length
  // The list of the followed opens folders that no loaded page has.
  const owner = before === undefined || next !== null || !hasMore ? null : ownerOf(tree.selected)
  const isUnloaded = owner !== null && `${owner}/` > (folders.at(-1)?.prefix ?? '')
  return (
    <>
      {isUnloaded && <Folder tree={tree} parent={prefix} folder={`${owner}/`} names={null} />}
      {folders.map(({ prefix: folder, names }) => (
        <Folder key={folder} tree={tree} parent={prefix} folder={folder} names={names} />
      ))}
      {next !== null ? <Level tree={tree} prefix={prefix} after={next} before={before} /> : hasMore && (
        <li>
          <button type="button" class="empty" onClick={() => setNext(folders.at(-1)?.prefix ?? null)}>more folders…</button>
        </li>
      )}
    </>
  )
}

/** A folder on the way to the selected one is open. `names` is null if their number is unknown. */
function Folder(
  { tree, parent, folder, names }: { tree: TreeProps; parent: string; folder: string; names: number | null }
): JSX.Element {
  const count = names?.toLocaleString('en')
  const spoken = plain(shortened(folder, useContext(PeopleContext)))
  return (
    <li>
      <button
        type="button"
        aria-current={folder === tree.selected}
        aria-label={count === undefined ? spoken : `${spoken}, ${count} ${names === 1 ? 'name' : 'names'}`}
        onClick={() => tree.onSelect(folder)}
      >
        <Foreign text={folder.slice(parent.length)} /> <small>{count}</small>
      </button>
      {tree.selected.startsWith(folder) && (
        <ul>
          <Level tree={tree} prefix={folder} after={null} />
        </ul>
      )}
    </li>
  )
}
