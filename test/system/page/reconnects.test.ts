/**
 * Tests the program's page and an EventSource behind proxies, and after a lost connection.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import test from 'tape'
import { skip } from '../../support/chromium.js'
import { post, relayed, served, until } from '../../support/requests.js'
import { flag, opened } from './opened.js'

test('the page works behind a path of a proxy', { skip }, async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const proxy = createServer(({ method, url = '', headers }, response) => {
    const path = url.replace(/^\/alpha/, '')
    request({ port, path, method, headers }, (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 0, answer.headers)))
      .on('error', () => {}).end()
  }).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  t.teardown(() => {
    proxy.closeAllConnections()
    proxy.close()
  })
  await post(port, '/counters/calls', { increment: 5 })
  // It asks for nothing outside of that path.
  const page = await opened(t, `http://127.0.0.1:${(proxy.address() as AddressInfo).port}/alpha/`)
  await flag(page, 'coherent')
  await page.locator('.row', { hasText: 'calls' }).locator('.value', { hasText: /^5$/ }).waitFor()
  t.pass('values are shown')
})

test('an EventSource gets each missed event once when it reconnects', { skip }, async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const { url, cut } = await relayed(t, port)
  const page = await opened(t, url)
  page.removeAllListeners('console')
  await page.evaluate(`
    globalThis.told = []
    const bus = new EventSource('/bus')
    const changes = new EventSource('/events?names=calls')
    for (const source of [bus, changes]) source.addEventListener('host', () => told.push('host of ' + new URL(source.url).pathname))
    for (const event of ['heard', 'skipped', 'gap']) bus.addEventListener(event, ({ data }) => told.push(event + ' ' + JSON.parse(data).args))
    for (const event of ['change', 'skipped']) changes.addEventListener(event, ({ data }) => told.push(event + ' ' + JSON.parse(data).value))
  `)
  const told = async (...last: string[]): Promise<string[]> => {
    let all: string[] = []
    for (let i = 0; i < 600 && !last.every((one) => all.includes(one)); i += 1) {
      if (i > 0) await page.waitForTimeout(50)
      all = await page.evaluate('told')
    }
    return all
  }
  const write = async (i: number): Promise<void> => {
    await post(port, '/bus/n', { args: [i] })
    await post(port, '/counters/calls', { increment: 1 })
  }
  await told('host of /bus', 'host of /events')
  await write(1)
  await told('heard 1', 'change 1')
  cut()
  await write(2)
  await write(3)
  await told('heard 3', 'change 3')
  await write(4)
  const all = await told('heard 4', 'change 4')
  t.deepEqual(all.filter((one) => one.startsWith('heard')), ['heard 1', 'heard 2', 'heard 3', 'heard 4'])
  t.equal(all.filter((one) => one.startsWith('host')).length, 4, 'both came back')
  t.notOk(all.some((one) => /skipped|gap/.test(one)), 'and nothing was skipped')
})

test('the page and the EventSource of the docs reconnect after a proxy answered 502', { skip }, async (t) => {
  const { port } = await served(t, 'α', '--http-write')
  const refused = new Set<string>()
  let isDown = false
  const proxy = createServer((asked, response) => {
    const { url: path = '', method, headers } = asked
    if (!isDown)
      return void asked.pipe(
        request({ port, host: '127.0.0.1', path, method, headers }, (answer) => {
          answer.on('error', () => {}).pipe(response.writeHead(answer.statusCode ?? 502, answer.headers))
        }).on('error', () => response.destroy())
      )
    refused.add(path.replace(/\?.*/, ''))
    response.writeHead(502).end('Bad Gateway')
  }).listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  t.teardown(() => {
    proxy.close().closeAllConnections()
  })
  const page = await opened(t, `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`)
  page.removeAllListeners('console')
  await flag(page, 'coherent')
  const docs = readFileSync(new URL('../../../docs/operations/http.md', import.meta.url), 'utf8')
  const [, script = ''] = /<script>(.*?)<\/script>/s.exec(docs) ?? []
  await page.evaluate(`{${script.replace('document.title', 'globalThis.shown')}}`)
  const shows = async (value: string): Promise<void> => {
    await post(port, '/counters/calls', { increment: 1 })
    isDown = false
    await until(async () => await page.evaluate('globalThis.shown') === value)
    t.equal(await page.evaluate('globalThis.shown'), value)
  }
  await shows('1')
  isDown = true
  proxy.closeAllConnections()
  await until(() => refused.has('/events') && refused.has('/view'))
  await flag(page, 'gone')
  await shows('2')
  await flag(page, 'coherent')
})
