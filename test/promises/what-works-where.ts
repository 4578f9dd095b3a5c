/**
 * Reads the table "What works where" of docs/guide/choosing.md.
 */
import { readFileSync } from 'node:fs'
import type { Feature } from './features.js'
import type { Mode, Sort } from './world/sort.js'

export type { Feature }

const page = readFileSync(new URL('../../docs/guide/choosing.md', import.meta.url), 'utf8')
const section = page.split(/^## /m).find((text) => text.startsWith('What works where')) ?? ''
const lines = section.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1').split('\n').filter((line) => line.startsWith('| '))
const [head = [], ...rows] = lines.map((line) => line.split('|').slice(1, -1).map((cell) => cell.trim()))

/** The texts of the cells without their links, by feature and then by column. */
export const table = new Map(rows.map(([feature, ...cells]) => [feature, new Map(cells.map((cell, i) => [head[i + 1], cell]))]))

const columnOf: Record<Mode, string> = { plain: 'store', signed: 'signed', group: 'group' }

/** Whether the table says "yes" in each column that applies to a sort. */
export function hasFeature({ mode, openRooms }: Sort, feature: Feature): boolean {
  return [columnOf[mode], ...openRooms > 0 ? ['room'] : []].every((column) => table.get(feature)?.get(column) === 'yes')
}
