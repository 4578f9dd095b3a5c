/**
 * Runs the commands `token` and `group` on a pub's stored admissions.
 */
import stringWidth from 'string-width'
import { Admissions } from '../../lib/admission/admissions.js'
import { boundsIn, checkOwner, Operator } from '../../lib/admission/operator.js'
import { defaultQuota } from '../../lib/admission/rules.js'
import { exits, Failure } from '../common/failure.js'
import { nearest } from '../common/flags.js'
import { Terminal } from '../common/terminal.js'
import { bytes, plain, table } from '../common/text.js'
import { PubFolder, storageAt } from './storage.js'
import { Tickets } from './tickets.js'

export type OperatorFlags = {
  journal: string
  tickets?: string
  json?: boolean
  roomsMax?: number
  roomBytesMax?: number
  dailyMax?: number
}

export function issueToken(typed: string, flags: OperatorFlags): Promise<void> {
  const owner = nameIn(typed)
  return operate({ ...flags, canCreate: true }, async (operator, terminal) => {
    const replaced = (await operator.owners()).some(({ name, hasToken }) => name === owner && hasToken)
    const token = await operator.issueToken(owner, quotaIn(flags))
    terminal.answer({ owner, token, replaced }, () => token)
    if (terminal.json) return
    terminal.note(
      `give this token only to ${owner}; it cannot be shown again${replaced ? '. The former one is invalid now' : ''}`
    )
  })
}

export function listOwners(flags: OperatorFlags): Promise<void> {
  return operate(flags, async (operator, terminal) => {
    // Only the running pub knows its limit bytesMax.
    const ownBytesOf = (name: string): number | null => operator.admissions.rules.ledger.owner(name).quota.bytesMax ?? null
    const owners = (await operator.owners()).map((one) => ({ ...one, quota: { ...one.quota, bytesMax: ownBytesOf(one.name) } }))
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
  return operate(flags, async (operator, terminal) => {
    const owner = await knownOwner(typed, operator)
    await operator.withdrawToken(owner)
    terminal.answer({ owner }, () => `${plain(owner)} has no token now; the groups go on`)
  })
}

export function setQuota(typed: string, flags: OperatorFlags): Promise<void> {
  const quota = quotaIn(flags)
  if (Object.keys(quota).length === 0) throw new Failure('give --rooms-max, --room-bytes-max or --daily-max.', exits.usage)
  return operate(flags, async (operator, terminal) => {
    const owner = await knownOwner(typed, operator)
    await operator.setQuota(owner, quota)
    terminal.answer({ owner, quota }, () => `the quota of ${plain(owner)} is changed`)
  })
}

export function reassign(typedRoom: string, typedOwner: string, flags: OperatorFlags): Promise<void> {
  return operate(flags, async (operator, terminal) => {
    const [room, owner] = [typedRoom.trim(), await knownOwner(typedOwner, operator)]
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
  return operate(flags, async (operator, terminal) => {
    await operator.deleteRoom(room)
    terminal.answer({ room }, () => `${room} is closed for good; the running pub deletes its data`)
  })
}

async function operate(
  flags: OperatorFlags & { canCreate?: boolean },
  act: (operator: Operator, terminal: Terminal) => Promise<void>
): Promise<void> {
  const terminal = new Terminal(flags.json === true)
  const tickets = flags.tickets === undefined ? null : await Tickets.open(flags.tickets)
  const storage = storageAt(flags.journal)
  const { canCreate = false } = flags
  if (canCreate && storage instanceof PubFolder && storage.isNew)
    terminal.note(`no pub has used ${storage.place} yet: start the pub with the same --journal`)
  const policy = { quota: defaultQuota, listed: (room: string) => tickets?.ticketOf(room), now: Date.now }
  await storage.withAdmissions(canCreate, (admissions) => act(new Operator(new Admissions(admissions, policy)), terminal))
}

function quotaIn({ roomsMax, roomBytesMax: bytesMax, dailyMax }: OperatorFlags): ReturnType<typeof boundsIn> {
  return boundsIn({ roomsMax, bytesMax, dailyMax })
}

/** A typing error must not create an owner. */
async function knownOwner(typed: string, operator: Operator): Promise<string> {
  const names = (await operator.owners()).map(({ name }) => name)
  const owner = names.includes(typed) ? typed : nameIn(typed)
  if (names.includes(owner)) return owner
  throw new Failure(`the pub has no owner "${owner}"${nearest(owner, names)} \`pull-gossip token list\` names all.`, exits.usage)
}

function nameIn(typed: string): string {
  const name = typed.trim().normalize()
  checkOwner(name)
  return name
}
