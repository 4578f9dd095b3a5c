/**
 * Chooses the core of a store, bus or flood: a shared one (the option `gossip`), or its own.
 */
import type { Core } from './core.js'
import { checkOptions, hasCalls, type Rule, type Rules } from '../../base/option-rules.js'

// A plain union would let the compiler accept a mixture, such as `{ gossip, host }`.
/**
 * Either the options of a host of its own (`Own`), or those that go with the option `gossip`
 * (`Shared`). You cannot mix them, as in `{ gossip, host }`.
 */
export type OwnOrShared<Own, Shared> =
  | (Own & { gossip?: undefined })
  | (Shared & { [Name in Exclude<keyof Own, keyof Shared>]?: undefined })

/** A factory's name for error messages, and the validation rules for its two sets of options. */
export type Factory<Own, Shared> = { name: string; own: Rules<Own>; shared: Rules<Omit<Shared, 'gossip'>> }

const core: Rule = ['a core from createGossip', (value) => hasCalls(value, ['everyone'])]

/**
 * Validates the options of a factory. Returns the shared core, or undefined if there is none.
 *
 * @throws GossipError `ERR_OPTION`
 */
export function sharedCoreOf(options: object, { name, own, shared }: Factory<object, object>): Core | undefined {
  const gossip = (options as { gossip?: Core } | null)?.gossip
  if (gossip === undefined) {
    checkOptions(options, { ...own, gossip: null }, name)
    return undefined
  }
  // `OwnOrShared` allows `{ gossip, host: undefined }`, so ignore such undefined options.
  const given = Object.entries(options).filter(([key, value]) => value !== undefined || !Object.hasOwn(own, key))
  checkOptions(Object.fromEntries(given), { ...shared, gossip: core }, `${name} with a gossip`)
  return gossip
}
