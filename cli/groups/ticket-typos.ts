/**
 * Finds the rooms that a ticket with one wrong character was meant for. Tickets have no check digits,
 * so the file cannot refuse such a line.
 */
import { roomOf } from '../../addons/private/secret.js'

const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_'.split('')

/** The last digit holds only four bits. */
const lastDigits = digits.filter((_, value) => value % 4 === 0)

/** Resolves with the rooms of the 2,661 tickets that differ from this one in one character. */
export async function roomsNear(ticket: string): Promise<string[]> {
  const rooms: string[] = []
  for (let i = 'ticket1-'.length; i < ticket.length; i += 1) {
    const others = (i === ticket.length - 1 ? lastDigits : digits).filter((digit) => digit !== ticket[i])
    rooms.push(...await Promise.all(others.map((digit) => roomOf(ticket.slice(0, i) + digit + ticket.slice(i + 1)))))
  }
  return rooms
}
