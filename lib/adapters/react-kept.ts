/**
 * Keeps the children of `Room` mounted, but hidden, between two stores of one room.
 */
import * as React from 'react'

type Source<Store> = { rooms: unknown; name: unknown; store: Store }
type Render<Store> = { render: (store: Store) => unknown }
type Focusable = { focus(options: { preventScroll: boolean }): void }

/** React Native has no `document`. */
type Page = {
  document?: { activeElement: Focusable | null; body: unknown }
  scrollY: number
  scrollTo(options: { top: number; behavior: 'instant' }): void
}

export function KeptChildren<Store>({ rooms, name, store, render }: Source<Store | null> & Render<Store>): React.ReactNode {
  const [last, setLast] = React.useState<Source<Store> | null>(null)
  const isSameRoom = last !== null && last.rooms === rooms && last.name === name
  const shown = store ?? (isSameRoom ? last.store : null)
  if (shown !== (last?.store ?? null)) setLast(shown === null ? null : { rooms, name, store: shown })
  if (shown === null) return null
  const children = React.createElement(Children<Store>, { store: shown, render })
  // React has it from 19.2 on. Bundlers refuse the name of an export that is missing.
  const Activity = Reflect.get(React, 'Activity') as typeof React.Activity | undefined
  if (Activity === undefined) return store === null ? null : children
  return React.createElement(Activity, { mode: store === null ? 'hidden' : 'visible', children })
}

function Children<Store>({ store, render }: { store: Store } & Render<Store>): React.ReactNode {
  useKeptPlace()
  return render(store) as React.ReactNode
}

/** Restores the focus and the scroll position, which a page loses when its content is hidden. */
function useKeptPlace(): void {
  const place = React.useRef<{ focused: Focusable | null; top: number }>({ focused: null, top: 0 })
  React.useLayoutEffect(() => {
    const page = globalThis as unknown as Page
    const { document } = page
    if (document === undefined) return undefined
    const { focused, top } = place.current
    // The user may have gone on elsewhere in the page.
    if (document.activeElement === document.body || document.activeElement === focused) {
      focused?.focus({ preventScroll: true })
      if (page.scrollY < top) page.scrollTo({ top, behavior: 'instant' })
    }
    return () => {
      place.current = { focused: document.activeElement, top: page.scrollY }
    }
  }, [])
}
