/**
 * Keeps admissions in the table `admissions` of the rooms' database. Its primary key decides between
 * servers that append at once.
 */
import type { SharedList } from '../../rooms/storage/shared-storage.js'
import type { Database } from './database.js'

/** Records in one answer, so that a long list meets no timeout. */
const pageMax = 2_000

export class AdmissionTable implements SharedList {
  constructor(private readonly database: Database) {}

  async read(from: number): Promise<string[]> {
    const text = `select body from ${this.database.schema}.read_admissions($1, $2) body`
    const records: string[] = []
    for (;;) {
      const rows = await this.database.query<{ body: string }>(text, [from + records.length, pageMax], 'admissions')
      for (const { body } of rows) records.push(body)
      if (rows.length < pageMax) return records
    }
  }

  /** Fails in the middle of a restore, while the table has no primary key. */
  async append(index: number, record: string): Promise<void> {
    await this.database.query(`select ${this.database.schema}.append_admission($1, $2)`, [index, record], 'admissions')
  }
}
