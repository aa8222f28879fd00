/* The tools carry the expiry of members and the mark of BLESS. */
import { connect } from 'node:net'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import { type ServerProcess, startServer } from '../../support/servers.ts'
import { answers, EQUAL, many, NO_DELAY, url, withUsers } from './import/sides.ts'
import { ask, at, holdfast } from './tool.ts'

const QUESTIONS = [
  'SPEXPIRETIME small MEMBERS 2 a b',
  'SPEXPIRETIME large MEMBERS 2 m0 m1',
  ...['text', 'small', 'large', 'plain'].map(key => `BLESS GET ${key}`),
  'DEBUG DIGEST',
]

let source: ServerProcess
let target: ServerProcess

beforeAll(async () => {
  ;[source, target] = await Promise.all([1, 2].map(() => startServer('holdfast', { args: NO_DELAY })))
  await ask(
    await withUsers(source),
    'MSET text v plain v',
    'SADD small a b',
    ['SADD', 'large', ...many(3000, n => [`m${n}`])],
    'SPEXPIREAT small 4000000000000 MEMBERS 1 a',
    'SPEXPIREAT large 4000000000123 MEMBERS 1 m1',
    ...['text', 'large'].map(key => `BLESS SET ${key} NO-EVICT`),
  )
})
beforeEach(() => ask(target, 'FLUSHALL').then(() => {}))
afterAll(() => Promise.all([source.stop(), target.stop()]))

test.each(['replication', 'dump', 'commands'])('an import by %s', async user => {
  await ask(target, 'SET plain old', 'BLESS SET plain NO-EVICT')
  expect(await holdfast('import', url(source, user), at(target), '--replace')).toEqual(EQUAL)
  expect(await answers(target, QUESTIONS)).toEqual(await answers(source, QUESTIONS))
})

test('a backup and its restore', async () => {
  expect(await holdfast('backups', 'save', 'later.rdb', at(source), '-q')).toMatchObject({ code: 0 })
  expect(await holdfast('restore', 'later.rdb', at(target), '-q')).toMatchObject({ code: 0, err: '' })
  expect(await answers(target, QUESTIONS)).toEqual(await answers(source, QUESTIONS))
})

test('a restore changes nothing on a server that will not let members expire', async () => {
  await ask(target, 'SADDEX set PXAT 4000000000000 MEMBERS 1 a')
  expect(await holdfast('backups', 'save', 'members.rdb', at(target), '-q')).toMatchObject({ code: 0 })
  const server = await startServer('holdfast', { args: NO_DELAY })
  const older = connect(server.port, '127.0.0.1')
  onTestFinished(async () => {
    older.destroy()
    await server.stop()
  })
  older.resume().write('REPLCONF capa eof capa psync2\r\nPSYNC ? -1\r\n')
  await expect.poll(() => ask(server, 'INFO replication')).toContain('connected_slaves:1')
  await ask(server, 'SET kept v')
  const { code, err } = await holdfast('restore', 'members.rdb', at(server), '--replace')
  expect(await ask(server, 'KEYS *')).toEqual(['kept'])
  expect({ code, err }).toEqual({
    code: 1,
    err: expect.stringMatching(/is unchanged: .*members that expire/s),
  })
})

test('the undo of a flush brings both back from the log, and does not bless a newer key', async () => {
  const server = await startServer('holdfast', { args: ['--backup-to', 'backups'] })
  await expect.poll(() => ask(server, 'INFO')).toMatch(/backup_last_snapshot_time:1/)
  const bless = ['old', 'newer', 'set'].map(key => `BLESS SET ${key} NO-EVICT`)
  await ask(server, 'MSET old v newer v', 'SADDEX set PXAT 4000000000000 MEMBERS 1 a', ...bless)
  await ask(server, 'SELECT 1', 'SET other v', 'BLESS SET other NO-EVICT', 'FLUSHALL')
  await ask(server, 'SET newer w')
  expect(await holdfast('restore', at(server), '--before-flush', '--merge')).toMatchObject({ code: 0 })
  expect(await ask(server, 'SPEXPIRETIME set MEMBERS 1 a')).toEqual([4000000000000])
  for (const key of ['old', 'set']) expect(await ask(server, `BLESS GET ${key}`)).toEqual(['NO-EVICT'])
  expect(await ask(server, 'BLESS GET newer')).toEqual([])
  expect(await ask(server, 'SELECT 1', 'BLESS GET other')).toEqual(['NO-EVICT'])
  await server.stop()
})
