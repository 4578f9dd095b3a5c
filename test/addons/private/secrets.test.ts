/**
 * Secrets and tickets, as people paste them.
 */
import { inspect } from 'node:util'
import test, { type Test } from 'tape'
import { createStore, isGossipError } from '../../../index.js'
import { createSecret, openGroup, pubOptions, roomOf } from '../../../addons/entries/private.js'
import { World } from '../rooms/world.js'
import { secretOf } from './groups.js'

const secret = secretOf('family')

/** Whether a text has any eight characters in a row of a secret or ticket. */
function repeats(text: string, token: string): boolean {
  return Array.from({ length: token.length - 15 }, (_, i) => token.slice(8 + i, 16 + i)).some((piece) => text.includes(piece))
}

async function refuses(t: Test, run: () => unknown, cause: RegExp): Promise<void> {
  const error = await (async () => run())().then(() => null, (thrown: unknown) => thrown)
  t.ok(isGossipError(error) && error.code === 'ERR_OPTION' && cause.test(error.message), `${String(cause)}: ${String(error)}`)
  t.notOk(repeats(inspect(error), secret))
}

function pasted(token: string): string[] {
  return [
    ` ${token}\r\n`,
    `\ufeff${token}\u200b`,
    `"${token}"`,
    `#${token}`,
    `https://example.org/app?x=1#${token}`,
    `https://mail.example/?url=${encodeURIComponent(`https://example.org/#${token}`)}&data=1`,
    `Join us: <https://example.org/#${token}>. See you`,
    `[${token}](https://example.org/#${token})`,
    `${token} is the one`,
    token.replace(/^./, (first) => first.toUpperCase())
  ]
}

test('makes a new group with each secret', async (t) => {
  const secrets = await Promise.all([createSecret(), createSecret()])
  const [one, other] = await Promise.all(secrets.map(openGroup))
  t.match(secrets[0], /^secret1-[\w-]{49}$/)
  t.notEqual(one?.room, other?.room)
  t.equal(await roomOf(one?.ticket ?? ''), one?.room)
})

test('opens the same group when the secret is pasted with other text', async (t) => {
  const { room } = await openGroup(secret)
  const wrapped = `${secret.slice(0, 30)}\r\n  ${secret.slice(30)}`
  for (const text of [...pasted(secret), wrapped, new URL(`https://example.org/#${secret}`)])
    t.equal((await openGroup(text)).room, room)
})

test('makes no secret with a character that chats take for formatting', async (t) => {
  const secrets = await Promise.all(Array.from({ length: 20 }, createSecret))
  t.deepEqual(secrets.filter((one) => !/^secret1-[a-z\d]{49}$/i.test(one)), [])
})

test('opens the same group when a mail or a chat has reformatted the link', async (t) => {
  const older = Array.from({ length: 500 }, (_, i) => secretOf(String(i)))
  for (const one of [older.find((text) => text.endsWith('_')) ?? '', older.find((text) => text.includes('--')) ?? '']) {
    const [{ room }, link] = [await openGroup(one), `https://example.org/#${one}`]
    const gaps = ['\n> ', '\r\n>> ', '=\r\n', '%20', '%0D%0A', '%E2%80%8B', '%2520', '\u00ad', '<wbr>']
    const texts = [
      ...gaps.flatMap((gap) => [24, 60].map((at) => link.slice(0, at) + gap + link.slice(at))),
      ...['_', '__', '*'].map((sign) => sign + link + sign),
      `${link.slice(0, 50)}… <${link}>`,
      `${link.replace(/_$/, '')} today`,
      link.replaceAll('--', '—'),
      link.replaceAll('_', '\\_')
    ]
    for (const text of texts) t.equal((await openGroup(text)).room, room)
  }
})

test('finds the same room and key when the ticket is pasted with other text', async (t) => {
  const { room, ticket } = await openGroup(secret)
  for (const text of pasted(ticket)) t.deepEqual([await roomOf(text), pubOptions(text).key], [room, ticket])
})

test('names the cause, and never repeats the secret, when a text is no secret', async (t) => {
  const cases: [unknown, RegExp][] = [
    [undefined, /missing/],
    [' \n', /empty/],
    [Buffer.from(secret), /type object/],
    [Promise.resolve(secret), /await/],
    ['https://example.org/#[object Promise]', /await/],
    ['correct horse battery staple', /password/],
    [secret.slice(8), /begins with/],
    [secret.slice(0, -1), /too short/],
    [`${secret}a`, /too long/],
    [secret.toLowerCase(), /typing error/],
    [secret.replace('secret1', 'secret2'), /newer version/],
    [`${secret} ${secretOf('other')}`, /several/],
    [(await openGroup(secret)).ticket, /ticket/]
  ]
  for (const [text, cause] of cases) await refuses(t, () => openGroup(text as string), cause)
})

test('opens no group when one character of the secret is wrong', async (t) => {
  const typos = Array.from(secret, (char, i) => secret.slice(0, i) + (char === 'A' ? 'E' : 'A') + secret.slice(i + 1))
  const results = await Promise.allSettled(typos.map(openGroup))
  t.deepEqual(results.filter(({ status }) => status === 'fulfilled'), [])
})

test('names the cause, and never repeats the secret, when a text is no ticket', async (t) => {
  const { ticket, room } = await openGroup(secret)
  const cases: [unknown, RegExp][] = [
    [undefined, /missing/],
    [room, /no ticket/],
    [secret, /secret, which a pub must never get/],
    [`${ticket} https://example.org/#${secret}`, /secret, which a pub must never get/],
    [`${ticket.slice(0, -1)} A`, /too short/],
    [`${ticket.slice(0, -1)}B`, /typing error/]
  ]
  for (const [text, cause] of cases) for (const call of [roomOf, pubOptions]) await refuses(t, () => call(text as string), cause)
})

test('never repeats the secret when it is passed in place of the group, or as its room', async (t) => {
  const group = await openGroup(secret)
  await refuses(t, () => createStore({ host: 'ann', group: secret as never }), /await openGroup/)
  await refuses(t, () => createStore({ host: 'ann', group: openGroup(secret) as never }), /await openGroup/)
  await refuses(t, () => createStore({ host: 'ann', group, net: secret }), /option net/)
  const ann = await new World().start({ host: 'ann', options: () => ({ group }) })
  await refuses(t, () => ann.open(secret), /cannot name a room/)
})

test('shows only the room when a group or its store is logged or copied', async (t) => {
  const group = await openGroup(secret)
  const store = createStore({ host: 'ann', group })
  const all = { depth: Infinity, showHidden: true }
  const texts = [
    inspect(group, all),
    JSON.stringify(group),
    inspect(group, { customInspect: false }),
    inspect(structuredClone(group))
  ]
  for (const text of texts)
    t.deepEqual([text.includes(group.room), repeats(text, secret), repeats(text, group.ticket)], [true, false, false])
  t.notOk(repeats(inspect(store, all), group.ticket))
  await store.close()
})
