/* `holdfast up` with a password, and the tools that find it by its directory. */
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { startServer } from '../../support/servers.ts'
import { ask, directory, holdfast, launch, mistake } from '../cli/tool.ts'

const port = await freePorts(3)
const sentinelPort = await freePorts(3)
const PASSWORD = 'open "sesame"'
const DATA = ['--data', 'mine']

afterAll(() => holdfast('down', ...DATA))

async function up(env: Record<string, string> = {}) {
  const running = launch(['up', ...DATA, '-p', port, '-s', sentinelPort], { env, timeoutMs: 300_000 })
  await expect.poll(() => running.said.out + running.said.err).toContain('stops everything')
  return running
}

test('a new appliance gets the password, and a later run finds the one that was set meanwhile', async () => {
  const first = await up({ HOLDFAST_PASSWORD: PASSWORD })
  expect(first.said.out).toContain('Clients need a password for the servers and the sentinels;')
  expect(first.said.out).not.toContain('sesame')
  expect((await holdfast('cli', '-p', port, 'ping')).out).toContain('NOAUTH')
  expect((await holdfast('cli', ...DATA, 'set', 'greeting', 'hello')).out).toBe('OK\n')
  expect((await holdfast('backups', 'save', 'mine.rdb', ...DATA)).code).toBe(0)
  const blind = await holdfast(
    'status',
    '-h',
    '127.0.0.1',
    '-p',
    sentinelPort,
    '--sentinel-password',
    PASSWORD,
  )
  expect(blind).toMatchObject({ code: 2, out: expect.stringContaining('quorum writes unknown') })

  // The copy has the same pid files.
  cpSync(join(directory, 'mine'), join(directory, 'copy'), { recursive: true })
  expect((await holdfast('down', '--data', 'copy')).out).toContain('No appliance is running')
  expect(await mistake('restore', 'mine.rdb', '--replace', '--data', 'copy')).toContain(
    'is not running; run "holdfast up --data copy"',
  )

  const change = (at: number, input: string, password = PASSWORD) =>
    launch(['cli', '-p', at, '-a', password], { input }).ended
  expect((await change(port, 'CONFIG SET requirepass new\nWAIT 2 0')).out).toBe('OK\n2\n')
  const changed = await Promise.all(
    [0, 1, 2].flatMap(n => [
      change(port + n, 'CONFIG SET requirepass new masterauth new\nCONFIG REWRITE', 'new'),
      change(sentinelPort + n, 'SENTINEL SET mymaster auth-pass new'),
    ]),
  )
  expect(changed.map(({ code }) => code)).toEqual([0, 0, 0, 0, 0, 0])
  await holdfast('down', ...DATA)
  expect((await first.ended).code).toBe(0)
  expect(await mistake('up', ...DATA, '-a', PASSWORD)).toContain('add --set-password')

  await up()
  expect((await holdfast('cli', ...DATA, 'get', 'greeting')).out).toBe('hello\n')
})

test("a stranger on a node's port is not taken for the node", async () => {
  const pidOf = (file: string) => Number(readFileSync(join(directory, 'mine', file), 'utf8'))
  process.kill(pidOf('appliance.pid'), 'SIGKILL')
  // The sentinels would make the stranger a replica, and close its connections.
  for (const name of ['sentinel-1', 'sentinel-2', 'sentinel-3', 'server-1'])
    process.kill(pidOf(`${name}/pid`), 'SIGKILL')
  await expect.poll(async () => (await holdfast('cli', '-p', port, 'ping')).err).toContain('Cannot connect')
  const stranger = await startServer('holdfast', { port })
  await ask(stranger, 'SET own 1')
  expect(await mistake('restore', 'mine.rdb', port, '--replace', ...DATA)).toContain(
    'server-1 is not running',
  )
  expect(await ask(stranger, 'KEYS *')).toEqual(['own'])
})
