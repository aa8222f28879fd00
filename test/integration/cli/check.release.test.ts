/* `holdfast check` on running peers and on their files. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { disguised, encodeLines, madeUpEntry, rdbOf, stringEntry } from '../../support/made-up-module.ts'
import { hasOracles } from '../../support/oracles.ts'
import { startServer } from '../../support/servers.ts'
import { ask, at, directory, holdfast, launch, mistake, startDeployment } from './tool.ts'

/** The findings that are no notes, as lines. */
async function check(source: string) {
  const { code, out, err } = await holdfast('check', source, '--json')
  expect(err).toBe('')
  const { checked, findings } = JSON.parse(out)
  const lines = findings.map(
    ({ severity, kind, message, places }) => `${severity} ${kind} ${places} ${message}`,
  )
  return { code, out, checked, lines, serious: lines.filter(line => !line.startsWith('note')) }
}

function file(name: string, ...lines: string[]): string {
  writeFileSync(join(directory, name), `${lines.join('\n')}\n`, 'latin1')
  return name
}

const like = (...patterns: RegExp[]) => patterns.map(pattern => expect.stringMatching(pattern))

test.skipIf(!hasOracles)(
  'Redis 8.8: clean until it uses what Holdfast lacks; live, RDB and AOF',
  async () => {
    const redis = await startServer('redis-8.8')
    await ask(redis, 'SET plain 1', 'XADD s * f v', 'ARSET array 0 a')
    expect(await check(at(redis))).toMatchObject({ code: 0, serious: [] })
    await ask(
      redis,
      'RPUSH first a',
      'ACL SETUSER app on >secret +get',
      'SELECT 3',
      ['RPUSH', 'second\x1b[2J', 'a'],
      'CONFIG SET locale-collate C.UTF-8',
    )
    const address = `127.0.0.1:${await disguised(redis.port)}`
    const [dump, log] = [join(directory, 'lacked.rdb'), join(directory, 'lacked.aof')]
    const keys = [stringEntry('plain', '1'), madeUpEntry('first'), '\xfe\x03', madeUpEntry('second\x1b[2J')]
    writeFileSync(dump, rdbOf(...keys))
    writeFileSync(log, Buffer.concat([rdbOf(...keys), encodeLines('MY.DO first a', 'MY.DO first b')]))
    const [digest, changes] = [await ask(redis, 'DEBUG DIGEST'), await ask(redis, 'CONFIG GET *')]
    const types = like(/blocker type .* 2 keys of type made-type \("first", "second\S*\[2J" in database 3\)/)
    const commands = like(/blocker command .* MY\.DO, \w+ 2 times/)
    const [live, rdb, aof, text] = await Promise.all([
      check(`redis://${address}`),
      check(dump),
      check(log),
      holdfast('check', address),
    ])
    expect(live.lines).toEqual(
      expect.arrayContaining([...types, ...commands, ...like(/note .* locale-collate has no/)]),
    )
    expect(rdb.serious).toEqual(expect.arrayContaining(types))
    expect(aof.serious).toEqual(expect.arrayContaining([...types, ...commands]))
    expect([live.code, rdb.code, aof.code]).toEqual([2, 2, 2])
    expect(text.out).toContain(String.raw`"second\x1b[2J"`)
    expect([await ask(redis, 'DEBUG DIGEST'), await ask(redis, 'CONFIG GET *')]).toEqual([digest, changes])

    const repair = await launch(['check', '--fix', log], { input: 'y\n' }).ended
    expect(repair).toMatchObject({ code: 1, out: expect.stringContaining('nothing is cut off') })

    const ours = await startServer('holdfast')
    const restore = ['restore', dump, at(ours), '-q']
    expect(await mistake(...restore)).toContain('--skip-unsupported')
    expect((await holdfast(...restore, '--skip-unsupported')).err).toContain('Leaving out')
    expect(await ask(ours, 'DBSIZE')).toBe(1)
  },
)

test.skipIf(!hasOracles)(
  "Valkey's deployment and its rewritten files; what may not be read is said",
  async () => {
    const { servers, sentinels } = await startDeployment('valkey-9.1', 1, 1)
    await ask(servers[0], 'CONFIG REWRITE')
    const results = await Promise.all(
      [at(sentinels[0]), servers[0].configPath, sentinels[0].configPath].map(check),
    )
    for (const result of results) expect(result).toMatchObject({ code: 0, serious: [] })
    expect(results.map(({ checked }) => checked.length)).toEqual([3, 1, 1])
    await ask(servers[1], 'ACL SETUSER default -config')
    expect(await check(at(sentinels[0]))).toMatchObject({
      code: 2,
      serious: like(/unchecked .* the directives: NOPERM/),
    })
  },
)

test('every line that a start would refuse is named, without its password', async () => {
  file('users.acl', 'user good on >hunter2 +get', 'user bad on +nope', 'user worse on <hunter2')
  file('included.conf', 'maxmemory lots')
  const [server, sentinel] = await Promise.all([
    check(
      file(
        'redis.conf',
        'requirepass hunter2 hunter2',
        'no-such-directive 1',
        'loadmodule /opt/mine.so',
        'include included.conf',
        'include absent.conf',
        'rename-command nope other',
        'dynamic-hz no',
        'aclfile users.acl',
      ),
    ),
    check(
      file(
        'sentinel.conf',
        'sentinel monitor shop 127.0.0.1 6379 2',
        'sentinel auth-pass shoe hunter2',
        'sentinel nope shop 1',
        'user app on #hunter2',
      ),
    ),
  ])
  expect(server.lines).toEqual(
    like(
      /^blocker directive redis.conf:1 requirepass is refused/,
      /^blocker directive redis.conf:2 no-such-directive is refused/,
      /^blocker module redis.conf:3 loadmodule .opt.mine.so is refused/,
      /^blocker directive included.conf:1 maxmemory is refused/,
      /^blocker directive redis.conf:6 rename-command nope is refused/,
      /^blocker user .*users.acl:2 The user bad is refused: Error in applying operation '\+nope'/,
      /^blocker user .*users.acl:3 The user worse is refused/,
      /^unchecked .* absent.conf: No such file/,
      /^note .* dynamic-hz has no effect/,
    ),
  )
  expect(sentinel.lines).toEqual(
    like(/conf:4 user app is/, /conf:2 sentinel auth-pass is/, /conf:3 sentinel nope is/),
  )
  expect(server.out + sentinel.out).not.toContain('hunter2')
})

test('an ACL file is known by its lines, also with comments', async () => {
  const { checked, lines } = await check(
    file('users', '# the shop', '', '  user shop on +@all', 'user b +nope'),
  )
  expect([...checked, ...lines]).toEqual(like(/users: an ACL file/, /users:4 The user b is refused/))
})

test('files that cannot be read', async () => {
  const [future, damaged, edited, missing, other] = await Promise.all([
    check(file('future.rdb', 'REDIS0099')),
    check(file('damaged.aof', '*1\r\n$4\r\nPING\r\nnonsense')),
    check(file('edited', '*1', '$4', 'PING')),
    mistake('check', 'missing.rdb'),
    mistake('check', file('picture', '\x89PNG\0\0')),
  ])
  expect([...future.serious, ...damaged.serious, ...edited.serious]).toEqual(
    like(/^blocker version/, /damaged at byte offset 14/, /offset 0: a line that ends in LF .*unix2dos/),
  )
  expect([missing, other]).toEqual(like(/No such file/, /is not an RDB file/))
})

test('a data directory: each file is checked and named', async () => {
  const server = await startServer('holdfast', { args: ['--dbfilename', 'a.rdb', '--appenddirname', 'log'] })
  await ask(server, 'SET k v', 'SAVE')
  expect((await check(server.directory)).checked).toEqual(like(/a\.rdb: .* 1 key/))
  await ask(server, 'CONFIG SET appendonly yes')
  await expect.poll(() => ask(server, 'INFO')).toMatch(/rewrite_in_progress:0\r\naof_rewrite_scheduled:0/)
  const { checked } = await check(server.directory)
  expect(checked).toEqual(like(/a\.rdb: /, /log.*base\.rdb: /, /log.*incr\.aof: /))
  expect((await check(join(server.directory, 'log'))).checked).toEqual(checked.slice(1))
  mkdirSync(join(directory, 'empty'))
  expect(await mistake('check', 'empty')).toContain('holds no RDB file and no append only file')
})

test('renamed commands that the log needs are named', async () => {
  const lines = ['eval', 'DEL', 'KEYS'].map(name => `rename-command ${name} ""`)
  expect((await check(file('renames.conf', ...lines))).lines).toEqual(
    like(/^note .*EVAL: .* not the state of XADD IDMP/, /^note .*DEL: .*cannot load the file/),
  )
})
