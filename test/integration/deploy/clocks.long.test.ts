/* What an operator is told before promoting a server whose clock is an hour ahead. */
import { expect, onTestFinished, test } from 'vitest'
import { openBrowser } from '../../support/browser.ts'
import { freePort, freePorts } from '../../support/free-port.ts'
import { startHoldfast, startSentinel } from '../../support/servers.ts'
import { holdfast } from '../cli/tool.ts'
import { up } from './running-up.ts'

const SHIFT = 'const { now } = Date; Date.now = () => now() + 3_600_000'
const AHEAD = { NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(SHIFT)}` }

test('the page warns before a failover, and offers none on a standby', async () => {
  const primary = await startHoldfast({ config: 'repl-diskless-sync-delay 0\n' })
  await startHoldfast({ config: `replicaof 127.0.0.1 ${primary.port}\n`, env: AHEAD })
  const port = await freePort()
  await startSentinel({ config: `control-port ${port}\nsentinel monitor m 127.0.0.1 ${primary.port} 2\n` })
  const browser = await openBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.context.newPage()
  page.setDefaultTimeout(120_000)
  await page.goto(`http://127.0.0.1:${port}/`)
  await page.getByRole('button', { name: 'Fail over …' }).click()
  await expect.poll(() => page.locator('dialog').innerText()).toContain('keys expire that much too early')

  const { m } = (await (await fetch(`http://127.0.0.1:${port}/api/v1/health`)).json()) as { m: object }
  const site = { role: 'standby', epoch: 1, partner: 'east', lag: null }
  const json = { m: { ...m, problems: [], site } }
  await page.route('**/health', route => route.fulfill({ json }))
  await expect.poll(() => page.locator('.primary').innerText()).toContain('in the other site')
  expect(await page.locator('.primary button').count()).toBe(0)
})

test("the doctor names a standby's clocks, and a switch to it needs a flag", async () => {
  const flags = async () => ['-p', await freePorts(3), '-s', await freePorts(3), '--proxy-port=0']
  const patient = ['--set=warm-up=no', '--set=quorum-timeout=20000']
  await up('east', [...(await flags()), ...patient])
  await up('west', [...(await flags()), ...patient, '--standby-of=east'], AHEAD)
  await expect
    .poll(async () => JSON.parse((await holdfast('doctor', '--data=west', '--json')).out), { interval: 2000 })
    .toMatchObject({
      gaps: [],
      servers: new Array(3).fill({ role: 'replica' }),
      findings: expect.arrayContaining([expect.objectContaining({ code: 'clock-skew' })]),
    })
  const early = expect.stringContaining('keys expire that much too early')
  expect(await holdfast('site', 'status', '--data=east')).toMatchObject({ code: 2, out: early })
  expect(await holdfast('site', 'promote', '--data=west')).toMatchObject({ code: 1, err: early })
  const words = ['site', 'switch', '--data=west']
  expect(await holdfast(...words)).toMatchObject({ code: 1, err: expect.stringContaining('--ignore-clocks') })
  expect(await holdfast(...words, '--ignore-clocks', '--dry-run')).toMatchObject({ code: 0 })
})
