/* How the supervisor of `holdfast up` stops a server. */
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { NodeProcess } from '../../../cli/appliance/node-process.ts'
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
