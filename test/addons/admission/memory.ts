/**
 * Keeps a pub's admissions in memory, for tests in virtual time.
 */
import type { AdmissionStorage } from '../../../addons/entries/pub.js'

export function admissionsInMemory(hasOneServer = true): AdmissionStorage & { records: string[] } {
  const records: string[] = []
  return {
    records,
    hasOneServer,
    read: async (from) => records.slice(from),
    append: async (index, record) => void (index === records.length && records.push(record))
  }
}
