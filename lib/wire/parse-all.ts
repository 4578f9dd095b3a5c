/**
 * Validates messages of all types. A session validates only the types that its host supports.
 */
import type { Limits } from '../limits.js'
import { othersBy, parse, type Parsed } from './parse.js'
import { parseAudit } from './parse-audit.js'
import { parseMembers } from './parse-members.js'
import { parseNode } from './parse-node.js'
import { parseProof } from './parse-proof.js'

export const parseOther = /* @__PURE__ */ othersBy({ node: parseNode, audit: parseAudit, proof: parseProof, members: parseMembers })

/** @throws GossipError as `parse` does. */
export function parseAll(frame: unknown, limits: Limits): Parsed[] {
  return parse(frame, limits, parseOther)
}
