/**
 * Runs a store on a journal, with or without an image, and reports the most memory that the process has had.
 */
import type * as Main from '../../index.js'
import type * as Journals from '../../addons/entries/journal.js'
import { setTimeout } from 'node:timers/promises'
import { built } from '../built.js'
import { serve } from '../deeds.js'
import { untilImaged } from '../images.js'

const { createStore } = await built<typeof Main>('index')
const { openJournal } = await built<typeof Journals>('journal')

export type Data = 'counters' | 'values'

const valueChars = 2_000

/** A prime, so that its multiples reach every name once, in scattered order. */
const stride = 7_919
const readsAtOnce = 200

let store: Main.Store

const deeds = {
  async open(folder: string, image: boolean): Promise<void> {
    store = createStore({ host: 'alpha', journal: await openJournal(folder, { image }) })
  },
  fill(data: Data, count: number): void {
    for (let i = 0; i < count; i += 1) {
      if (data === 'counters') store.counter(`calls/user-${i}`).increment()
      else store.register(`session/${i}`).write(String(i).padEnd(valueChars, 'x'))
    }
  },
  async readAll(data: Data, count: number): Promise<void> {
    for (let done = 0; done < count; done += 1) {
      const i = done * stride % count
      const isRight = data === 'counters'
        ? store.counter(`calls/user-${i}`).value === 1
        : store.register(`session/${i}`).value === String(i).padEnd(valueChars, 'x')
      if (!isRight) throw new Error(`name ${i} has a wrong value`)
      if (done % readsAtOnce === 0) await setTimeout(0)
    }
  },
  imaged: untilImaged,
  peakMb: () => process.resourceUsage().maxRSS / 1_024,
  close: () => store.close()
}

export type Deeds = typeof deeds

serve(deeds)
