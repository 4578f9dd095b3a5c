/**
 * Lists the metrics of the program, and formats them as tables for the docs.
 */
import { ServedNode } from '../cli/host/endpoints.js'
import type { PubGroups } from '../cli/groups/pub-groups.js'
import type { InboundConnections } from '../cli/groups/inbound.js'
import { addMetrics } from '../cli/groups/metrics.js'
import { createNode } from '../addons/entries/node.js'

/** A generated part of a page, and the name of its markers. */
export type Table = { path: string; name: string; text: string }

/** Returns the name and help text of each metric that a running host serves. */
export async function metrics(): Promise<{ name: string; help: string }[]> {
  const host = new ServedNode(createNode({ host: 'docs', mesh: 'passive' }))
  try {
    await host.open({ socket: null, http: { address: '127.0.0.1', port: 0, write: false, names: [] } }, null)
    const answer = await fetch(new URL('/metrics', host.url ?? ''))
    const text = await answer.text()
    if (!answer.ok) throw new Error(`/metrics answered ${answer.status}: ${text}`)
    return [...text.matchAll(/^# HELP (pull_gossip_\w+) (.*)$/gm)].map(([, name = '', help = '']) => ({ name, help }))
  } finally {
    await host.close()
  }
}

/** Returns the name and help text of each metric of a pub of groups. No value is read, so no pub runs. */
export function groupMetrics(): { name: string; help: string }[] {
  const all: { name: string; help: string }[] = []
  addMetrics((name, help) => all.push({ name: `pull_gossip_${name}`, help }), {} as PubGroups, {} as InboundConnections)
  return all
}

/** Returns the current text of each generated part. */
export async function programTables(): Promise<Table[]> {
  const metricRows = (await metrics()).map(({ name, help }) => [`\`${name}\``, help])
  const groupRows = groupMetrics().map(({ name, help }) => [`\`${name}\``, help])
  return [
    { path: 'docs/operations/http.md', name: 'metrics', text: tableOf(['metric', 'meaning'], metricRows) },
    { path: 'docs/operations/http.md', name: 'group-metrics', text: tableOf(['metric', 'meaning'], groupRows) }
  ]
}

function tableOf(head: string[], rows: string[][]): string {
  const lineOf = (cells: string[]): string => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [lineOf(head), `|${'---|'.repeat(head.length)}`, ...rows.map(lineOf)].join('\n')
}
