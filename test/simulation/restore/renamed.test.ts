/* `restore --replace` where the commands that flush are renamed away. */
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
  expect(await run('backup', file)).toMatchObject({ code: 0 })
  const later = Array.from({ length: 2500 }, (_, n) => `later:${n} x`).join(' ')
  it.demand(primary, `MSET k wrong ${later}`, 'COPY k k DB 3', 'FT.CREATE later SCHEMA a TAG')
  expect(await run('restore', file, '--replace')).toMatchObject({ code: 0, stderr: '' })
  expect(it.ask(replica, 'INFO keyspace').match(/db\d+:keys=\d+/g)).toEqual(['db0:keys=1'])
  expect(it.ask(replica, 'GET k')).toContain('saved')
  expect(it.ask(replica, 'FT._LIST').match(/kept|later/g)).toEqual(['kept'])
})
