/**
 * Holds the released frames and records of admission. Never change the texts here.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import test from 'tape'
import { createPub } from '../../../addons/entries/pub.js'
import { eventually } from '../../support/deadline.js'
import { scratchFolder } from '../../support/scratch.js'

const [token, ticket] = [`token1-${'A'.repeat(43)}`, `ticket1-${'E'.repeat(43)}`]
const [first, second] = ['group1-qaZjh3agQADRcN2dfNUQym', 'group1-0bksICax97IF6GdiFeglmY']

const file = `
5cc6252ddb40bcdc 0 {"format":1,"owners":[{"name":"ann","tokenHash":"713f82d8e60da6c1c3cdd523320e52c6b5c94762df69e0ee5e61189967f93a01","quota":{"roomsMax":1}}]}

c5b3bf75299a8404 1 {"format":1,"rooms":[{"room":"group1-qaZjh3agQADRcN2dfNUQym","id":"group1-qaZjh3agQADRcN2dfNUQym","owner":"ann","ticket":"ticket1-AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA","state":"current","next":null,"data":"kept"}],"admission":{"owner":"ann","at":1798000000000}}
`

const exchanges = [
  [['ask', 1, null, 'check', first, first], ['answer', 1, 'current', false]],
  [['ask', 2, token, 'admit', ticket], ['answer', 2, 'rooms']],
  [['ask', 3, token, 'move', first, ticket], ['answer', 3, 'done']],
  [['ask', 4, token, 'renew', first, ticket], ['answer', 4, 'retired']],
  [['ask', 5, token, 'check', first, first], ['answer', 5, 'moved', true]],
  [['ask', 6, token, 'release', first, 'a later field'], ['answer', 6, 'done']],
  [['ask', 7, null, 'end', second], ['answer', 7, 'token']],
  [['ask', 8, null, 'a later verb'], ['answer', 8, 'unsupported']],
  [['ask', 9, token, 'move', first, ticket], ['answer', 9, 'released']]
]

test('gives the released answers when it has a released file, and gets released requests', async (t) => {
  const journal = scratchFolder()
  writeFileSync(join(journal, 'admissions.log'), file)
  const pub = await createPub({ host: 'pub', journal, limits: { closeMs: 1, pingMs: 1e6, timeoutMs: 1e7 } })
  t.teardown(() => pub.close())
  const [stream, heard] = [pub.createStream(), [] as unknown[]]
  const unsent = [['hi', 1, 'member'], ...exchanges.map(([request]) => request)]
  stream.sink((abort, cb) => {
    if (abort) cb(abort)
    else if (unsent.length > 0) cb(null, { $: unsent.shift() })
  })
  const listen = (): void =>
    stream.source(null, (end, frame) => {
      if (end) return
      heard.push((frame as { $: unknown }).$)
      listen()
    })
  listen()
  await eventually(() => heard.length >= exchanges.length + 2)
  t.deepEqual(heard.slice(1), [['admits'], ...exchanges.map(([, answer]) => answer)])
})
