/**
 * Serves a small social network with its pub: posts, photos, threads, likes and hashtags.
 *
 *     npm start -- [port]                    a demo with three made-up people, and a pub that can lie
 *     npm start -- --club [port] [address]   a club: prints its invitation, and keeps the pub's files in `data`
 *
 * docs/addons/clubs.md has a club's other flags. Read app.js for the data, and page.js for the
 * page. Joining, logins, photos and accounts come from `pull-gossip/club` and `pull-gossip/club-server`.
 * Add `?as=other` to the page's address for a second person.
 */
import { parseArgs } from 'node:util'
import { startPub } from 'pull-gossip/club-server'
import { net } from './app.js'
import { pageRoutes } from './club/pub/page-routes.js'

const options = /** @type {const} */ ({
  club: { type: 'boolean' },
  restored: { type: 'boolean' },
  origin: { type: 'string' },
  data: { type: 'string', default: 'data' },
  'members-max': { type: 'string', default: '500' },
  'quota-mb': { type: 'string', default: '200' }
})
const { values, positionals } = parseArgs({ options, allowPositionals: true })
const [port = '8080', address = '127.0.0.1'] = positionals

/** @param {'members-max' | 'quota-mb'} flag */
function numberOf(flag) {
  if (/^[1-9]\d*$/.test(String(values[flag]))) return Number(values[flag])
  throw new Error(`--${flag} must be a whole number above 0, not ${JSON.stringify(values[flag])}.`)
}

async function startClub() {
  const membersMax = numberOf('members-max')
  const pub = await startPub({
    net,
    port: Number(port),
    address,
    origin: values.origin?.toString(),
    folder: String(values.data),
    restored: values.restored === true,
    membersMax,
    quotaBytes: numberOf('quota-mb') * 1e6,
    publicRoutes: await pageRoutes({ FIRST_FRIEND: 'null', MEMBERS_MAX: String(membersMax) })
  })
  return { url: pub.invitationLink(), close: pub.close }
}

const { url, close } = values.club ? await startClub() : await (await import('./demo.js')).startDemo(port, address)
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => close().then(() => process.exit()))
console.log(`open ${url}`)
