/**
 * Lists the kinds that a host of the program holds, for routes, help texts and the page.
 */

/** The first path segment of each kind's route. */
export const paths = {
  counter: 'counters',
  'counter:bigint': 'counters',
  register: 'registers',
  set: 'sets',
  budget: 'budgets',
  window: 'windows',
  distinct: 'distinct',
  'expiring-counter': 'expiring-counters',
  'expiring-register': 'expiring-registers'
} as const

export type KindName = keyof typeof paths

export type KindPath = (typeof paths)[KindName]

export const kinds = Object.keys(paths) as readonly KindName[]

export const deletableKinds: readonly KindName[] = ['counter', 'counter:bigint', 'register', 'set']

/** The kinds of a signed host. */
export const signedKinds: readonly KindName[] = [...deletableKinds, 'window']

export const kindPaths: readonly string[] = [...new Set(Object.values(paths))]
