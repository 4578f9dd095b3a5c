/**
 * Lets a subscription of a query hear this host's writes before the turn ends.
 *
 * React puts an input's old text back after its event, unless it knows the new one by then. That
 * moves the caret. Listeners hear only the first writes of a turn, so that a bulk write reads few pages.
 */
import { isMarkerKind } from '../../../protocol/log/marker-names.js'
import type { BasicStore } from '../basic-store.js'
import { catalogOf } from './query-catalog.js'

/** The most writes of a turn that are reviewed. A form may first write fields that have not changed. */
const reviewsMax = 16

/** The most new pages of a turn. A busy browser may handle several keys before the turn ends. */
const pagesMax = 3

/** Calls `review` during writes under a prefix; it returns whether the page is new. Returns a function that stops this. */
export function watchOwnWrites(store: BasicStore, prefix: string, review: () => boolean): () => void {
  const { core, replica } = store
  let reviews = 0
  let pages = 0
  const endTurn = (): void => {
    reviews = 0
    pages = 0
  }
  return core.attach({
    change(change) {
      if (reviews >= reviewsMax || pages >= pagesMax || change.from !== 0 || change.author !== replica.own) return
      if (isMarkerKind(change.name.kind) || !change.name.text.startsWith(prefix)) return
      if (reviews === 0) core.time.soon(endTurn)
      reviews += 1
      catalogOf(store).feed.flush()
      store.call(() => {
        if (review()) pages += 1
      })
    }
  })
}
