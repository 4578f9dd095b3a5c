/**
 * Defines the names that only servers may read and write, such as those of sessions.
 */

/** Part of the protocol. It also applies to topics of events, and to channels of packets. */
export const serverPrefix = '_server/'

export function isServerName(name: string): boolean {
  // Every new name is checked, and the first comparison is much faster than `startsWith`.
  return name[0] === '_' && name.startsWith(serverPrefix)
}
