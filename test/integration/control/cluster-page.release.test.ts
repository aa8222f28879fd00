/* The page of a cluster with a password, in a real browser. Screenshots are stored in screenshots/. */
import { appendFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Cluster } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { openBrowser, unfoldedText } from '../../support/browser.ts'
import { freePort } from '../../support/free-port.ts'
import { ask, root } from '../package/processes.ts'

const { startAppliance } = createRequire(import.meta.url)(join(root, 'dist/library/index.js'))
const at = ({ port }) => `127.0.0.1:${port}`

test('the page shows the figures of all nodes and earlier events, and fails over', async () => {
  await using cluster = await startAppliance({
    shards: 3,
    password: 'wörd',
    quorumWrites: 'receipt',
    config: { 'warm-up': false },
  })
  const [own, middle, last] = cluster.shards
  const port = await freePort()
  appendFileSync(join(own.servers[2].dir, 'server.conf'), `control-port ${port}\ncontrol-token s3cret\n`)
  await cluster.restart(own.servers[2])
  const redis = new Cluster(cluster.seeds, cluster.options)
  await Promise.all(Array.from({ length: 3000 }, (_, n) => redis.set(`key:${n}`, n))).finally(() =>
    redis.disconnect(),
  )
  const dead = await middle.kill()
  await cluster.restart()

  const browser = await openBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.context.newPage()
  const errors: Error[] = []
  page.on('pageerror', error => errors.push(error))
  const shown = (selector: string) => expect.poll(() => unfoldedText(page, selector), { interval: 300 })
  const shoot = (name: string) => page.screenshot({ path: `screenshots/cluster-${name}.png`, fullPage: true })
  await page.goto(`http://127.0.0.1:${port}/ui/#token=s3cret`)
  await shown('.slots h2').toContain('3,000 keys')
  await shown('.timeline').toContain(`has taken over from ${at(dead)}`)
  await shown('.timeline').toContain(`${at(dead)} answers again`)
  await shown('[aria-label="Memory by prefix"]').toMatch(/3,000\s.*100 %\s+key:/)
  await shown('.findings').toContain(`took over from ${at(dead)}`)
  const [, heir] = await last.replicas()
  const keys = (await ask(heir.url, 'DBSIZE')).toLocaleString('en-US')
  await shown(`[data-address="${at(heir)}"]`).toMatch(
    new RegExp(`in step.*keys\\s+${keys}\\s+memory\\s+\\d.*to confirm\\s+\\d`, 's'),
  )

  await page.getByRole('button', { name: 'Fail over …' }).last().click()
  await page.getByLabel('New primary').selectOption({ label: at(heir) })
  await shoot('dialog')
  await page.getByRole('button', { name: 'Fail over now' }).click()
  await shown('.timeline').toContain(`${at(heir)} has taken over`)
  expect(await last.primary()).toBe(heir)
  await shown('h1').toContain('All is well')
  await shown('[aria-label=Failovers]').toContain('planned handover')
  expect(await page.evaluate('document.activeElement.textContent')).toBe('Fail over …')
  await shoot('light')

  const promote = async (replica: string, token = 's3cret') => {
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' }
    const url = `http://127.0.0.1:${port}/api/v1/actions/cluster-failover`
    const answer = await fetch(url, { method: 'POST', headers, body: JSON.stringify({ replica }) })
    return `${answer.status} ${(await answer.json()).detail}`
  }
  const id = await ask(dead.url, 'CLUSTER', 'MYID')
  expect(await promote(id, 'wrong')).toMatch(/^401/)
  expect(await promote('nobody')).toMatch(/^404/)
  await ask(dead.url, 'ACL', 'SETUSER', 'default', '-info', '-cluster|failover')
  expect(await promote(id)).toContain(`409 ${at(dead)}: NOPERM`)
  await shown('.refused').toContain('The figures of 1 node are missing')

  for (const replica of await last.replicas()) await replica.kill()
  await shown('.summary').toMatch(/The sync set has no leader|The primary is down|The cluster is down/)
  expect(await page.getByRole('button', { name: 'Fail over …' }).last().isDisabled()).toBe(true)
  await page.emulateMedia({ colorScheme: 'dark' })
  await page.setViewportSize({ width: 360, height: 740 })
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360)
  await shoot('phone')
  expect(errors).toEqual([])
})
