/* How the supervisor of `holdfast up` stops a server, and keeps the port of its proxy. */
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { NodeProcess } from '../../../cli/appliance/node-process.ts'
import { isFree } from '../../../cli/core/local/busy-ports.ts'
import { proxyIn } from '../../../cli/core/local/layout.ts'
import { freePort } from '../../support/free-port.ts'
import { directoriesOfEachTest } from '../persistence/saving-fixture.ts'

const newDirectory = directoriesOfEachTest()

test('a server that cannot end at first is asked again, and saves', async () => {
  const directory = newDirectory()
  const [configPath, logPath, pidPath, dump] = ['conf', 'log', 'pid', 'dump.rdb'].map(name =>
    join(directory, name),
  )
  writeFileSync(configPath, `bind 127.0.0.1\nport ${await freePort()}\nsave 3600 1\nwarm-up no\n`)
  const server = new NodeProcess({
    kind: 'server',
    name: 'server-1',
    directory,
    configPath,
    logPath,
    pidPath,
  })
  server.start()
  onTestFinished(() => void (server.pid && process.kill(server.pid, 'SIGKILL')))
  await expect.poll(() => server.lastWords(20)).toContain('Ready to accept')
  mkdirSync(dump)
  const stopped = server.stop()
  await expect.poll(() => server.lastWords(20)).toContain('Errors trying to shut down')
  rmdirSync(dump)
  await stopped
  expect(readFileSync(dump, 'latin1')).toMatch(/^REDIS/)
})

test('a client that connects between two proxies is served by the second', async () => {
  const [port, nowhere] = [await freePort(), await freePort()]
  const node = proxyIn(newDirectory(), port)
  mkdirSync(node.directory)
  writeFileSync(
    node.configPath,
    `bind 127.0.0.1\nport ${port}\nsentinels 127.0.0.1:${nowhere}\nhold-timeout 1\n`,
  )
  const proxy = new NodeProcess(node)
  proxy.start()
  onTestFinished(() => void (proxy.pid && process.kill(proxy.pid, 'SIGKILL')))
  await expect.poll(() => proxy.lastWords(20)).toContain('Ready to accept')
  for (const signal of ['SIGTERM', 'SIGKILL']) {
    process.kill(proxy.pid, signal)
    await expect.poll(() => proxy.pid).toBeUndefined()
    const client = connect(port, '127.0.0.1')
    await once(client, 'connect')
    proxy.start()
    expect(String(await once(client, 'data'))).toMatch(/^-MASTERDOWN/)
    client.destroy()
  }
  await proxy.stop()
  expect(await isFree(port)).toBe(true)
})
