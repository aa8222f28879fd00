/* The proxy of `holdfast up`, as an application and an operator meet it. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { isFree } from '../../../cli/core/local/busy-ports.ts'
import { freePort, freePorts } from '../../support/free-port.ts'
import { node } from '../../support/programs.ts'
import { directory, holdfast, launch } from '../cli/tool.ts'
import { untilHealthy, up } from './running-up.ts'

const root = join(import.meta.dirname, '../../..')
const read = (path: string) => readFileSync(join(directory, path), 'utf8')
const kill = (pidFile: string) => process.kill(Number(read(pidFile)), 'SIGKILL')
const flags = async (proxyPort: number) => [
  '-p',
  await freePorts(3),
  '-s',
  await freePorts(3),
  '--proxy-port',
  proxyPort,
  '--set=warm-up=no',
]

test('it runs the first example, returns after its death, and is left out if its port is taken', async () => {
  const port = await freePort()
  const url = `redis://127.0.0.1:${port}`
  const page = readFileSync(join(root, 'docs/applications.md'), 'utf8')
  const example = /```js\n(.*?)```/s.exec(page)![1]!
  const args = ['--input-type=module', '-e', example]
  const visit = async () =>
    (await promisify(execFile)(node, args, { cwd: root, env: { REDIS_URL: url } })).stdout

  const { said } = await up('plain', [...(await flags(port)), '--no-password'])
  expect(/\w+:\/\/\S+/.exec(said.out)![0]).toBe(url)
  expect(said.out).not.toContain('Clients ask the sentinels')
  expect(await visit()).toBe('1\n')
  kill('plain/proxy/pid')
  await expect.poll(() => said.out).toContain('the proxy is started again')
  await expect.poll(() => isFree(port)).toBe(false)
  expect(await visit()).toBe('2\n')
  expect((await holdfast('status', '--data', 'plain')).out).toMatch(
    new RegExp(`proxy +127.0.0.1:${port} +up`),
  )
  kill('plain/appliance.pid')
  await expect
    .poll(async () => (await holdfast('down', '--data', 'plain')).code === 0 && isFree(port))
    .toBe(true)

  await using holder = createServer(socket => socket.destroy()).listen(port, '127.0.0.1')
  await once(holder, 'listening')
  const { out } = (await up('plain')).said
  expect(out).toContain(`There is no proxy, because its port ${port} is already in use`)
  expect(out).toContain('Clients ask the sentinels')
  expect((await holdfast('cli', '--data', 'plain', 'get', 'visits')).out).toContain('2')
})

test('with TLS, it follows a failover after the passwords have changed and the sentinels restarted', {
  tags: 'release',
}, async () => {
  const port = await freePort()
  const { said } = await up('closed', [...(await flags(port)), '--tls'], { HOLDFAST_PASSWORD: 'old' })
  const open = (password?: string) => {
    const tls = { ca: read('closed/tls/ca.crt') }
    const redis = new Redis(/rediss:\S+/.exec(said.out)![0], { password, tls, retryStrategy: null })
    onTestFinished(() => redis.disconnect())
    return redis.on('error', () => {})
  }
  await expect(open().incr('n')).rejects.toThrow('NOAUTH')
  const old = open('old')
  expect(await old.incr('n')).toBe(1)
  const rotate = (...more: string[]) =>
    launch(['rotate-password', '--data', 'closed', ...more], { input: 'new one' }).ended
  expect(await rotate()).toMatchObject({ code: 0 })
  expect((await rotate('--finish')).err).toContain(`again: 127.0.0.1:${old.stream.localPort} (ioredis). `)
  await old.quit()
  expect(await rotate('--finish')).toMatchObject({ code: 0 })
  for (const n of [1, 2, 3]) kill(`closed/sentinel-${n}/pid`)
  await untilHealthy('--data', 'closed')
  const redis = open('new one')
  expect(await redis.incr('n')).toBe(2)
  expect(await holdfast('failover', '--data', 'closed')).toMatchObject({ code: 0 })
  expect(await redis.incr('n')).toBe(3)
  expect(await redis.client('INFO')).toContain(` addr=127.0.0.1:${redis.stream.localPort} `)
})
