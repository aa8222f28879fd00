/*
 * The topology page in a real browser, with a live appliance: what an operator sees and does during a planned
 * failover and a real one. Screenshots are stored in screenshots/.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { fromUtf8 } from '../../../shared/config/split-args.ts'
import { type Browser, openBrowser, unfoldedText } from '../../support/browser.ts'
import { freePort } from '../../support/free-port.ts'
import { founder, foundRecord } from '../../support/record.ts'
import { type ServerProcess, startHoldfast, startSentinel } from '../../support/servers.ts'

const token = 's3cr€t'
const backups = mkdtempSync(join(tmpdir(), 'holdfast-page-'))
let browser: Browser
let page: Page
let servers: ServerProcess[]

const addressOf = (server: ServerProcess) => `127.0.0.1:${server.port}`
const shown = (selector: string) => unfoldedText(page, selector)
const focused = () => page.evaluate('document.activeElement.textContent')
const shoot = (name: string) => page.screenshot({ path: `screenshots/${name}.png`, fullPage: true })

/** Waits until the page shows it; after a timeout, fails with the text of the page. */
const untilShown = (selector: string, text: string) => expect.poll(() => shown(selector)).toContain(text)

beforeAll(async () => {
  const common = `enable-debug-command yes\nrepl-diskless-sync-delay 0\nbackup-to ${backups}\n`
  const first = await startHoldfast({ config: common })
  const follow = { config: `${common}replicaof 127.0.0.1 ${first.port}\n` }
  servers = [first, await startHoldfast(follow)]
  const port = await freePort()
  const config = [
    `sentinel monitor mymaster 127.0.0.1 ${first.port} 2`,
    // Only the kill may cause a failover, however busy the browser keeps the machine.
    'sentinel down-after-milliseconds mymaster 600000',
    'sentinel refused-after-milliseconds mymaster 500',
    'sentinel failover-timeout mymaster 6000',
  ].join('\n')
  const control = `\ncontrol-port ${port}\ncontrol-token ${fromUtf8(token)}\ncontrol-anonymous-reads yes\n`
  await Promise.all([config + control, config, config].map(each => startSentinel({ config: each })))
  browser = await openBrowser()
  page = await browser.context.newPage()
  page.setDefaultTimeout(60_000)
  await page.goto(`http://127.0.0.1:${port}/`)
})

afterAll(async () => {
  await browser?.close()
  await Promise.all(servers.map(server => server.kill9()))
  rmSync(backups, { recursive: true, force: true })
})

test('says in one sentence that all is well, and who is who', async () => {
  expect(page.url()).toMatch(/\/ui\/$/)
  await page.getByLabel('Time by command').waitFor()
  expect(await page.locator('table').count()).toBe(0)
  await untilShown('h1', 'All is well')
  await untilShown('.summary', '1 replica in step, 3 sentinels on watch')
  expect(await shown('.primary h3')).toBe(addressOf(servers[0]!))
  expect(await shown('.replicas h3')).toBe(addressOf(servers[1]!))
  await expect.poll(() => shown('.primary dl')).toMatch(/commands\/s\s+\d.*backup age\s+\d+ s/s)
  expect(await shown('.machines h2')).toContain('everything runs on one')
  expect(await page.locator('.machines li').count()).toBe(5)
  await expect.poll(() => page.locator('.plot canvas').count()).toBe(4)
  expect(await page.locator('.plot > div').first().getAttribute('aria-label')).toMatch(
    /^Memory, now: .* [KM]iB/,
  )
  await expect
    .poll(() => page.locator('.plot > div').nth(1).getAttribute('aria-label'))
    .toMatch(/^Latency, now: .* [µm]?s/)
})

test('a primary that answers OOM is not shown as taking writes', async () => {
  const client = await servers[0]!.connect()
  await client.send('CONFIG', 'SET', 'maxmemory', '1', 'force', 'yes')
  await untilShown('h1', 'The memory is full')
  await untilShown('.primary', 'takes no writes')
  await untilShown('main > .plots', '% of 1 B')
  await client.send('CONFIG', 'SET', 'maxmemory', '0').finally(() => client.close())
  await untilShown('.primary', 'takes writes')
})

test('why it is slow: keys, arguments and clients need the token, and stay text', async () => {
  const key = '<img src=x>:a.b.c.svc'
  const client = await servers[0]!.connect()
  await client.send('CLIENT', 'SETNAME', '<i>shop</i>')
  await client.send('SETRANGE', key, '21000000', 'x')
  await client.send('WAIT', '1', '0')
  await client.send('EVAL', 'for i = 1, 5e6 do tostring(i) end', '1', key).finally(() => client.close())
  await page.getByRole('button', { name: 'Examine again' }).click()
  await untilShown('[aria-label="Slow commands"]', 'EVAL')
  const open = await (await fetch(new URL('/api/v1/diagnosis', page.url()))).text()
  expect(open).toContain('EVAL')
  expect(open).not.toMatch(/img|shop|tostring|holdfast-page-/)
  await page.getByLabel('control-token').fill('wrong €')
  await page.keyboard.press('Enter')
  await untilShown('.unlock', 'the token is not that of control-token')
  await page.getByLabel('control-token').fill(token)
  await page.keyboard.press('Enter')
  await untilShown('.findings', `The string "${key}" in database 0 of ${addressOf(servers[0]!)}`)
  expect(await shown('[aria-label="Slow commands"]')).toMatch(/<i>shop<\/i>.*tostring\(i\) end 1 <img/)
  expect(await shown('[aria-label="Memory by prefix"]')).toMatch(/100 %\s+<img src=x>:/)
  expect(await shown('[aria-label="Restorable window"]')).toMatch(/up to [\d.]+ s ago|waiting for a snapshot/)
  expect(await page.locator(':is(.diagnosis, .findings) :is(img, i)').count()).toBe(0)
  await shoot('diagnosis')
  await page.evaluate('sessionStorage.clear()')
})

test('the headline points to a critical finding for as long as there is one', async () => {
  const again = page.getByRole('button', { name: 'Examine again' })
  const clients = await Promise.all(servers.map(server => server.connect()))
  await clients[0]!.send('DEBUG', 'SLEEP', '1.1')
  await again.click()
  await untilShown('h1', 'but there was trouble')
  for (const client of clients) await client.send('SLOWLOG', 'RESET').finally(() => client.close())
  await again.click()
  await expect.poll(() => shown('h1')).toBe('All is well')
  expect(await focused()).toBe('Examine again')
})

test('fits a phone, and follows the system into the dark', async () => {
  const ground = () => page.evaluate('getComputedStyle(document.body).backgroundColor')
  const light = await ground()
  await shoot('light')
  await page.emulateMedia({ colorScheme: 'dark' })
  expect(await ground()).not.toBe(light)
  await page.setViewportSize({ width: 360, height: 740 })
  // The plot does not change until it is drawn again.
  await page.evaluate("document.querySelector('.uplot').style.width = '565px'")
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360)
  const cells = "[...document.querySelectorAll('td')].map(each => each.getBoundingClientRect().right)"
  expect(Math.max(...(await page.evaluate<number[]>(cells)))).toBeLessThan(360)
  await shoot('phone')
  await page.setViewportSize({ width: 1280, height: 900 })
})

test('a planned failover, by keyboard: the dialog asks, a wrong token changes nothing', async () => {
  await page.getByRole('button', { name: 'Fail over …' }).focus()
  await page.keyboard.press('Enter')
  await untilShown('dialog', `${addressOf(servers[1]!)} takes over`)
  await page.keyboard.type('wrong')
  await page.keyboard.press('Enter')
  await untilShown('dialog [role=alert]', 'the token is not that of control-token')
  expect(await shown('.primary h3')).toBe(addressOf(servers[0]!))
  await page.locator('dialog').getByLabel('Token').fill(token)
  await page.keyboard.press('Enter')
  await untilShown('.primary h3', addressOf(servers[1]!))
  await untilShown('.timeline', `${addressOf(servers[1]!)} is the primary now`)
  expect(await page.locator('dialog').count()).toBe(0)
  await untilShown('[aria-label=Failovers]', 'planned handover')
  await untilShown('h1', 'All is well')
  expect(await focused()).toBe('Fail over …')
})

test('a primary that dies: the page says who took over, why, and what is missing', async () => {
  await servers[1]!.kill9()
  await untilShown('.primary h3', addressOf(servers[0]!))
  await untilShown('.replicas', 'does not answer')
  await untilShown('main', 'No replica can be promoted')
  const events = await shown('.timeline')
  expect(events).toContain('The sentinels agree that the primary is down')
  expect(events).toContain(`${addressOf(servers[0]!)} is the primary now`)
  await untilShown('.findings', 'Cause: the primary ended')
  await untilShown('.gaps', `${addressOf(servers[1]!)}: no figures at all`)
  const { findings } = await (await fetch(new URL('/api/v1/diagnosis', page.url()))).json()
  expect(findings).toContainEqual(expect.objectContaining({ code: 'replica-down', isCondition: true }))
  await shoot('failover')
  await servers[1]!.start()
  await untilShown('h1', 'All is well')
})

test('a replica is not in step with a frozen primary', async () => {
  servers[0]!.pause()
  await expect
    .poll(() => shown('.replicas'))
    .not.toContain('in step')
    .finally(() => servers[0]!.resume())
  await untilShown('.replicas', 'in step')
})

test('a flush in the journal is the headline', async () => {
  const findings = [{ severity: 'warning', code: 'flush', facts: 'FLUSHALL deleted 1 key.', remedy: '' }]
  await page.route('**/journal?*', route => route.fulfill({ json: { entries: [], findings } }))
  await untilShown('.summary', 'Keys were flushed')
  await page.unrouteAll()
})

test('with quorum writes: the sync set, and what to do without a majority', async () => {
  const switchOn = async () => {
    const client = await servers[0]!.connect()
    return (await client.send('CONFIG', 'SET', 'quorum-writes', 'receipt').finally(() => client.close())).kind
  }
  await foundRecord(servers.map(founder))
  await expect.poll(switchOn).not.toBe('error')
  await untilShown('.sync-set', 'Quorum writes: receipt 2 of 2 must have a write')
  await expect.poll(() => shown('.sync-set dl')).toMatch(/commit offset\s+\d.*lease\s+\d+ ms/s)
  await shoot('quorum')
  // On a busy machine the set may have elected the other server meanwhile.
  const primary = await shown('.primary h3')
  await servers.find(server => addressOf(server) !== primary)!.kill9()
  await untilShown('h1', 'The sync set has no leader')
  await untilShown('.primary', 'takes no writes')
})
