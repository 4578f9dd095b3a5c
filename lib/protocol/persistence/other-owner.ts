/**
 * Defines the refusal of a journal that another host or identity has written.
 */
import { GossipError } from '../../base/errors.js'

export class OtherOwnerError extends GossipError {
  constructor(message: string) {
    super('ERR_JOURNAL', message)
  }
}
