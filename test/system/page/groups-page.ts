/**
 * The page of groups-tabs.test.ts. Each item is a counter, so a doubled write shows.
 */
import type { Groups } from '../../../addons/entries/groups.js'
import { PageDevice } from '../../../addons/groups/page/device.js'
import { createGroups } from '../../../addons/groups/page/index.js'
import { takeRooms } from '../../../addons/rooms/page/start-takeover.js'

const errors: string[] = []
let groups: Groups

async function start(journal = 'ann'): Promise<void> {
  groups = await createGroups({ journal, connect: '/', confirmMove: () => true })
  Object.assign(globalThis, { groups: groups.on('error', (error) => errors.push(String(error))) })
}

const id = (): string => groups.list.value[0]?.id ?? ''

/** Resolves with the write's author, once the journal has it. */
async function add(item: string): Promise<string> {
  const store = await groups.open(id())
  let own = ''
  store.once('change', ({ author }) => (own = author)).counter(item).increment()
  await store.close()
  return own
}

async function items(): Promise<string> {
  const store = await groups.open(id())
  const counts = store.names().map(({ name }) => `${store.counter(name).value} ${name}`)
  await store.close()
  return counts.join(', ')
}

for (const type of ['error', 'unhandledrejection']) {
  ;(globalThis as unknown as EventTarget).addEventListener(type, (event) => {
    errors.push(`uncaught ${String(Reflect.get(event, 'reason') ?? Reflect.get(event, 'message'))}`)
  })
}

Object.assign(globalThis, { start, id, add, items, errors, PageDevice, takeRooms })
