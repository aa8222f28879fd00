/* `holdfast up --shards 2` as a new user runs it, with its page in a real browser. */
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { SHARD_PROXY_OFFSET } from '../../../cli/core/local/shard-proxy.ts'
import { openBrowser } from '../../support/browser.ts'
import { freePorts } from '../../support/free-port.ts'
import { directory, holdfast, launch, mistake } from '../cli/tool.ts'
import { up as upIn } from './running-up.ts'

const PATIENCE = { timeout: 120_000, interval: 1000 }
const port = await freePorts(6)
const busPort = await freePorts(6)
const proxyPort = await freePorts(1)
const url = `redis://127.0.0.1:${proxyPort}`
/** The default directory of the tools. */
const data = join(directory, 'data')

let running: ChildProcess | undefined
let output = ''

afterAll(() => holdfast('down'))

async function up(child: ChildProcess): Promise<void> {
  running = child
  output = ''
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', chunk => (output += chunk))
  await expect.poll(() => output.includes('stops everything') || child.exitCode !== null, PATIENCE).toBe(true)
  expect(output).toContain('Cluster clients start from any node')
  expect(output).toContain(`Applications connect to ${url}`)
}

async function down(): Promise<void> {
  const ended = once(running!, 'exit')
  expect((await holdfast('down')).out).toBe('Stopped.\n')
  expect((await ended)[0]).toBe(0)
}

function table() {
  const rows = [...output.matchAll(/^(\d) +(primary|replica|spare) +127\.0\.0\.1:(\d+) +(\d+) /gm)]
  return rows.map(([, shard, role, port, pid], at) => ({ name: `node-${at + 1}`, shard, role, port, pid }))
}

test('mistakes are named before anything starts', async () => {
  const said = await Promise.all([
    mistake('up', '--shards', '0'),
    mistake('up', '--shards', '3', '--port', port, '--bus-port', port + 8),
  ])
  expect(said[0]).toBe('--shards must be a number from 1 to 16.\n')
  expect(said[1]).toContain('share ports')
})

test('a cluster starts, heals itself, and goes on after nodes have lost their files', {
  tags: 'long',
}, async () => {
  const ports = ['--port', port, '--bus-port', busPort, '--proxy-port', proxyPort]
  await up(launch(['up', '--shards', 2, ...ports, '--set=warm-up=no'], { timeoutMs: 300_000 }).child)
  expect(
    table()
      .map(({ shard }) => shard)
      .join(''),
  ).toBe('111222')
  expect(output).toContain('Quorum writes (durable)')
  // The key is of the second shard.
  await expect.poll(async () => (await holdfast('cli', 'set', 'a', 'hello')).out, PATIENCE).toBe('OK\n')
  await expect.poll(async () => (await holdfast('cli', 'set', 'b', 'hello')).out, PATIENCE).toBe('OK\n')
  const [all, some, moved] = await Promise.all([
    holdfast('cli', '-p', port, '-c', '--scan'),
    holdfast('cli', '-p', port, '--scan'),
    holdfast('cli', '-p', port, 'get', 'a'),
  ])
  expect(all).toEqual({ code: 0, out: 'b\na\n', err: '' })
  expect(some.err).toContain('only the keys of the shard')
  expect(moved).toMatchObject({ code: 1, err: expect.stringContaining('add -c') })

  const [both, status, saved, one] = await Promise.all([
    holdfast('cli', url, 'mget', 'a', 'b'),
    holdfast('status', url),
    holdfast('backups', 'save', 'whole.rdb', url),
    mistake('backups', 'save', 'part.rdb', url, '--one-shard'),
  ])
  expect(both.out).toBe('hello\nhello\n')
  expect(status.out.match(/^ +(primary|proxy) /gm)).toHaveLength(3)
  expect(saved.out).toMatch(/whole\.0-8191\.rdb.*whole\.8192-16383\.rdb/s)
  expect(one).toContain('is the proxy of a cluster')

  const browser = await openBrowser()
  onTestFinished(() => browser.close())
  const page = await browser.context.newPage()
  const untilShown = (selector: string, text: string) =>
    expect.poll(() => page.locator(selector).innerText(), PATIENCE).toContain(text)
  page.setDefaultTimeout(PATIENCE.timeout)
  await page.goto(/^Open the dashboard: (.*)$/m.exec(output)![1]!)
  await untilShown('.summary', '2 shards and 6 nodes serve all slots')
  await untilShown('.shard:first-child h2', '8,192 slots 0–8191')
  await untilShown('.connect', url)
  await untilShown('.machines', `127.0.0.1:${proxyPort} proxy`)

  // A busy machine may have changed the roles since the table was printed.
  const address = await page.locator('.shard:first-child li').first().getAttribute('data-address')
  const victim = table().find(row => address === `127.0.0.1:${row.port}`)!
  process.kill(Number(victim.pid), 'SIGKILL')
  await untilShown('.timeline', `has become the primary in place of ${address}`)
  await page.screenshot({ path: 'screenshots/cluster.png', fullPage: true })
  await expect.poll(() => output, PATIENCE).toMatch(/node-[123] \(.*\) is the primary of shard 1/)
  await expect.poll(() => output, PATIENCE).toContain(`${victim.name} is back as a replica`)
  await page.close()
  await down()

  const lost = table().find(({ shard, role }) => shard === '2' && role === 'primary')!
  rmSync(join(data, lost.name), { recursive: true })
  // The first shard loses its majority.
  const beaten = table().filter(({ shard, name }) => shard === '1' && name !== victim.name)
  for (const { name } of beaten) rmSync(join(data, name), { recursive: true })
  const refused = await launch(['up'], { timeoutMs: 300_000 }).ended
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining('--accept-loss') })
  await up(launch(['up', '--accept-loss'], { timeoutMs: 300_000 }).child)
  expect(output).toContain(`Going on with the data of ${address}`)
  expect(output).toContain(`${lost.name} has lost its files, and joins its shard as a replica`)
  await expect.poll(async () => (await holdfast('cli', '-c', 'get', 'a')).out, PATIENCE).toBe('hello\n')
  await expect
    .poll(async () => (await holdfast('status')).out, PATIENCE)
    .toMatch(/^cluster: healthy\n.* quorum writes durable: serving/s)
  const at = `127.0.0.1:${port}`
  const refusals = await Promise.all([
    mistake('cluster', 'remove-node', at, at),
    mistake('failover', at),
    mistake('quorum-writes', 'no'),
  ])
  expect(refusals[0]).toContain('would have 2 voters, but quorum writes need 3')
  expect(refusals[1]).toContain('is a node of a cluster, not a sentinel')
  expect(refusals[2]).toContain('The appliance here is a cluster')
  expect(await holdfast('cluster', 'quorum-writes', 'no', at)).toMatchObject({
    code: 0,
    out: expect.stringContaining('quorum writes off'),
  })

  // The tools ask the first node first.
  expect((await holdfast('cluster', 'remove-node', at, at)).code).toBe(0)
  await expect.poll(async () => (await holdfast('cli', '-c', 'get', 'a')).out, PATIENCE).toBe('hello\n')
  await down()
})

test("a cluster is set up for its proxy also if that one's usual port is taken", {
  tags: 'long',
}, async () => {
  const first = await freePorts(3)
  // If this fails, the port is taken too.
  const holder = createServer(socket => socket.destroy()).on('error', () => {})
  onTestFinished(() => void holder.close())
  holder.listen(first + SHARD_PROXY_OFFSET, '127.0.0.1')
  const ports = ['--port', first, '--bus-port', await freePorts(3)]
  const flags = ['--shards', 1, ...ports, '--set=cross-shard-writes=yes', '--set=warm-up=no']
  for (let run = 1; run <= 2; run++) {
    const stop = await upIn('taken', flags)
    expect(stop.said.out).toContain('There is no proxy, because its port')
    await stop()
  }
  const read = (path: string): string => readFileSync(join(directory, 'taken', path), 'utf8')
  expect(read('proxy/proxy.conf')).toContain('cross-shard-writes yes')
  expect(read('node-1/redis.conf')).toContain('cluster-require-full-coverage no')
})
