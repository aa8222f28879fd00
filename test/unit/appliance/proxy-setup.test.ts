/* Which port the proxy of `holdfast up` gets. test/integration/deploy/up-proxy.release.test.ts runs it. */

import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { Server } from 'node:http'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import {
  checkProxyFlag,
  chooseProxyPort,
  hasStarted,
  writeProxyConfig,
} from '../../../cli/appliance/proxy-setup.ts'
import { checkProxyWishes } from '../../../cli/appliance/proxy-wishes.ts'
import { writeFirstConfigs } from '../../../cli/core/local/directory.ts'
import { layout } from '../../../cli/core/local/layout.ts'
import { proxyUrl } from '../../../cli/core/local/local.ts'
import { USUAL } from '../../../cli/core/local/wording.ts'

const parent = mkdtempSync(join(tmpdir(), 'holdfast-test-proxy-setup-'))
afterAll(() => rmSync(parent, { recursive: true }))
const planOf = (settings = {}) => layout({ ...USUAL, ...settings }, mkdtempSync(join(parent, 'data')))

test.each([
  [16_379, 'port 26379 belongs to sentinel-1'],
  [60_000, 'port 70000 is above 62535'],
])('with --port %i the appliance starts without it', async (port, why) => {
  expect((await chooseProxyPort(undefined, planOf({ port }), 'holdfast')).lack).toContain(
    `no proxy, because its ${why}`,
  )
})

test('a taken port is refused only if it is asked for', async () => {
  await using holder = createServer(socket => socket.destroy()).listen(0, '127.0.0.1')
  await once(holder, 'listening')
  const [{ port }, plan] = [holder.address(), planOf()]
  await expect(chooseProxyPort(`${port}`, plan, 'holdfast')).rejects.toThrow(`Nothing was started`)
  writeProxyConfig(plan, port)
  expect((await chooseProxyPort(undefined, plan, 'holdfast')).lack).toContain(
    `no proxy, because its port ${port}`,
  )
})

test('a directory keeps the wish for no proxy', async () => {
  const plan = planOf()
  writeProxyConfig(plan, 7000)
  expect(proxyUrl(plan)).toBe('redis://127.0.0.1:7000')
  writeProxyConfig(plan, 0)
  expect([proxyUrl(plan), await chooseProxyPort(undefined, plan, 'holdfast')]).toEqual([
    undefined,
    { port: 0 },
  ])
})

test('a cluster that has run without one gets it only on request, and then keeps it', async () => {
  const cluster = planOf({ shards: 3, port: 60_000 })
  const choose = (given?: string) => chooseProxyPort(given, cluster, 'holdfast')
  expect((await choose()).lack).toContain('port 69999 is above')
  writeFirstConfigs(cluster)
  expect(await choose()).toEqual({ port: 0 })
  writeProxyConfig(cluster, 60_001)
  expect((await choose()).lack).toContain('port 60001 belongs to node-2')
})

test("the proxy's directives need the proxy of a cluster, and values that it takes", () => {
  const check = (value: string, hasProxy: boolean) => () =>
    checkProxyWishes(
      [
        ['hz', '20'],
        ['pipeline-order', value],
      ],
      hasProxy,
    )
  expect(check('slot', true)).not.toThrow()
  expect(check('slot', false)).toThrow('for the proxy of a cluster')
  expect(check('any', true)).toThrow(/^Cannot set pipeline-order: .*connection, release, slot/)
})

test('the flag takes only ports', () => {
  for (const given of ['', '-1', 'no', '65535'])
    expect(() => checkProxyFlag(given, 'holdfast')).toThrow('must be a number')
})

test.each([
  [200, 'ready', true],
  [503, 'drained', true],
  [503, 'no sentinel has named a primary', false],
])('a proxy that answers %i %s has started: %s', async (status, text, expected) => {
  await using control = new Server((_, reply) => reply.writeHead(status).end(`${text}\n`))
  await once(control.listen(0, '127.0.0.1'), 'listening')
  expect(await hasStarted(`http://127.0.0.1:${control.address().port}`)).toBe(expected)
})
