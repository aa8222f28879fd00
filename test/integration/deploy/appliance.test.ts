/*
 * `make up` and `make down` as a new user runs them: start, kill the primary, see it return, stop, start
 * again.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Redis } from 'ioredis'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { freePorts } from '../../support/free-port.ts'
import { fakeReboot } from '../../support/reboot.ts'

const root = join(import.meta.dirname, '../../..')
const port = await freePorts(3)
const sentinelPort = await freePorts(3)

let data: string
let running: ChildProcess | undefined
let output = ''

beforeAll(() => {
  data = mkdtempSync(join(tmpdir(), 'holdfast-up-'))
})

afterEach(async () => {
  if (running?.exitCode === null) await make('down')
})

afterAll(() => rmSync(data, { recursive: true }))

function makeArguments(verb: string, directory = data): string[] {
  return [verb, `PORT=${port}`, `SENTINEL_PORT=${sentinelPort}`, `DATA=${directory}`]
}

async function make(verb: string, directory = data): Promise<{ code: number; said: string }> {
  try {
    const { stdout, stderr } = await promisify(execFile)('make', makeArguments(verb, directory), {
      cwd: root,
    })
    return { code: 0, said: stdout + stderr }
  } catch (error) {
    const { code, stdout, stderr } = error as { code: number; stdout: string; stderr: string }
    return { code, said: stdout + stderr }
  }
}

function up(...settings: string[]): void {
  output = ''
  running = spawn('make', [...makeArguments('up'), ...settings], { cwd: root, detached: true })
  for (const stream of [running.stdout, running.stderr]) {
    stream?.on('data', chunk => {
      output += chunk
    })
  }
}

async function said(pattern: RegExp): Promise<void> {
  await expect.poll(() => output, { interval: 50 }).toMatch(pattern)
}

/** Ports and pids by role, from the table. */
function table(): { role: string; port: number; pid: number }[] {
  return [...output.matchAll(/^(primary|replica|sentinel) +127\.0\.0\.1:(\d+) +(\d+) /gm)].map(row => ({
    role: row[1] as string,
    port: Number(row[2]),
    pid: Number(row[3]),
  }))
}

async function withClient<T>(clientPort: number, use: (redis: Redis) => Promise<T>): Promise<T> {
  const redis = new Redis({ host: '127.0.0.1', port: clientPort })
  try {
    return await use(redis)
  } finally {
    redis.disconnect()
  }
}

/** The supervisor first, so that it starts nothing again. */
async function killEverything(): Promise<void> {
  const supervisor = Number(readFileSync(join(data, 'appliance.pid'), 'utf8'))
  const nodes = table()
  for (const pid of [supervisor, ...nodes.map(node => node.pid)]) process.kill(pid, 'SIGKILL')
  await expect.poll(() => running?.exitCode).not.toBeNull()
  const ports = nodes.flatMap(({ port }) => [port, port + 3000])
  await expect.poll(() => Promise.all(ports.map(listens))).not.toContain(true)
}

function listens(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy())
}

test('a busy port is named before anything starts', async () => {
  const holder = createServer().listen(port + 1, '127.0.0.1')
  const { code, said: words } = await make('up')
  holder.close()
  expect(code).not.toBe(0)
  expect(words).toContain(`Port ${port + 1}, wanted for server-2, is already in use`)
  expect(words).not.toContain('Starting')
})

test('a folder that is none is said in one sentence', async () => {
  const file = join(data, 'file')
  writeFileSync(file, '')
  for (const [directory, sentence] of [
    ['', 'DATA is empty: it must name a directory, for example DATA=data.'],
    [join(file, 'below'), `DATA=${file}/below is not a directory; choose another one.`],
    [
      '/proc/nowhere',
      'DATA=/proc/nowhere cannot be used: No such file or directory; choose another directory.',
    ],
  ] as const) {
    const { code, said: words } = await make('up', directory)
    const own = words.split('\n').filter(line => line !== '' && !line.startsWith('make'))
    expect([code === 0, own]).toEqual([false, [sentence]])
  }
})

test('the appliance starts, heals itself, stops, and goes on where it stopped', async () => {
  up()
  await said(/^Ctrl-C here/m)
  expect(table().map(({ role, port }) => [role, port])).toEqual([
    ['primary', port],
    ['replica', port + 1],
    ['replica', port + 2],
    ['sentinel', sentinelPort],
    ['sentinel', sentinelPort + 1],
    ['sentinel', sentinelPort + 2],
  ])
  expect((await make('up')).said).toContain(`make down DATA=${data} stops it`)
  await expect.poll(() => output).toContain(`make down DATA=${data} elsewhere, stops everything`)

  await withClient(port, async redis => {
    await redis.set('greeting', 'hello')
    expect(await redis.wait(2, 5000)).toBe(2)
    expect(await redis.config('GET', 'appendonly')).toEqual(['appendonly', 'yes'])
    expect(await redis.info('quorum')).toMatch(/quorum_mode:durable\s+quorum_state:leader/)
  })
  const stopped = table()[2]?.pid as number
  process.kill(stopped, 'SIGSTOP')
  await said(new RegExp(`server-3 does not answer, though its process ${stopped} is there`))
  process.kill(stopped, 'SIGCONT')
  await said(/server-3 answers again/)
  process.kill(table()[0]?.pid as number, 'SIGKILL')
  await said(/server-1, the primary, was killed by SIGKILL/)
  await said(/the sentinels name server-[23] /)
  const promoted = Number(output.match(/the sentinels name server-[23] \(127\.0\.0\.1:(\d+)\)/)?.[1])
  await said(/server-1 is back as a replica/)
  expect(await withClient(promoted, redis => redis.get('greeting'))).toBe('hello')
  expect(await withClient(port, redis => redis.info('replication'))).toContain(`master_port:${promoted}`)

  expect(await make('down')).toMatchObject({ code: 0, said: expect.stringContaining('Stopped.') })
  await expect.poll(() => running?.exitCode).toBe(0)
  expect((await make('down')).said).toContain('No appliance is running')

  for (const name of ['shared-config.state', 'shared-config.state.twin', 'redis.conf'])
    writeFileSync(join(data, 'server-1', name), Buffer.alloc(500))
  // Only in this mode can the loss of power below take writes.
  up('QUORUM_WRITES=receipt')
  await said(/^Ctrl-C here/m)
  for (const server of [port, port + 1, port + 2])
    expect(await withClient(server, redis => redis.get('greeting'))).toBe('hello')

  await killEverything()
  const configPath = join(data, 'server-1', 'redis.conf')
  const config = readFileSync(configPath, 'utf8')
  writeFileSync(configPath, `${config}\nnonsense\n`)
  up()
  await said(/^Ctrl-C here/m)
  expect(output).toMatch(/'nonsense'.*go on without it.*^failed /ms)
  await killEverything()
  await make('down')
  writeFileSync(configPath, config)
  const directories = [1, 2, 3].map(n => join(data, `server-${n}`))
  for (const directory of directories) fakeReboot(directory)
  up()
  await said(/^Ctrl-C here/m)
  expect(output).toMatch(/Most servers have lost power.* may be missing. .*quorum acknowledge-loss/)
  for (const server of [port, port + 1, port + 2]) {
    await withClient(server, async redis => {
      expect(await redis.get('greeting')).toBe('hello')
      await redis.config('SET', 'quorum-after-power-loss', 'wait')
      await redis.config('REWRITE')
    })
  }
  await killEverything()
  await make('down')
  for (const directory of directories) fakeReboot(directory)
  const halted = await make('up')
  expect(halted.code).not.toBe(0)
  expect(halted.said).toContain('The servers may have lost acknowledged writes')
  expect(halted.said).toContain(`make ${makeArguments('up').join(' ')} ACCEPT_LOSS=yes\n`)

  up('ACCEPT_LOSS=yes', 'QUORUM_WRITES=no')
  await said(/^Ctrl-C here/m)
  expect(output).toContain('Going on with the data of')
  await withClient(table().find(({ role }) => role === 'primary')!.port, async redis => {
    expect(await redis.append('greeting', '!')).toBe(6)
    expect(await redis.info('quorum')).toContain('quorum_mode:no')
  })
  for (const directory of directories)
    expect(readFileSync(join(directory, 'redis.conf'), 'utf8')).not.toContain('quorum-writes receipt')
  // Ctrl-C would signal the whole foreground group of a terminal; this signals only make.
  running?.kill('SIGTERM')
  await said(/^Stopped\.$/m)
})
