/* The record of `holdfast up`, whatever has happened to its directory between two runs. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { until } from '../../support/appliance.ts'
import { freePorts } from '../../support/free-port.ts'
import { node } from '../../support/programs.ts'
import { directory, holdfast, launch } from '../cli/tool.ts'
import { up } from './running-up.ts'

const [port, sentinelPort, otherPort, proxyPort] = [
  await freePorts(3),
  await freePorts(3),
  await freePorts(3),
  await freePorts(2),
]
const PORTS = ['--port', port, '--sentinel-port', sentinelPort, '--proxy-port', proxyPort]
const QUICK = '--set=warm-up=no'
const three = (first: number) => [first, first + 1, first + 2]
const ALL = [...three(port), ...three(sentinelPort), proxyPort]

/** Repeats a request that fails, since `up` replaces a primary after a second of silence. */
async function cli(data: string, ...words: string[]): Promise<string> {
  const request = () => holdfast('cli', '--data', data, ...words)
  return (await until(words.join(' '), request, ({ code }) => code === 0)).out.trim()
}

async function status(data: string, ...flags: string[]) {
  const { code, out } = await holdfast('status', '--data', data, '--json', ...flags)
  const { deployments, cluster = deployments[0] } = JSON.parse(out)
  const listed = cluster.members
    .filter(each => each.listed)
    .map(({ address }) => Number(address.split(':')[1]))
  const problems = cluster.problems.filter(each => !each.code.startsWith('backup-'))
  return { code, problems, listed: listed.sort() }
}

async function expectWhole(data: string, value: string, ports = ALL): Promise<void> {
  await expect
    .poll(() => status(data), { interval: 1500 })
    .toMatchObject({ problems: [], listed: ports.toSorted() })
  expect(await cli(data, 'get', 'k')).toBe(value)
  expect(await cli(data, 'set', 'k', 'v')).toBe('OK')
}

async function expectHungProxyNoticed(data: string): Promise<void> {
  await expect
    .poll(async () => (await holdfast('status', '--data', data)).out, { interval: 1000 })
    .toMatch(new RegExp(`proxy +127.0.0.1:${proxyPort} +up +Holdfast .*what can fail now: no host`, 's'))
  const pid = Number(readFileSync(join(directory, data, 'proxy/pid'), 'utf8'))
  process.kill(pid, 'SIGSTOP')
  try {
    await expect
      .poll(() => status(data, '--timeout=5'), { interval: 1000 })
      .toMatchObject({ code: 2, problems: [{ code: 'no-proxy' }, { code: 'proxy-down' }] })
  } finally {
    process.kill(pid, 'SIGCONT')
  }
}

function testChanges(mode: string): void {
  const path = (...names: string[]) => join(directory, mode, ...names)
  const wipe = (kind: string, numbers = [1, 2, 3]) => {
    for (const n of numbers) rmSync(path(`${kind}-${n}`), { recursive: true })
  }
  const flags = [...PORTS, '--quorum-writes', mode, QUICK]

  test('a first start that was interrupted is finished by the next; status fails while its proxy hangs', async () => {
    const { child, ended } = launch(['up', '--data', mode, ...flags])
    await expect.poll(() => existsSync(path('sentinel-3', 'pid')), { interval: 10 }).toBe(true)
    child.kill()
    await ended
    await up(mode)
    await expectHungProxyNoticed(mode)
    await expectWhole(mode, '')
    expect((await holdfast('backups', 'save', `${mode}.rdb`, '--data', mode)).code).toBe(0)
  })

  test('all servers have lost their directories', async () => {
    wipe('server')
    await up(mode, flags)
    await expectWhole(mode, '')
  })

  test('a backup of the earlier founding is put in their place', async () => {
    wipe('server')
    mkdirSync(path('server-1'))
    copyFileSync(join(directory, `${mode}.rdb`), path('server-1', 'dump.rdb'))
    await up(mode, flags)
    await expectWhole(mode, 'v')
  })

  test('the primary and a sentinel have lost their directories, and the proxy moves', async () => {
    wipe('server', [1])
    wipe('sentinel', [1])
    await up(mode, ['--proxy-port', proxyPort + 1, QUICK])
    await expectWhole(mode, 'v', [...three(port), ...three(sentinelPort), proxyPort + 1])
  })

  test('after that failover, new sentinels take other ports, and the proxy is left out', async () => {
    wipe('sentinel')
    await up(mode, ['--sentinel-port', otherPort, '--proxy-port', 0])
    await expectWhole(mode, 'v', [...three(port), ...three(otherPort)])
  })

  test('a new appliance begins with that backup', async () => {
    rmSync(path(), { recursive: true })
    mkdirSync(path('server-1'), { recursive: true })
    copyFileSync(join(directory, `${mode}.rdb`), path('server-1', 'dump.rdb'))
    await up(mode, flags)
    await expectWhole(mode, 'v')
  })
}

describe('with quorum-writes receipt', { tags: 'release' }, () => testChanges('receipt'))
describe('with quorum-writes no', { tags: 'release' }, () => testChanges('no'))

const LAST = 'e5657b6e'

async function expectAdoption(data: string, commit: string, flags: unknown[], ports: number[]) {
  const built = String(
    execFileSync(join(import.meta.dirname, '../../released/build-last.sh'), [commit]),
  ).trim()
  const old = spawn(
    node,
    [join(built, 'dist/cli/main.js'), 'up', '--data', data, ...flags.map(String), QUICK],
    {
      cwd: directory,
    },
  )
  onTestFinished(() => void old.kill())
  let said = ''
  old.stdout.on('data', text => {
    said += text
  })
  await expect.poll(() => said).toContain('stops everything')
  await cli(data, 'set', 'k', 'v')
  old.kill()
  await once(old, 'exit')
  for (const adopts of [commit !== LAST, false]) {
    const stop = await up(data, ports === ALL ? PORTS : [])
    expect(stop.said.out.includes('the members are recorded now')).toBe(adopts)
    await expectWhole(data, 'v', ports)
    await stop()
  }
}

test('a directory of 0.7.0 opens', () => expectAdoption('0.7.0', LAST, PORTS, ALL))

test.each([
  ['0.4.0', '44e9611d', PORTS, ALL],
  ['0.3.0', '039cc481', [...PORTS.slice(0, 4), '--quorum-writes', 'no'], ALL],
  ['0.4.0-shards', '44e9611d', ['--port', port, '--shards', 1, '--bus-port', otherPort], three(port)],
])('a directory of %s is adopted', { tags: 'release' }, expectAdoption)
