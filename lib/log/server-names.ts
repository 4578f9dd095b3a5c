/**
 * Defines the names that only servers may read and write, such as those of sessions.
 */

/** Part of the protocol. It also applies to topics of events, and to channels of packets. */
export const serverPrefix = '_server/'

export function isServerName(name: string): boolean {
  return name.startsWith(serverPrefix)
}
