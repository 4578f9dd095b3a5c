/**
 * Shows the folders of names as a tree. A folder is a prefix that ends with a slash.
 *
 * The tree is nested lists of buttons, so Tab and Enter work in it as everywhere else.
 */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import type { Folders as Found } from '../http/routes/folders.js'
import { Foreign, plain } from './foreign.js'
import { usePolled } from './polled.js'

/** `selected` is the prefix whose names are listed. A change of `version` reloads the tree. */
type TreeProps = { base: string; selected: string; version: unknown; onSelect: (prefix: string) => void }

export function Folders(tree: TreeProps): JSX.Element {
  return (
    <nav class="folders" aria-label="Folders">
      <button type="button" aria-current={tree.selected === ''} onClick={() => tree.onSelect('')}>All names</button>
      <ul>
        <Level tree={tree} prefix="" after={null} />
      </ul>
    </nav>
  )
}

/** One page of the folders in a folder. Those on the way to the selected one are open. */
function Level({ tree, prefix, after }: { tree: TreeProps; prefix: string; after: string | null }): JSX.Element {
  const { base, selected, version, onSelect } = tree
  const { answer } = usePolled<Found>(
    `${base}/folders?${new URLSearchParams({ prefix, ...(after === null ? {} : { after }) })}`,
    version
  )
  /** Where the next page starts, once it was asked for. */
  const [next, setNext] = useState<string | null>(null)
  const folders = (answer?.folders ?? []).filter((folder) => next === null || folder.prefix <= next)
  return (
    <>
      {folders.map(({ prefix: folder, names }) => (
        <li key={folder}>
          <button
            type="button"
            aria-current={folder === selected}
            aria-label={`${plain(folder)}, ${names.toLocaleString('en')} ${names === 1 ? 'name' : 'names'}`}
            onClick={() => onSelect(folder)}
          >
            <Foreign text={folder.slice(prefix.length)} /> <small>{names.toLocaleString('en')}</small>
          </button>
          {selected.startsWith(folder) && (
            <ul>
              <Level tree={tree} prefix={folder} after={null} />
            </ul>
          )}
        </li>
      ))}
      {next !== null ? <Level tree={tree} prefix={prefix} after={next} /> : answer?.hasMore === true && (
        <li>
          <button type="button" class="empty" onClick={() => setNext(folders.at(-1)?.prefix ?? null)}>more folders…</button>
        </li>
      )}
    </>
  )
}
