import { closeSync, fsyncSync, openSync } from 'node:fs'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { syncDirectory, syncDirectoryNow } from '../../../shared/io/disk/sync-directory.ts'

test.runIf(process.platform === 'linux')(
  'a file system that cannot sync a directory is no error',
  async () => {
    const fd = openSync('/proc', 'r')
    expect(() => fsyncSync(fd)).toThrow('EINVAL')
    closeSync(fd)
    expect(() => syncDirectoryNow('/proc')).not.toThrow()
    await expect(promisify(syncDirectory)('/proc')).resolves.toBeUndefined()
  },
)

test('other errors are reported', async () => {
  expect(() => syncDirectoryNow('/no/such/directory')).toThrow('ENOENT')
  await expect(promisify(syncDirectory)('/no/such/directory')).rejects.toThrow('ENOENT')
})
