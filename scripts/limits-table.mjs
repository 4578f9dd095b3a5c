/**
 * Writes the tables of limits into docs/reference/limits.md, between their markers, from lib/base/limits.ts and addons/rooms/limits.ts: names and reasons
 * from the comments of their types, defaults from the objects that the code uses.
 *
 *     node --import tsx scripts/limits-table.mjs                  writes it
 *     node --import tsx scripts/limits-table.mjs --check [FILE]   fails if FILE (docs/reference/limits.md) holds another
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { limits } from '../lib/base/limits.ts'
import { roomLimits } from '../addons/rooms/limits.ts'
import { renewed } from './page.ts'

const root = fileURLToPath(new URL('..', import.meta.url))

const units = { KiB: 2 ** 10, MiB: 2 ** 20 }

/** Limits that few users change. The page gives only their defaults, and an editor shows their comments. */
const tuning = new Set([
  'batchMessages',
  'messagesMax',
  'rangesMax',
  'refusalsMax',
  'asksMax',
  'auditEntriesMax',
  'auditPlacesMax',
  'roundMs',
  'restMs',
  'askMs',
  'frameDepthMax',
  'batchBytes',
  'comparisonsMax',
  'unknownBytesMax',
  'repeatsMax',
  'changesBurstMax',
  'strangersMax',
  'removedBytesMax',
  'helloMs',
  'haveMs',
  'pendingMax',
  'pendingAddressMax',
  'faultsMax',
  'shunMs',
  'clientBytesMax',
  'clientPercentMax',
  'dialsMax',
  'dialMs',
  'probeMs',
  'backoffMsMin',
  'backoffMsMax',
  'stableMs',
  'journalRatio',
  'journalBytesMin',
  'diskRetryMs',
  'warmMs',
  'turnMs',
  'optionsMs',
  'sessionsMax',
  'queuedMax'
])

/** The comment above each limit of the interface. */
function commentsOf(path) {
  const source = readFileSync(root + path, 'utf8')
  const body = /export (?:interface Limits|type OwnRoomLimits =) \{\n(.*?)\n\}/s.exec(source)?.[1] ?? ''
  return new Map([...body.matchAll(/\/\*\*(.*?)\*\/\s*(\w+): number/gs)].map(([, text, name]) => [name, text]))
}

function firstParagraph(comment) {
  return comment.split(/\n\s*\*\n/)[0].replace(/\n\s*\*/g, ' ').replace(/\s+/g, ' ').trim()
}

/** Throws if a comment names a default in digits, and the code has another. */
function checkDefault(name, comment, value) {
  const [, digits, unit] = /Default: ([\d,]*\d)(?: (KiB|MiB))?/.exec(comment) ?? []
  if (digits === undefined || digits.replaceAll(',', '') * (units[unit] ?? 1) === value) return
  throw new Error(`the default of ${name} is ${value}, but its comment names another.`)
}

function table(path, defaults) {
  const comments = commentsOf(path)
  const rows = Object.entries(defaults).flatMap(([name, value]) => {
    const comment = comments.get(name)
    if (comment === undefined) throw new Error(`${path} says nothing about ${name}.`)
    checkDefault(name, comment, value)
    if (tuning.has(name)) return []
    return `| \`${name}\` | ${value.toLocaleString('en-US')} | ${firstParagraph(comment).replaceAll('|', '\\|')} |`
  })
  const others = Object.entries(defaults).filter(([name]) => tuning.has(name))
    .map(([name, value]) => `\`${name}\` (${value.toLocaleString('en-US')})`)
  const rest = `You will rarely change the other limits, and your editor explains each: ${others.join(', ')}.`
  return ['| limit | default | |', '|---|---:|---|', ...rows, '', rest].join('\n')
}

const [mode, file = `${root}docs/reference/limits.md`] = process.argv.slice(2)
const page = readFileSync(file, 'utf8')
const ofStores = renewed(page, 'limits', table('lib/base/limits.ts', limits))
const right = renewed(ofStores, 'room-limits', table('addons/rooms/limits.ts', roomLimits))
if (mode === undefined) {
  writeFileSync(file, right)
} else if (mode !== '--check') {
  throw new Error(`there is no option ${mode}; there is --check.`)
} else if (page !== right) {
  console.error(
    `the table of limits in ${file} is not that of lib/base/limits.ts and addons/rooms/limits.ts; run: node --import tsx scripts/limits-table.mjs`
  )
  process.exitCode = 1
}
