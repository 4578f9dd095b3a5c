/**
 * Keeps the children of `Room` mounted, but hidden, between two stores of one room.
 */
import * as React from 'react'
import { disableChildren, hasPage, leavePlace, type Owner } from './react-hidden-elements.js'
import type { Reopening } from './react-room.js'

type Source<Store> = { rooms: object | null | undefined; name: unknown; store: Store }
type Render<Store> = { render: (store: Store) => unknown }

export function KeptChildren<Store>({ rooms, name, store, render }: Source<Store | null> & Render<Store>): React.ReactNode {
  const [owner] = React.useState<Owner>({})
  const [last, setLast] = React.useState<Source<Store> | null>(null)
  const isSameRoom = last !== null && last.rooms === rooms && last.name === name
  const shown = store ?? (isSameRoom ? last.store : null)
  if (shown !== (last?.store ?? null)) setLast(shown === null ? null : { rooms, name, store: shown })
  if (shown === null) return null
  const children = React.createElement(Children<Store>, { rooms, name, store: shown, render, owner })
  // React has it from 19.2 on. Bundlers refuse the name of an export that is missing.
  const Activity = Reflect.get(React, 'Activity') as typeof React.Activity | undefined
  if (Activity === undefined) return store === null ? null : children
  const activity = React.createElement(Activity, { mode: store === null ? 'hidden' : 'visible', children })
  return React.createElement(React.Fragment, null, activity, store === null && React.createElement(Disabled, { owner }))
}

function Children<Store>(
  { rooms, name, store, render, owner }: Source<Store> & Render<Store> & { owner: Owner }
): React.ReactNode {
  useKeptPlace(rooms, name, owner)
  return render(store) as React.ReactNode
}

/** Is mounted while the children are hidden. */
function Disabled({ owner }: { owner: Owner }): null {
  React.useLayoutEffect(() => (hasPage() ? disableChildren(owner) : undefined), [owner])
  return null
}

/**
 * Leaves the user's place at `reopen`, while the store still takes writes, and returns to it when the
 * children are shown again. Suspense and StrictMode also run this effect again, but find no place.
 */
function useKeptPlace(rooms: Reopening | null | undefined, name: unknown, owner: Owner): void {
  const restore = React.useRef<(() => void) | null>(null)
  React.useLayoutEffect(() => {
    if (!hasPage()) return undefined
    restore.current?.()
    restore.current = null
    const leave = (reopened: string): void => {
      if (reopened === name) restore.current ??= leavePlace(owner)
    }
    rooms?.on?.('reopen', leave)
    return () => void rooms?.off?.('reopen', leave)
  }, [rooms, name, owner])
}
