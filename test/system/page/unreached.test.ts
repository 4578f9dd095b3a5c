/**
 * Tests in headless Chromium what a page reports while its server is unreachable.
 */
import { createServer, type AddressInfo } from 'node:net'
import { once } from 'node:events'
import { chromium } from 'playwright-core'
import test from 'tape'
import { args, executablePath, host, inPage, pageOfCode, served, skip } from '../../support/chromium.js'
import { deadlineMs } from '../../support/deadline.js'
import { freePort } from '../../support/loopback.js'

test('a page reports that its server is unreachable, and what to check', { skip }, async (t) => {
  const browser = await chromium.launch({ executablePath, args, headless: true, timeout: deadlineMs })
  t.teardown(() => browser.close())
  const page = await browser.newPage()
  await page.goto(`http://${host}:${await served(t, await pageOfCode('test/system/page/dial.ts'))}`, { timeout: deadlineMs })
  const away = `ws://${host}:${await freePort()}/gossip`
  t.equal(
    await inPage(page, `failure('${away}')`),
    `ERR_RESET: the server was not reached at ${away}; nothing was changed. See that it runs, and takes WebSockets there.`
  )

  // It takes connections, and answers nothing.
  const silent = createServer(() => {}).listen(0, host)
  await once(silent, 'listening')
  t.teardown(() => silent.close())
  const slow = `ws://${host}:${(silent.address() as AddressInfo).port}/gossip`
  t.equal(
    await inPage(page, `failure('${slow}', 100)`),
    `ERR_TIMEOUT: nobody answered at ${slow} for 100 ms; it is dialled again.`
  )
})
