/**
 * Private messages in a signed store, encrypted with age.
 */
import * as age from 'age-encryption'
import { records } from 'pull-gossip/records'

export async function openMail(store, identity, secret) {
  const rows = records(store, 'mail/')
  const addressOf = (person) => store.register(`${person}/age`) // Only its owner writes it, so no pub can swap it.
  const address = await age.identityToRecipient(secret)
  if (addressOf(identity).value !== address) addressOf(identity).write(address)

  async function send(to, text) {
    const theirs = addressOf(to).value
    if (typeof theirs !== 'string') throw new Error('This person has published no address yet.')
    const encrypter = new age.Encrypter()
    for (const recipient of [theirs, address]) encrypter.addRecipient(recipient)
    const bytes = await encrypter.encrypt(JSON.stringify({ from: identity, to, text }))
    return rows.insert({ box: age.armor.encode(bytes) })
  }

  /** Resolves with a row's message, or with null if it is not for this person. */
  async function read({ box, $by }) {
    const decrypter = new age.Decrypter()
    decrypter.addIdentity(secret)
    try {
      const { from, to, text } = JSON.parse(await decrypter.decrypt(age.armor.decode(box), 'text'))
      // Anybody can copy a box into a row of their own.
      return from === $by && [from, to].includes(identity) && typeof text === 'string' ? { from, to, text } : null
    } catch {
      return null
    }
  }

  return { rows, send, read }
}
