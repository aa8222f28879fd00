/* Files of real servers are damaged, and the other two members make up for it. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import {
  type Appliance,
  agreedPrimary,
  expectEqual,
  masterName,
  startAppliance,
  until,
} from '../../support/appliance.ts'
import { ALARM, EVIDENCE } from '../../support/harms.ts'
import { stopAll } from '../../support/server-process.ts'
import { type ServerProcess, startHoldfast } from '../../support/servers.ts'
import { withRepeats } from '../../support/suite.ts'
import { ask, launch } from '../cli/tool.ts'

beforeEach(stopAll)

const sets = (count: number) => Array.from({ length: count }, (_, at) => `SET key:${at} ${'v'.repeat(1000)}`)

/** Asks until it has a reply: a change of roles closes the server's clients. */
async function field(server: ServerProcess, name: string): Promise<string | undefined> {
  const info = await until('INFO', () => ask(server, 'INFO').catch(() => null), Boolean)
  return new RegExp(`^${name}:(.*)\r$`, 'm').exec(String(info))?.[1]
}

function untilField(server: ServerProcess, name: string, wanted: string): Promise<unknown> {
  return until(
    name,
    () => field(server, name),
    value => value === wanted,
  )
}

async function startTrio(mode: string) {
  const appliance = await startAppliance(`appendonly yes\nquorum-writes ${mode}\nrepl-backlog-size 16kb`)
  const [a, b, c] = appliance.servers as [ServerProcess, ServerProcess, ServerProcess]
  return { appliance, a, b, c }
}

const manifestOf = ({ directory }: ServerProcess) => join(directory, 'appendonlydir/appendonly.aof.manifest')

/** Changes the last incremental file in place. */
function damage(server: ServerProcess, change: (bytes: Buffer) => void): void {
  const name = readFileSync(manifestOf(server), 'latin1')
    .match(/(?<=^file )\S+/gm)!
    .at(-1)!
  const path = join(server.directory, 'appendonlydir', name)
  const bytes = readFileSync(path)
  change(bytes)
  writeFileSync(path, bytes, { flag: 'r+' })
}

/** One bit differs. */
const raiseBalance = (bytes: Buffer) => bytes.write('EUR-9000', bytes.indexOf('EUR-1000'))

async function expectMended(appliance: Appliance, server: ServerProcess): Promise<void> {
  await expectEqual(appliance)
  await expect.poll(() => server.output).toContain(ALARM)
  await untilField(server, 'damage_unrepaired', '0')
  expect(Number(await field(server, 'damage_found'))).toBeGreaterThan(0)
  expect(readdirSync(server.directory, { recursive: true }).join()).toContain(EVIDENCE)
  for (const other of appliance.servers.filter(each => each !== server))
    expect(other.output).not.toContain(ALARM)
}

/** The first reply that is neither an error nor nil. */
function balanceAt(server: ServerProcess): Promise<unknown> {
  return until('the balance', () => ask(server, 'GET balance').catch(() => null), Boolean)
}

test('a flipped bit in the file of a replica is not served after its promotion', async () => {
  const { appliance, a, b } = await startTrio('receipt')
  await ask(a, 'SET balance EUR-1000', ...sets(200), 'WAITAOF 1 2 0')
  await b.kill9()
  damage(b, raiseBalance)
  await b.start()
  expect(await balanceAt(b)).toBe('EUR-1000')
  const promote = async () => {
    await ask(appliance.sentinels[0]!, `SENTINEL FAILOVER ${masterName} TO 127.0.0.1 ${b.port}`).catch(String)
    return field(b, 'quorum_state')
  }
  await until('it is promoted', promote, state => state === 'leader')
  await agreedPrimary(appliance, a)
  expect(await balanceAt(b)).toBe('EUR-1000')
  await expectMended(appliance, b)
})

test('a flipped bit in the file of a running primary does not reach a replica that catches up', {
  tags: 'release',
}, async () => {
  const { appliance, a, c } = await startTrio('receipt')
  await ask(a, 'SET first 1', 'WAITAOF 1 2 0')
  await c.kill9()
  await ask(a, 'SET balance EUR-1000', ...sets(200), 'WAITAOF 1 1 0')
  damage(a, raiseBalance)
  await c.start()
  expect(await balanceAt(c)).toBe('EUR-1000')
  await expectMended(appliance, a)
})

withRepeats(
  test,
  [{ mode: 'receipt', where: 'that check --fix has seen', fromEnd: 800_000, isFixed: true }],
  [{ mode: 'fsync', where: 'near the end of a file', fromEnd: 60_000, isFixed: false }],
)('zeros $where cost no write that one other member has', async ({ mode, fromEnd, isFixed }) => {
  const { appliance, a, b, c } = await startTrio(mode)
  await ask(a, 'SET key:0 1', 'WAITAOF 1 2 0')
  await c.kill9()
  await ask(a, ...sets(1000))
  await Promise.all([a.kill9(), b.kill9()])
  damage(b, bytes => bytes.subarray(-fromEnd, isFixed ? 4096 - fromEnd : undefined).fill(0))
  if (isFixed) await launch(['check', '--fix', manifestOf(b)], { input: 'y\n' }).ended
  await Promise.all([b.start(), c.start()])
  const isDecided = async () =>
    (await field(b, 'quorum_intact')) === '0' ||
    (await Promise.all([b, c].map(server => field(server, 'quorum_state')))).includes('leader')
  await until('the two elect, or know that they must not', isDecided, Boolean)
  await a.start()
  const write = async () => ask(await agreedPrimary(appliance), 'SET key:0 2', 'DBSIZE').catch(() => null)
  expect(await until('a write is confirmed', write, Boolean)).toBe(1000)
  await expectEqual(appliance)
  expect(a.output).not.toContain('known to be committed')
})

test('a server that is killed each time before its file has doubled still rewrites it', async () => {
  const server = await startHoldfast({ config: 'appendonly yes\nauto-aof-rewrite-min-size 1mb' })
  const write = (count: number) => ask(server, ...Array(count).fill(`SET key ${'v'.repeat(10_000)}`))
  await write(90)
  await server.kill9()
  await server.start()
  await write(60)
  await until(
    'the file is rewritten',
    () => field(server, 'aof_current_size'),
    size => Number(size) < 2 ** 20,
  )
  expect(await ask(server, 'STRLEN key')).toBe(10_000)
})
