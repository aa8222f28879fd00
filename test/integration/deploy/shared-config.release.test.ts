/* Users, settings and passwords of whole deployments, through the `holdfast` command. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, onTestFinished, test } from 'vitest'
import { Conversation } from '../../../shared/io/net/conversation.ts'
import { freePorts } from '../../support/free-port.ts'
import { directory, holdfast, launch, mistake } from '../cli/tool.ts'
import { untilHealthy, up } from './running-up.ts'

const QUICK = ['--set', 'warm-up=no']
const kill = (data: string, node: string) =>
  process.kill(Number(readFileSync(join(directory, data, node, 'pid'), 'utf8')), 'SIGKILL')
const rotate = (data: string, ...flags: string[]) =>
  launch(['rotate-password', '--data', data, ...flags], { input: 'new one\r\n' })

/** The reply or the error, on a new connection. */
async function ask(port: number, password: string, ...words: string[]): Promise<string> {
  const opened = Conversation.open({ host: '127.0.0.1', port }, 30_000, ['', password])
  return opened.then(talk => talk.ask(...words).finally(() => talk.close())).then(String, String)
}

test('a user, a limit and a password outlast a failover, a restart and a lost directory', {
  tags: 'release',
}, async () => {
  const port = await freePorts(3)
  const cli = async (...words: (string | number)[]) => (await holdfast('cli', '--data', 'shop', ...words)).out
  let stop = await up('shop', ['-p', port, '-s', await freePorts(3), '--maxmemory', '100mb', ...QUICK])
  await cli('acl', 'setuser', 'shop', 'on', '>sesame', '~*', '+@all')
  await cli('config', 'set', 'maxmemory', '200mb', 'requirepass', 'hush')
  const demandAll = async () => {
    await untilHealthy('--data', 'shop')
    for (const each of [port, port + 1, port + 2]) {
      expect(await ask(each, '', 'GET', 'k')).toContain('NOAUTH')
      expect(await ask(each, '', 'AUTH', 'shop', 'sesame')).toBe('OK')
      expect(await ask(each, 'hush', 'CONFIG', 'GET', 'maxmemory', 'warm-up')).toBe(
        'maxmemory,209715200,warm-up,no',
      )
    }
  }
  kill('shop', 'server-1')
  await demandAll()
  expect(await ask(port, 'hush', 'ROLE')).toMatch(/^slave/)
  await stop()
  rmSync(join(directory, 'shop/server-1'), { recursive: true })
  stop = await up('shop')
  await demandAll()
  await stop()
  await up('shop', ['--set-password', '--maxmemory', '150mb'], { HOLDFAST_PASSWORD: 'other' })
  await untilHealthy('--data', 'shop')
  expect(await cli('config', 'get', 'maxmemory')).toContain('157286400')
  expect(await ask(port, 'hush', 'PING')).toContain('WRONGPASS')
})

test('the same line takes nothing back, and a new one evicts nothing', async () => {
  const port = await freePorts(3)
  const tool = (...words: string[]) => holdfast(...words.slice(0, 2), '--data', 'again', ...words.slice(2))
  const line = [
    ...['-p', port, '-s', await freePorts(3), '--maxmemory', '5mb', '--set', 'maxmemory-policy=allkeys-lru'],
    ...['--set', 'user app on >old', '--set-password', '-a', 'old', '--quorum-writes', 'receipt', ...QUICK],
  ]
  const stop = await up('again', line)
  await tool('config', 'set', 'maxmemory', '100mb', 'requirepass', 'new')
  await tool('user', 'set', 'app', 'resetpass', '>new')
  await tool('quorum-writes', 'fsync')
  await holdfast('cli', '--data', 'again', 'setrange', 'k', 9e6, 'x')
  const refused = await tool('config', 'set', 'backup-max-size', '5', 'GiB')
  const advised = /once with: holdfast up (.*) --data again/.exec(refused.err)![1]!.split(' ')
  await stop()
  expect(await mistake('up', '--data', 'again', '--maxmemory', '6mb')).toContain('would evict keys')
  await up('again', [...line, ...advised])
  expect(await ask(port, 'new', 'CONFIG', 'GET', 'backup-max-size')).toContain(`${5 * 2 ** 30}`)
  expect(await ask(port, 'new', 'AUTH', 'app', 'old')).toContain('WRONGPASS')
  expect((await holdfast('status', '--data', 'again')).out).toMatch(/primary .* 1 key.*quorum writes fsync/s)
})

test('one flag gives JSON logs to servers, sentinels and the proxy', { tags: 'release' }, async () => {
  await up('json', ['-p', await freePorts(3), '-s', await freePorts(3), '--set', 'log-format=json', ...QUICK])
  for (const node of ['server-1', 'sentinel-1', 'proxy']) {
    const [first] = readFileSync(join(directory, 'json', node, 'log'), 'utf8').split('\n')
    expect(JSON.parse(first!)).toHaveProperty('msg')
  }
})

async function interruptRotation(mode: string): Promise<void> {
  const [port, sentinel, data] = [await freePorts(3), await freePorts(3), `rotated-${mode}`]
  const ports = [0, 1, 2].flatMap(n => [port + n, sentinel + n])
  const flags = ['-p', port, '-s', sentinel, '--set', `shared-config=${mode}`, ...QUICK]
  const stop = await up(data, flags, { HOLDFAST_PASSWORD: 'old' })
  for (const n of [0, 1, 2])
    await ask(sentinel + n, 'old', 'SENTINEL', 'SET', 'mymaster', 'down-after-milliseconds', '30000')
  const secret = (await ask(port, 'old', 'CONFIG', 'GET', 'masterauth')).split(',')[1]!
  const load = { password: 'old', runs: true, replies: new Set<string>() }
  onTestFinished(() => void (load.runs = false))
  const loaded = ports.map(async each => {
    for (; load.runs; await sleep(15))
      load.replies.add(await ask(each, load.password, ...(each === port ? ['SET', 'k', 'v'] : ['PING'])))
  })
  const interrupt = async (after: string, ...more: string[]) => {
    const { child, said, ended } = rotate(data, ...more)
    child.stdout.on('data', () => said.out.includes(after) && setTimeout(() => child.kill('SIGKILL'), 10))
    expect(await ended).toMatchObject({ err: '', out: expect.stringContaining(after) })
    expect(await rotate(data, ...more).ended).toMatchObject({ code: 0, err: '' })
  }
  await interrupt('is valid')
  load.password = 'new one'
  await interrupt('new secrets', '--finish')
  load.runs = false
  await Promise.all(loaded)
  expect([...load.replies].sort()).toEqual(['OK', 'PONG'])
  const again = launch(['rotate-password', sentinel, '-a', 'old', '--finish'], { input: 'new one' })
  expect(await again.ended).toMatchObject({ code: 0, err: '' })
  await untilHealthy('--data', data)
  expect(await holdfast('failover', '--data', data)).toMatchObject({ code: 0, err: '' })
  await stop()
  // Switches the other directory on.
  await up(data, ['--set', 'shared-config=yes'])
  for (const each of ports) {
    expect(await ask(each, 'old', 'PING')).toContain('WRONGPASS')
    expect(await ask(each, 'new one', 'AUTH', 'holdfast-node', secret)).toContain('WRONGPASS')
    expect(await ask(each, 'new one', 'PING')).toBe('PONG')
  }
  expect(await ask(port, 'new one', 'CONFIG', 'SET', 'requirepass', 'third')).toBe('OK')
  await untilHealthy('--data', data)
}

describe('an interrupted rotation fails no request', { tags: 'release' }, () => {
  test('with shared-config yes', () => interruptRotation('yes'))
  test('with shared-config no', () => interruptRotation('no'))
})

async function useToolsWithTls(data: string, shards = 0): Promise<void> {
  const proxyPort = await freePorts(1)
  const kind =
    shards > 0 ? ['--shards', shards, '--bus-port', await freePorts(6)] : ['-s', await freePorts(3)]
  kind.push('--proxy-port', proxyPort)
  const port = await freePorts(6)
  const stop = await up(data, ['-p', port, ...kind, '--tls', ...QUICK], { HOLDFAST_PASSWORD: 'old' })
  const made = await holdfast(
    'user',
    'set',
    '--data',
    data,
    '--generate-password',
    'shop',
    'on',
    '+@all',
    '-keys',
  )
  const tiny = ['maxmemory-clients', 10, 'client-output-buffer-limit', 'normal 1 0 0', '--force']
  expect(await holdfast('config', 'set', ...tiny, '--data', data)).toMatchObject({ code: 0 })
  expect(await holdfast('config', 'set', 'maxmemory', '1gb', '--data', data)).toMatchObject({ code: 0 })
  expect((await rotate(data, '--finish').ended).err).toContain('does not take this password yet')
  await rotate(data).ended
  expect(await rotate(data, '--finish').ended).toMatchObject({ code: 0, err: '' })
  await stop()
  await up(data)
  await untilHealthy('--data', data)
  const login = [
    '--cacert',
    `${data}/tls/ca.crt`,
    '--sni',
    'localhost',
    '--user',
    'shop',
    '-a',
    made.out.slice(0, -1),
  ]
  expect((await holdfast('config', 'get', 'maxmemory', '-p', port + 2, ...login)).out).toMatch(
    /all +1073741824/,
  )
  expect((await holdfast('cli', '--data', data, 'set', 'k', 'v')).out).toBe('OK\n')
  expect((await holdfast('cli', '-p', proxyPort, ...login, 'ping')).out).toBe('PONG\n')
  expect(await mistake('cli', '-p', port, 'ping')).toContain('TLS')
}

describe('with TLS, the tools find everything by the directory', { tags: 'release' }, () => {
  test.each([1, 2])('of a cluster with %i shards', n => useToolsWithTls(`cluster-${n}`, n))
  test('with sentinels', () => useToolsWithTls('sentinels'))
})
