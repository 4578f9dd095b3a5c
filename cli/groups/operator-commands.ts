/**
 * Runs the commands `token` and `group` on a pub's stored admissions.
 */
import stringWidth from 'string-width'
import { Admissions } from '../../addons/admission/admissions.js'
import { boundsIn, checkOwner, Operator, type Owner } from '../../addons/admission/operator.js'
import { defaultQuota } from '../../addons/admission/rules.js'
import { highestBytesMax } from '../../addons/rooms/storage/shared-storage.js'
import { exits, Failure } from '../common/exit-codes.js'
import { suggestion } from '../common/flags.js'
import { doubtfulBytesMax } from '../common/parse-size.js'
import { Terminal } from '../common/terminal.js'
import { bytes, plain, table } from '../common/text.js'
import { PubFolder, storageAt } from './storage.js'
import { Tickets } from './tickets.js'

export type OperatorFlags = {
  journal: string
  schema?: string
  tickets?: string
  json?: boolean
  all?: boolean
  roomsMax?: number
  roomBytesMax?: number
  dailyMax?: number
}

type StorageFlags = OperatorFlags & { canCreate?: boolean }

export function issueToken(typed: string, flags: OperatorFlags): Promise<void> {
  checkOwner(visibleOf(nameIn(typed)))
  return change({ ...flags, canCreate: true }, async (operator, terminal) => {
    const owners = await operator.owners()
    const owner = ownerFor(nameIn(typed), owners.map(({ name }) => name))
    const replaced = owners.some(({ name, hasToken }) => name === owner && hasToken)
    const token = await operator.issueToken(owner, quotaIn(flags))
    terminal.answer({ owner, token, replaced }, () => token)
    noteLikeOwners(owner, operator, terminal)
    if (terminal.json) return
    terminal.note(
      `give this token only to ${owner}; it cannot be shown again${
        replaced ? '. The former one is invalid now, on all devices of that person' : ''
      }`
    )
  })
}

export function listOwners(flags: OperatorFlags): Promise<void> {
  return operate(flags, async (operator, terminal) => {
    // Only the running pub knows its limit bytesMax.
    const ownBytesOf = ({ name, quota }: Owner): number | null => {
      return operator.admissions.rules.ledger.owner(name).quota.bytesMax === undefined ? null : quota.bytesMax
    }
    const owners = (await operator.owners()).map((one) => ({ ...one, quota: { ...one.quota, bytesMax: ownBytesOf(one) } }))
    const rows = owners.map(({ name, hasToken, rooms, replacedRooms, admissions, quota }) => [
      plain(name),
      hasToken ? 'valid' : 'none',
      `${rooms.length + replacedRooms.length} of ${quota.roomsMax}`,
      `${admissions} of ${quota.dailyMax}`,
      quota.bytesMax === null ? "the pub's limit" : bytes(quota.bytesMax)
    ])
    terminal.answer({ owners }, () => table([['owner', 'token', 'rooms', 'new in 24 h', 'each room'], ...rows], stringWidth))
  })
}

export function withdrawToken(typed: string, flags: OperatorFlags): Promise<void> {
  return change(flags, async (operator, terminal) => {
    const owner = await knownOwner(typed, operator)
    await operator.withdrawToken(owner)
    terminal.answer({ owner }, () => `${plain(owner)} has no token now; the groups go on`)
    noteLikeOwners(owner, operator, terminal)
  })
}

export function setQuota(typed: string, flags: OperatorFlags): Promise<void> {
  const quota = quotaIn(flags)
  if (Object.keys(quota).length === 0) throw new Failure('give --rooms-max, --room-bytes-max or --daily-max.', exits.usage)
  return change(flags, async (operator, terminal) => {
    const owner = await knownOwner(typed, operator)
    await operator.setQuota(owner, quota)
    terminal.answer({ owner, quota }, () => `the quota of ${plain(owner)} is changed`)
  })
}

export function reassign(typedRoom: string, typedOwner: string, flags: OperatorFlags): Promise<void> {
  return change(flags, async (operator, terminal) => {
    const room = typedRoom.trim()
    const owner = await knownOwner(typedOwner, operator)
    if (flags.tickets === undefined && operator.admissions.rules.ledger.room(room) === undefined)
      throw new Failure(
        'no owner has that room; nothing was changed. For a group of the tickets file, add --tickets.',
        exits.usage
      )
    await operator.reassign(room, owner)
    terminal.answer({ room, owner }, () => `${room} belongs to ${plain(owner)} now`)
  })
}

export function deleteRoom(typed: string, flags: OperatorFlags): Promise<void> {
  const room = typed.trim()
  return change(flags, async (operator, terminal) => {
    await operator.deleteRoom(room)
    terminal.answer({ room }, () => `${room} is closed for good; the running pub deletes its data`)
  })
}

export function release(typed: string | undefined, flags: OperatorFlags): Promise<void> {
  if ((typed === undefined) !== (flags.all === true)) throw new Failure('give either a room, or --all.', exits.usage)
  return change(flags, async (operator, terminal) => {
    const released = await operator.release(typed?.trim() ?? 'all')
    const what = released.length === 1 ? `${released[0]} is` : `${released.length} groups are`
    terminal.answer({ released }, () => {
      if (released.length === 0) return 'no such group waits for its owner; nothing was changed'
      return `${what} served again, also to members who were removed after the backup`
    })
  })
}

/** Names the storage after a change. Nothing else tells a backup, or a second pub, from the one that was meant. */
function change(flags: StorageFlags, act: (operator: Operator, terminal: Terminal) => Promise<void>): Promise<void> {
  return operate(flags, async (operator, terminal, place) => {
    await act(operator, terminal)
    if (!terminal.json) terminal.note(`this applies to the pub in ${place}`)
  })
}

async function operate(
  flags: StorageFlags,
  act: (operator: Operator, terminal: Terminal, place: string) => Promise<void>
): Promise<void> {
  const terminal = new Terminal(flags.json === true)
  const tickets = flags.tickets === undefined ? null : await Tickets.open(flags.tickets)
  const storage = storageAt(flags.journal, { schema: flags.schema })
  const { canCreate = false } = flags
  const { roomBytesMax = Infinity } = flags
  if (roomBytesMax < doubtfulBytesMax)
    terminal.note(`a room of ${roomBytesMax} bytes holds almost nothing: for more, write a size like 32MB`)
  const policy = {
    quota: defaultQuota,
    highestBytesMax: storage instanceof PubFolder ? undefined : highestBytesMax,
    listed: (room: string) => tickets?.ticketOf(room),
    now: Date.now
  }
  await storage.withAdmissions(canCreate, (admissions, doubt) => {
    if (doubt !== null) terminal.note(doubt)
    return act(new Operator(new Admissions(admissions, policy)), terminal, storage.exactPlace)
  })
}

function quotaIn({ roomsMax, roomBytesMax: bytesMax, dailyMax }: OperatorFlags): ReturnType<typeof boundsIn> {
  return boundsIn({ roomsMax, bytesMax, dailyMax })
}

/** A typing error must not create an owner. */
async function knownOwner(typed: string, operator: Operator): Promise<string> {
  const names = (await operator.owners()).map(({ name }) => name)
  const owner = ownerFor(typed, names)
  if (names.includes(owner)) return owner
  const [like] = namesLike(owner, names)
  const hint = like === undefined ? suggestion(owner, names) : `; did you mean ${like}?`
  throw new Failure(`the pub has no owner "${owner}"${hint} \`pull-gossip token list\` names all.`, exits.usage)
}

/** Returns the owner whose name reads the same on a screen, or else the typed name. Throws if several read the same. */
function ownerFor(typed: string, names: readonly string[]): string {
  if (names.includes(typed)) return typed
  const owner = nameIn(typed)
  if (names.includes(owner)) return owner
  const meant = names.filter((name) => visibleOf(name) === visibleOf(owner))
  if (meant.length <= 1) return meant[0] ?? owner
  const spelt = meant.map((name) => `"${name.replace(/[^ -~]/gu, (char) => `\\u{${char.codePointAt(0)?.toString(16)}}`)}"`)
  throw new Failure(
    `${meant.length} owners read like that name: ${spelt.join(', ')}; nothing was changed. ` +
      'Copy the exact name from `pull-gossip token list --json`.',
    exits.usage
  )
}

/** Names that look alike may be two people, as with the ids of a login. So this only warns. */
function noteLikeOwners(owner: string, operator: Operator, terminal: Terminal): void {
  const { ledger } = operator.admissions.rules
  for (const name of namesLike(owner, [...ledger.ownerNames])) {
    const kept = ledger.owner(name).tokenHash === null ? 'groups' : 'groups and valid token'
    terminal.note(
      `warning: "${name}" is another owner, and keeps its ${kept}. If you meant that one, repeat the command with that name`
    )
  }
}

/** Returns the other names that differ only in case, accents, quotes, spaces or invisible characters. */
function namesLike(owner: string, names: readonly string[]): string[] {
  const keyOf = (name: string): string =>
    visibleOf(name).normalize('NFKD').toLowerCase().replace(/[\p{M}\p{Pd}\p{Quotation_Mark} ]/gu, '')
  const key = keyOf(owner)
  return names.filter((name) => name !== owner && keyOf(name) === key)
}

/** Returns a name as a terminal shows it. */
function visibleOf(name: string): string {
  return name.replace(/\p{Default_Ignorable_Code_Point}/gu, '').replace(/\s+/g, ' ').trim().normalize()
}

function nameIn(typed: string): string {
  const name = typed.trim().normalize()
  checkOwner(name)
  return name
}
