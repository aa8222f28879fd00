/* Two sites of `holdfast up`, and of the library, as an operator and an application meet them. */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis, type RedisOptions } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { startAppliance } from '../../../cli/library/index.ts'
import { freePort, freePorts } from '../../support/free-port.ts'
import { directory, holdfast, launch, mistake } from '../cli/tool.ts'
import { up } from './running-up.ts'

/** A busy machine must not fail a request. */
const PATIENT = ['--set=warm-up=no', '--set=quorum-timeout=20000']

async function succeed(line: string, env?: Record<string, string>): Promise<string> {
  const { code, out, err } = await launch(line.split(' '), { env }).ended
  expect(code, `${line}\n${out}${err}`).toBe(0)
  return out
}

function connect(url: string, options: RedisOptions = {}): Redis {
  const redis = new Redis(url, { retryStrategy: null, ...options }).on('error', () => {})
  onTestFinished(() => redis.disconnect())
  return redis
}

/** Counts on one connection. Returns the function that ends it after one more write. */
function startWriter(port: number): () => Promise<void> {
  const redis = connect(`redis://127.0.0.1:${port}`)
  let last = Number.POSITIVE_INFINITY
  let n = 0
  const write = async () => {
    for (; n < last; await sleep(20)) expect(await redis.incr(`n${port}`)).toBe(++n)
  }
  const failure = write().catch(error => error)
  return async () => {
    last = n + 1
    expect(await failure).toBeUndefined()
  }
}

test('the drill of the manual, then a first password, and a start of the active site alone', async () => {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/sites.md'), 'utf8')
  const drill = /## A drill(.*?)\n## /s.exec(page)![1]!
  const [start, toAndFro, ...disaster] = [...drill.matchAll(/```sh\n(.*?)\n```/gs)].map(match => match[1]!)
  const ports: Record<string, number> = {}
  for (const port of start.match(/\d{4,}/g)) ports[port] = await freePorts(3)
  let file = ''
  const run = async (block: string) => {
    for (const line of block.split('\n')) {
      const [command, expected = ''] = line.split(/ +# /)
      const typed = command.replace(/\d{4,}/g, port => `${ports[port]}`).replace('<file>', file)
      const [, ...words] = typed.split(' ')
      if (words.includes('status')) {
        await expect.poll(() => succeed(words.join(' ')), { interval: 2000 }).toContain(expected)
        continue
      }
      const said =
        words[0] === 'up'
          ? (await up(words[2], [...words.slice(3), ...PATIENT])).said.out
          : await succeed(words.join(' '))
      expect(said, line).toContain(expected)
      file = /site lost (\S+)/.exec(said)?.[1] ?? file
    }
  }
  await run(start)
  const writers = [ports[17001], ports[17101]].map(startWriter)
  await run(toAndFro)
  for (const finish of writers) await finish()
  await expect
    .poll(() => succeed('events --data west'), { interval: 2000 })
    .toContain('The other site has become the active one by a switch, in epoch 3')
  expect(disaster).toHaveLength(2)
  for (const block of disaster) await run(block)
  await succeed('rotate-password --data east', { HOLDFAST_NEW_PASSWORD: 'first' })
  expect(await connect(`redis://127.0.0.1:${ports[17101]}`).get('order')).toBe('42')
  await succeed('rotate-password --data east --finish --force', { HOLDFAST_NEW_PASSWORD: 'first' })
  for (const port of Object.values(ports))
    await expect(connect(`redis://127.0.0.1:${port}`, { enableReadyCheck: false }).ping()).rejects.toThrow(
      'NOAUTH',
    )
  for (const port of [ports[17001], ports[17101]])
    expect(await connect(`redis://:first@127.0.0.1:${port}`).get('order')).toBe('42')

  for (const data of ['west', 'east']) await succeed(`down --data ${data}`)
  expect((await up('east', PATIENT)).said.out).toContain('This site was the active one')
  expect(await mistake('site', 'detach', '--data=east')).toContain('may have been promoted')
  expect(await succeed('site promote --force --data east')).toContain('is now the active one')
})

test('a standby gets TLS, passwords, users, settings, functions and indexes, and tools know its role', {
  tags: 'release',
}, async () => {
  const flags = async () => ['-p', await freePorts(3), '-s', await freePorts(3), ...PATIENT]
  const own = ['--proxy-port=0', '--tls', '--maxmemory=64mb', '--set=user filed on >f ~* +@all']
  const stopA = await up('a', [...(await flags()), ...own], { HOLDFAST_PASSWORD: 'old' })
  const port = await freePort()
  const following = [...(await flags()), '--proxy-port', port, '--standby-of', 'a']
  expect(await mistake('up', '--data=b', ...following, '-a', 'other')).toContain('gets the passwords')
  expect(existsSync(join(directory, 'b'))).toBe(false)
  await succeed('cli --data a ft.create shop schema colour tag')
  let stopB = await up('b', following)
  const open = (username: string, password: string) =>
    connect(`rediss://127.0.0.1:${port}`, {
      username,
      password,
      tls: { ca: readFileSync(join(directory, 'a/tls/ca.crt')) },
    })
  const before = open('default', 'old')
  await before.hset('shirt', 'colour', 'red')
  await before.function('LOAD', "#!lua name=lib\nredis.register_function('seven', function() return 7 end)")
  await succeed('cli --data a acl setuser app on >secret ~* +@all')
  await succeed('config set maxmemory-policy volatile-lru --force --data a')

  await succeed('backups save standby.rdb --replica --data b')
  const refused = ['failover --accept-loss', 'quorum-writes fsync', 'restore standby.rdb --replace', 'verify']
  for (const line of [...refused, 'config set timeout 100'])
    expect(await mistake(...line.split(' '), '--data=b')).toContain('this site is the standby')
  expect(await mistake('site', 'detach', '--data=a')).toContain('still follows')
  expect(await holdfast('site', 'promote', '--data=b')).toMatchObject({
    code: 1,
    out: expect.stringContaining('last write'),
    err: expect.stringMatching(/still answers.*add --force/s),
  })
  for (const more of ['', ' --finish --force'])
    await succeed(`rotate-password --data a${more}`, { HOLDFAST_NEW_PASSWORD: 'new' })

  await stopB()
  expect(await mistake('up', '--data=b', '--set-password', '-a', 'x')).toContain('lock out the other site')
  rmSync(join(directory, 'b/server-1'), { recursive: true })
  stopB = await up('b', following)
  await succeed('site switch --data b')
  await Promise.all([stopA(), stopB()])
  expect((await up('b', following)).said.out).toContain('This site was the active one')
  expect(await mistake('site', 'detach', '--data=b')).toContain('may have been promoted')
  expect(await succeed('site promote --force --data b')).toContain('is now the active one')
  const after = open('app', 'secret')
  expect(await after.fcall('seven', 0)).toBe(7)
  expect(String(await after.call('FT.SEARCH', 'shop', '@colour:{red}'))).toContain('shirt')
  expect(await succeed('config get maxmemory* --data b')).toMatch(/all +67108864.*all +volatile-lru/s)
  expect(await open('filed', 'f').incr('n')).toBe(1)
  expect(await open('default', 'new').incr('n')).toBe(2)
  await expect(open('default', 'old').incr('n')).rejects.toThrow()
  expect(await succeed('site detach --data b')).toContain('is detached')
})

test('the library pairs, switches, promotes and rejoins', { tags: 'release' }, async () => {
  await using east = await startAppliance({ quorumWrites: 'receipt', password: 'p', sentinels: 1 })
  await expect(startAppliance({ standbyOf: east, quorumWrites: 'no' })).rejects.toThrow('needs quorumWrites')
  await using west = await startAppliance({ standbyOf: east })
  await expect(west.primary()).rejects.toThrow('not the active one')
  expect(await connect(west.url).incr('n')).toBe(1)
  expect(west.servers).toContain(await west.switchSite())
  await Promise.all(west.servers.map(server => server.kill()))
  expect(east.servers).toContain(await east.promoteSite())
  await west.restart()
  await west.rejoinSite()
  expect(await connect(west.url).incr('n')).toBe(2)
})
