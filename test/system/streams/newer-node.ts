/**
 * Finds a Node of version 22 or later for the packages that need one.
 */

/** The running Node if it is new enough, else the one in `NEWER_NODE`, else null. */
export const node22 = Number.parseInt(process.versions.node) >= 22
  ? process.execPath
  : process.env['NEWER_NODE'] || null
