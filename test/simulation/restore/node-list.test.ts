/* `init` names a cluster by a list of its nodes. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Scene } from '../cluster-quorum/scene.ts'
import { holdfast } from '../world/tool-ports.ts'

test('backup, restore and backups take such a list, whose first node is down', async () => {
  const it = new Scene(1)
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-node-list-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const [primary, , dead] = it.servers
  const list = it.servers.toReversed().map(({ host }) => `${host}:6379`)
  const run = (...words: string[]) => holdfast(it.world, [...words, '-q', '-u', list.join()])
  it.demand(primary, 'SET k saved')
  dead.kill()
  expect(await run('backups', 'save', join(directory, 'a.rdb'))).toMatchObject({ code: 0, stderr: '' })
  it.demand(primary, 'FLUSHALL')
  expect(await run('restore', join(directory, 'a.0-16383.rdb'))).toMatchObject({ code: 0, stderr: '' })
  expect(it.ask(primary, 'GET k')).toContain('saved')
  expect((await run('backups', 'verify')).stderr).toContain('has no backup-to')
})
