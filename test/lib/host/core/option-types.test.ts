/**
 * Tests that the compiler and the calls agree about options. The type check tests the first half.
 */
import test from 'tape'
import { createBus, createFlood, createGossip, createStore } from '../../../../index.js'
import type {
  Bus,
  BusOptions,
  ConfirmOptions,
  CoreOptions,
  Ending,
  ExportOptions,
  FloodOptions,
  ImportOptions,
  RegisterOptions,
  SharedBusOptions,
  SharedFloodOptions,
  SharedStoreOptions,
  Store,
  StoreOptions,
  StreamOptions,
  WriteOptions
} from '../../../../index.js'
import { checkOptions, flag } from '../../../../lib/base/option-rules.js'
import {
  createStore as createPageStore,
  createTab,
  type BrowserNodeOptions,
  type Parts
} from '../../../../addons/entries/browser.js'
import type { WindowOptions } from '../../../../addons/entries/kinds.js'

/** The optional fields that refuse `undefined`, of each type of a union. */
type Strict<Options> = Options extends object
  ? { [Name in keyof Options]-?: undefined extends Options[Name] ? StrictField<Options, Name> : never }[keyof Options]
  : never
type StrictField<Options, Name extends keyof Options> = Record<Name, undefined> extends Pick<Options, Name> ? never : Name

type PublicOptions =
  | CoreOptions
  | StoreOptions
  | SharedStoreOptions
  | BusOptions
  | SharedBusOptions
  | FloodOptions
  | SharedFloodOptions
  | StreamOptions
  | WriteOptions
  | RegisterOptions<string>
  | WindowOptions
  | ConfirmOptions
  | Ending
  | ExportOptions
  | ImportOptions
  | BrowserNodeOptions
  | Parts
  | NonNullable<CoreOptions['limits']>
  | Parameters<Store['close' | 'settled' | 'changes'] | Bus['end']>[0]
  | Parameters<Store['prove']>[1]

test('accepts undefined for every optional option', async (t) => {
  const found: Record<Strict<PublicOptions | { probe?: boolean }>, true> = { probe: true }
  t.deepEqual(Object.keys(found), ['probe'], 'the type check finds the probe, and nothing else')
  const gossip = createGossip({ host: 'a', net: undefined })
  const store = createStore({ gossip, host: undefined })
  t.equal(store.register('motd', { check: undefined }).value, undefined)
  await createBus().end({ leave: undefined })
  await gossip.close({ leave: undefined })
})

test('refuses options of an own core next to a shared core, in the compiler and in the call', async (t) => {
  const gossip = createGossip({ host: 'a' })
  // @ts-expect-error The shared core has a host name.
  t.throws(() => createStore({ gossip, host: 'b' }), /createStore with a gossip has no option "host"/)
  // @ts-expect-error The shared core has a timeout.
  t.throws(() => createBus({ gossip, timeout: 5_000 }), /createBus with a gossip has no option "timeout"/)
  // @ts-expect-error The shared core has a network.
  t.throws(() => createFlood({ gossip, net: 'n' }), /createFlood with a gossip has no option "net"/)
  await gossip.close()
})

test('refuses an option that its table lacks, in the compiler and in the call', (t) => {
  // @ts-expect-error The table has no rule for `added`.
  t.throws(() => checkOptions({ old: true, added: true }, { old: flag }, 'call'), /call has no option "added"; it has old/)
  t.end()
})

test('keeps the defaults of a page when now or a part is undefined', async (t) => {
  let onMessage = (_: { data: unknown }): void => {}
  const addEventListener = (type: string, listen: typeof onMessage): void => {
    if (type === 'message') onMessage = listen
  }
  const tab = createTab(() => ({ postMessage() {}, start() {}, close() {}, addEventListener }), { now: undefined })
  await new Promise(setImmediate)
  onMessage({ data: 3_600_000 })
  t.throws(() => tab.store.counter('calls').extend(Date.now() + 60_000), /ERR_EXPIRED/, 'the tab uses the clock of its worker')
  onMessage({ data: null })
  await tab.close()

  const journal = {
    load() {},
    write() {},
    rewrite() {},
    close() {},
    parts: { journals: { begin: () => [t.pass('it is used')] } }
  }
  t.doesNotThrow(() => void createPageStore({ journal: journal as never, parts: { journals: undefined } }).close())
})
