/**
 * Drives tabs that are really hidden and frozen, in Chromium and Firefox. Playwright would keep each
 * tab visible, and cannot drive the machine's own Firefox.
 */
import { existsSync } from 'node:fs'
import { launch, type Browser, type Page } from 'puppeteer-core'
import type { Test } from 'tape'
import { args, browserPath } from '../../support/chromium.js'
import { deadlineMs, until } from '../../support/deadline.js'
import { lack } from '../../support/lack.js'

const firefoxPath = process.env['PULL_GOSSIP_FIREFOX'] ?? ['/usr/bin/firefox-esr', '/usr/bin/firefox'].find(existsSync) ?? ''

export const skipFirefox = lack(firefoxPath === '' ? 'there is no Firefox; PULL_GOSSIP_FIREFOX may name one' : null)

/** Without DNS, the browser's own errands find nobody. */
const extraPrefsFirefox = {
  'network.dns.disabled': true,
  'network.trr.mode': 5,
  'network.proxy.type': 0,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'dom.push.connection.enabled': false,
  'dom.ipc.processPrelaunch.enabled': false,
  'toolkit.telemetry.enabled': false
}

/** Starts a browser with a new profile, until the test ends. `prefs` are further settings of Firefox. */
export async function browserOf(t: Test, kind: 'chromium' | 'firefox', prefs = {}): Promise<Browser> {
  const options = kind === 'firefox'
    ? { browser: kind, executablePath: firefoxPath, extraPrefsFirefox: { ...extraPrefsFirefox, ...prefs } }
    : { executablePath: browserPath, args: [...args, '--no-proxy-server'] }
  const browser = await launch({ ...options, timeout: deadlineMs, protocolTimeout: deadlineMs })
  t.teardown(() => browser.close())
  return browser
}

/** Opens a tab in front of the others. */
export async function tabAt(browser: Pick<Browser, 'newPage'>, url: string): Promise<Page> {
  const tab = await browser.newPage()
  tab.setDefaultTimeout(deadlineMs)
  await tab.goto(url)
  return tab
}

const frozen = new WeakSet<Page>()

async function setState(tab: Page, state: 'frozen' | 'active'): Promise<void> {
  await (await tab.createCDPSession()).send('Page.setWebLifecycleState', { state })
}

/** Hides a tab of Chromium, and stops its tasks, as a phone does. `evaluate` still runs code in it. */
export async function freeze(tab: Page): Promise<void> {
  frozen.add(tab)
  await setState(tab, 'frozen')
}

/** Brings a tab to the front, also a frozen one. */
export async function wake(tab: Page): Promise<void> {
  if (frozen.delete(tab)) await setState(tab, 'active')
  await tab.bringToFront()
}

/** Waits until an expression, or its promise, is true in the tab. */
export async function holds(tab: Page, expression: string): Promise<void> {
  await until(`the tab had ${expression}`, async () => Boolean(await tab.evaluate(expression)))
}
