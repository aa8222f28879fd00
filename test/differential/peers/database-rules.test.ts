// ACL rules about databases, compared with Valkey 9.1, and the requests that its first release lets through.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { hasOracles } from '../../support/oracles.ts'
import { encodeRequest } from '../../support/raw-client.ts'
import { plain, show } from '../../support/reply.ts'
import { type ServerProcess, startHoldfast, startRedis, startServer } from '../../support/servers.ts'
import { talk } from './talk.ts'

let server: ServerProcess
beforeAll(async () => {
  server = await startHoldfast({ config: 'databases 4\n' })
})

const lua = source => ['EVAL', source, '0']
const DENIED = '-NOPERM No permissions to access database'

describe.skipIf(!hasOracles)('as in Valkey 9.1', () => {
  let valkey: ServerProcess
  beforeAll(async () => {
    valkey = await startServer('valkey-9.1', { config: 'databases 4\n' })
  })

  async function compare(requests, view = show) {
    const [ours, theirs] = await Promise.all([talk(server, requests), talk(valkey, requests)])
    const lines = replies => replies.map((reply, i) => `${requests[i]}: ${view(reply)}`)
    expect(lines(ours)).toEqual(lines(theirs))
  }

  test('rules are read, refused and shown', async () => {
    const good = [
      'db=3,1,1',
      'DB=+1,02',
      'db=99',
      'db=1 db=2',
      'resetdbs',
      'db=0 (db=1 +get) (+set) (resetdbs)',
    ]
    const bad = ['db=', 'db=1,', 'db=,1', 'db=1,,2', 'db=x', 'db=-1', 'db=2147483648', 'db+=1', '(db=)']
    await compare(bad.map(rules => `ACL SETUSER u ${rules}`))
    await compare(good.flatMap(rules => [`ACL SETUSER u reset ${rules}`, 'ACL GETUSER u']))
    await compare(['ACL LIST'], reply => plain(reply).join('\n').replaceAll(' alldbs', ''))
  })

  test('the same commands need the selected database', async () => {
    const commandsOf = async to =>
      plain((await talk(to, ['COMMAND']))[0]).flatMap(c => (c[9].length ? c[9] : [c]))
    const known = new Set((await commandsOf(server)).map(([name]) => name))
    const requests = (await commandsOf(valkey))
      .filter(([name]) => known.has(name) && name !== 'copy')
      .map(([name, arity]) => {
        const words = name.split('|')
        return ['ACL', 'DRYRUN', 'none', ...words, ...Array(Math.abs(arity) - words.length).fill('1')]
      })
    expect(requests.length).toBeGreaterThan(300)
    await compare(['ACL SETUSER none +@all ~* &* resetdbs', ...requests])
  })

  test('selectors give the same reason', async () => {
    const users = [
      '+get ~x db=0 (+get ~y db=1) (+select db=1)',
      '+set ~* db=0 (+@all ~* db=1,2)',
      '+@all ~* db=0,1,2,3',
    ]
    const asked = [
      'get x',
      'get y',
      'del x',
      'select 1',
      'select 3',
      'select 4',
      'swapdb 1 3',
      'swapdb 2 1',
      'flushall',
    ]
    await compare(
      users.flatMap(rules => [
        `ACL SETUSER s reset ${rules}`,
        ...[0, 1, 3].flatMap(db => [`SELECT ${db}`, ...asked.map(request => `ACL DRYRUN s ${request}`)]),
      ]),
    )
  })

  test('requests, transactions and scripts are refused, logged and counted', async () => {
    await compare([
      ...['ACL SETUSER app on nopass +@all ~* &* db=1,2', 'ACL LOG RESET', 'CONFIG RESETSTAT', 'AUTH app x'],
      ...['PING', 'GET k', 'SELECT 3', 'SELECT 4', 'SELECT x', 'FLUSHALL', 'DBSIZE'],
      ...['MULTI', 'SELECT 1', 'SET k v', 'EXEC', 'MULTI', 'SELECT 0', 'GET k', 'EXEC'],
      ...['MOVE k 0', 'MOVE k 2', 'SWAPDB 0 1', 'SWAPDB 1 2', 'COPY k l DB 2', 'GET k', 'FLUSHDB'],
      ...['RESET', 'AUTH app x', 'GET k', 'SELECT 1'],
      lua("redis.call('select', 2) return redis.call('get', 'l')"),
      lua("return redis.pcall('select', 0).err:match('No permissions.*')"),
      lua("return {redis.acl_check_cmd('get', 'k'), redis.acl_check_cmd('select', '0')}"),
      'SORT none BY weight*',
    ])
    await compare(['ACL LOG 20'], reply =>
      plain(reply)
        .map(entry => entry.slice(0, 10))
        .join('\n'),
    )
    await compare(['INFO stats'], reply =>
      plain(reply)
        .match(/acl_access_denied.*/g)
        .join(),
    )
  })
})

test('MOVE and COPY need both databases, wherever DB stands', async () => {
  const replies = await talk(server, [
    ...['ACL SETUSER one on nopass +@all ~* db=1', 'AUTH one x', 'MOVE k 1', 'COPY k l DB 1', 'COPY k l'],
    ...['SELECT 1', 'COPY k l REPLACE DB 0', 'COPY k l DB 1 DB 0', 'COPY k l DB 1'],
  ])
  expect(replies.map(show)).toEqual(['+OK', '+OK', DENIED, DENIED, DENIED, '+OK', DENIED, DENIED, ':0'])
})

test('a change of the user reaches its open transaction and its blocked client', async () => {
  await talk(server, ['ACL SETUSER live on nopass +@all ~*'])
  const [queued, blocked] = await Promise.all([server.connect(), server.connect()])
  await queued.pipeline([
    ['AUTH', 'live', 'x'],
    ['MULTI'],
    ['SET', 'a', '1'],
    ['SELECT', '1'],
    ['SET', 'a', '1'],
  ])
  await blocked.send('AUTH', 'live', 'x')
  blocked.write(encodeRequest(['BLPOP', 'list', '0']))
  await expect
    .poll(async () => plain((await talk(server, ['INFO clients']))[0]))
    .toContain('blocked_clients:1')
  await talk(server, ['ACL SETUSER live db=1', 'RPUSH list x'])
  expect(show(await blocked.next())).toBe(DENIED)
  expect((await queued.send('EXEC')).items.map(show)).toEqual([
    expect.stringMatching(/^-NOPERM ACLs rules changed.*no permission to access the database$/),
    '+OK',
    '+OK',
  ])
  expect((await talk(server, ['LLEN list', 'EXISTS a'])).map(plain)).toEqual([1, 0])
})

test('a file with alldbs is written back so that Redis 7.0 reads it', async () => {
  const path = join(server.directory, 'users.acl')
  writeFileSync(path, 'user default on nopass ~* &* alldbs +@all\nuser u on alldbs +get (~a alldbs +set)\n')
  const ours = await startHoldfast({ args: ['--aclfile', path] })
  expect((await talk(ours, ['ACL SAVE'])).map(show)).toEqual(['+OK'])
  expect(readFileSync(path, 'latin1')).not.toContain('alldbs')
  const [users] = await talk(await startRedis({ args: ['--aclfile', path] }), ['ACL USERS'])
  expect(plain(users)).toEqual(['default', 'u'])
})
