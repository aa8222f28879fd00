/* How much history is kept, when that is too little, and that it has no published messages. */
import { expect, test } from 'vitest'
import { PROCESS } from '../world/host.ts'
import { deployment, SMALL } from './deployment.ts'

test('backup-max-size auto deletes nothing while the disk is unknown, and then goes by what is free', () => {
  const { primary, churn, bytes, problems } = deployment('backup-max-size auto\nbackup-snapshot-interval 5s')
  churn(20)
  expect(bytes()).toBeGreaterThan(200_000)
  expect(problems(primary)).toEqual([])
  const backupDisk = { path: '/', free: 256_000, total: 2 ** 40 }
  const resources = { backupDisk, disk: null, cpu: null, memory: { used: 1, limit: 2 ** 30 } }
  primary.node.server.parts.world.process = () => ({ ...PROCESS, resources })
  churn(20)
  expect(bytes()).toBeLessThan(120_000)
  expect(problems(primary)).toEqual(['backup-window-short'])
})

test.each([
  ['', '0'],
  ['backup-retention auto', '0'],
  ['backup-retention 1d', '1'],
  ['backup-retention 7d', '1'],
])('a window of two hours is short only of a retention that was chosen: %s', (line, isShort) => {
  const { primary, churn, info } = deployment(`${SMALL}\n${line}`)
  churn(12)
  expect(info().backup_window_short).toBe('1')
  primary.skewMs += 2 * 3_600_000
  expect(info().backup_window_short).toBe(isShort)
})

test.each([
  ['', 'publish'],
  ['rename-command PUBLISH tell', 'TELL'],
])('messages stay out of the store, and the writes around them are restored: %s', async (line, publish) => {
  const { world, ask, store, precious } = deployment(line, 2)
  const value = '*3\r\n$7\r\nPUBLISH\r\n$1\r\na\r\n$1\r\nb\r\n'
  const script = `redis.call('${publish}','secret','secret');redis.call('set','precious',${JSON.stringify(value)})`
  expect([ask(`${publish} secret secret`), ask('SPUBLISH secret secret')]).toEqual([':0', ':0'])
  ask(`EVAL ${script} 0`)
  world.run(2500)
  expect(Buffer.concat([...store.objects.values()]).includes('secret')).toBe(false)
  expect(await precious()).toBe(value)
})
