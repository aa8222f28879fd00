/* The backups that releases wrote (record-backup.ts) still open, and so do the files of `shared-config`. */
import { hash } from 'node:crypto'
import { copyFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { ask, at, holdfast } from '../integration/cli/tool.ts'
import { directoriesOfEachTest } from '../integration/persistence/saving-fixture.ts'
import { startHoldfast } from '../support/servers.ts'

const folder = join(import.meta.dirname, 'backups')
const newDirectory = directoriesOfEachTest()
const config = 'shared-config yes'
/** These releases kept no libraries in the catalog, and were recorded without one. */
const WITHOUT_LIBRARY = ['1', '039cc481', '44e9611d', '15a5c640', '6d9b1604']

describe.each(readdirSync(folder))('version %s', version => {
  const path = name => join(folder, version, name)
  const hasLibrary = !WITHOUT_LIBRARY.includes(version)

  test('a backup is restored', async () => {
    const server = await startHoldfast({ config })
    const flags = [
      '--from',
      path('store'),
      '--key-file',
      path('key'),
      '--before-flush',
      '--at',
      '2100-01-01T00:00Z',
    ]
    expect((await holdfast('restore', at(server), '--with-users', ...flags)).err).toContain(
      'not restored: timeout 500',
    )
    expect([await ask(server, 'MGET a b'), await ask(server, 'HGET h f')]).toEqual([['1', null], 'v'])
    if (hasLibrary) expect(await ask(server, 'FCALL eight 0')).toBe(8)
    expect(await ask(server, 'AUTH shop pw')).toBe('OK')
  })

  test.each(['dump.rdb', 'shared-config.state'])('%s has the shared changes', async name => {
    const directory = newDirectory()
    copyFileSync(path(`node/${name}`), join(directory, name))
    const server = await startHoldfast({ config, directory })
    expect(await ask(server, 'CONFIG GET timeout')).toEqual(['timeout', '500'])
    if (hasLibrary && name === 'dump.rdb') expect(await ask(server, 'FCALL eight 0')).toBe(8)
    expect(await ask(server, 'AUTH shop pw')).toBe('OK')
    if (name === 'dump.rdb')
      expect(Number(await ask(server, `EVALSHA ${hash('sha1', 'return 7')} 0`))).toBe(7)
  })
})
