/* Restores of files and imports where commands are renamed away, or the file is special. */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Trio } from '../quorum/trio.ts'
import { holdfast } from '../world/tool-ports.ts'

test.each(['FLUSHALL', 'FLUSHALL FLUSHDB', 'FLUSHALL FLUSHDB UNLINK FUNCTION'])('without %s', async names => {
  const it = new Trio(names.replace(/(\w+) ?/g, 'rename-command $1 ""\n'), 2)
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-renamed-'))
  const [primary, replica] = it.servers
  const run = (...words: string[]) => holdfast(it.world, [...words, '-q', '-u', `${primary.host}:6379`])
  const file = join(directory.path, 'a.rdb')
  it.demand(primary, 'SET k saved', 'FT.CREATE kept SCHEMA a TAG')
  expect(await run('backups', 'save', file)).toMatchObject({ code: 0 })
  const later = Array.from({ length: 2500 }, (_, n) => `later:${n} x`).join(' ')
  it.demand(primary, `MSET k wrong ${later}`, 'COPY k k DB 3', 'FT.CREATE later SCHEMA a TAG')
  expect(await run('restore', file, '--replace')).toMatchObject({ code: 0, stderr: '' })
  expect(it.ask(replica, 'INFO keyspace').match(/db\d+:keys=\d+/g)).toEqual(['db0:keys=1'])
  expect(it.ask(replica, 'GET k')).toContain('saved')
  expect(it.ask(replica, 'FT._LIST').match(/kept|later/g)).toEqual(['kept'])
})

test("a confined user's library stays its own in a restore and in an import", async () => {
  const it = new Trio('user shop on nopass ~shop:* +@all', 2)
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-renamed-'))
  const [primary, replica] = it.servers
  const run = (...words: string[]) => holdfast(it.world, [...words, '-u', `${primary.host}:6379`])
  const file = join(directory.path, 'a.rdb')
  const code = "#!lua name=lib\nredis.register_function('f', function() return 1 end)"
  await holdfast(it.world, ['cli', '-u', `redis://shop:any@${primary.host}:6379`, 'FUNCTION', 'LOAD', code])
  await run('backups', 'save', file)
  it.demand(primary, 'FUNCTION FLUSH')
  expect(await run('restore', file, '--replace')).toMatchObject({ code: 0 })
  expect(it.ask(primary, 'FCALL f 0')).toMatch(/^-NOPERM/)
  expect(it.ask(replica, 'FUNCTION LIST WITHCODE')).toContain('only for the user shop')

  const other = it.world.boot('10.0.9.1', '')
  it.world.run(1000)
  const imported = await holdfast(it.world, ['import', `${primary.host}:6379`, `${other.host}:6379`])
  expect(imported).toMatchObject({ code: 0 })
  expect(it.ask(other, 'FCALL f 0')).toMatch(/^-NOPERM/)
})

/** The user may not flush, and the server has a key and an index that differ from the file's. */
async function replaceAs(rules: string) {
  const it = new Trio('', 1)
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-renamed-'))
  const [primary] = it.servers
  const url = `redis://ops:secret@${primary.host}:6379`
  const file = join(directory.path, 'a.rdb')
  it.demand(primary, 'SET a saved', 'FT.CREATE idx SCHEMA saved TAG')
  await holdfast(it.world, ['backups', 'save', file, '-q', '-u', `${primary.host}:6379`])
  it.demand(primary, 'MSET a wrong other x', 'FT.DROPINDEX idx', 'FT.CREATE idx SCHEMA wrong TAG')
  it.demand(primary, `ACL SETUSER ops on >secret +@all -flushall -flushdb ${rules}`)
  const { code, stderr } = await holdfast(it.world, ['restore', file, '--replace', '-q', '-u', url])
  const left = ['GET a', 'FT.INFO idx'].map(line => it.ask(primary, line).match(/saved|wrong/)[0])
  return { code, stderr, left }
}

test('without FT._LIST, the indexes are replaced too', async () => {
  expect(await replaceAs('~* -ft._list')).toEqual({ code: 0, stderr: '', left: ['saved', 'saved'] })
})

test.each(['~* -ft.dropindex', '~[0-9a-f]*'])('a user with %s is refused beforehand', async rules => {
  const { code, stderr, left } = await replaceAs(rules)
  expect(stderr).toMatch(/is unchanged: --replace cannot delete .*NOPERM/)
  expect({ code, left }).toEqual({ code: 1, left: ['wrong', 'wrong'] })
})

test('a file that was saved during a migration is restored only with --partial', async () => {
  const it = new Trio('', 1)
  using directory = mkdtempDisposableSync(join(tmpdir(), 'holdfast-renamed-'))
  const [server] = it.servers
  const run = (...words: string[]) => holdfast(it.world, [...words, '-u', `${server.host}:6379`])
  const file = join(directory.path, 'a.rdb')
  it.demand(server, 'SET k saved')
  server.node.server.metadata.apply([{ does: 'SET', kind: 'migration', name: '0', version: 1, value: '0' }])
  await run('backups', 'save', file)
  it.demand(server, 'DEL k')
  expect(await run('restore', file)).toMatchObject({ code: 1, stderr: expect.stringContaining('--partial') })
  expect(it.ask(server, 'DBSIZE')).toBe(':0')
  expect([(await run('restore', file, '--partial')).code, it.ask(server, 'DBSIZE')]).toEqual([0, ':1'])
})

test('an import into a target that cannot refuse other writers needs --unlocked', async () => {
  const it = new Trio('', 1)
  const target = it.world.boot('10.0.9.1', 'rename-command REPLCONF ""')
  it.world.run(1000)
  it.demand(it.servers[0], 'SET k v')
  const run = (...words: string[]) =>
    holdfast(it.world, ['import', `${it.servers[0].host}:6379`, `${target.host}:6379`, ...words])
  for (const words of [[], ['--dry-run']])
    expect(await run(...words)).toMatchObject({ code: 1, stderr: expect.stringContaining('--unlocked') })
  expect(it.ask(target, 'DBSIZE')).toBe(':0')
  expect([(await run('--unlocked')).code, it.ask(target, 'DBSIZE')]).toEqual([0, ':1'])
})
