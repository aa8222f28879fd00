/* The tools neither give a user the rights of another role of the same name, nor take a role for a user. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { startServer } from '../../support/servers.ts'
import { ask, at, directory, holdfast } from './tool.ts'

const SHARED = ['--shared-config', 'yes']

test('an import leaves out a user whose role has other rules at the target', async () => {
  const [source, target] = await Promise.all([1, 2].map(() => startServer('holdfast', { args: SHARED })))
  await ask(source, 'ACL SETROLE staff ~a +get', 'ACL SETROLE same +ping', 'ACL SETROLE new +echo')
  await ask(source, 'ACL SETUSER clerk on >a role=same,staff', 'ACL SETUSER guest on >a role=same,new')
  await ask(target, 'ACL SETROLE staff ~* +@all', 'ACL SETROLE same +ping')
  const { err } = await holdfast('import', at(source), at(target), '--method=dump')
  expect(await ask(target, 'ACL USERS')).toEqual(['default', 'guest'])
  expect(err).toContain('Users do not come if one of their roles has other rules at the target: clerk.')
})

test('a restore keeps the role of the operator, and gives it to no user of the backup', async () => {
  const from = join(directory, 'roles')
  const source = await startServer('holdfast', { args: [...SHARED, '--backup-to', from] })
  const target = await startServer('holdfast', { args: SHARED })
  await expect.poll(() => ask(source, 'INFO')).toMatch(/backup_last_snapshot_time:1/)
  await ask(source, 'ACL SETROLE staff ~a +get', 'ACL SETROLE other +ping', 'SET k v')
  await ask(source, 'ACL SETUSER clerk on >a role=staff', 'ACL SETUSER guest on >a role=other')
  const sinceMs = Date.now() + 1
  const timeMs = async () => Number(/backup_restorable_time_ms:(\d+)/.exec(await ask(source, 'INFO'))?.[1])
  await expect.poll(timeMs, { timeout: 60_000 }).toBeGreaterThan(sinceMs)
  await source.stop()
  await ask(target, 'ACL SETROLE staff ~* &* +@all', 'ACL SETUSER op on >b role=staff')
  const { err } = await holdfast('restore', `redis://op:b@${at(target)}`, '--from', from, '--with-users')
  expect(await ask(target, 'AUTH op b', 'ACL USERS')).toEqual(['default', 'guest', 'op'])
  expect(err).toContain('one of their roles has other rules at the target: clerk.')
})

test('holdfast user delete does not report that it has deleted a role', async () => {
  const server = await startServer('holdfast', { args: SHARED })
  await ask(server, 'ACL SETROLE staff +get')
  expect(await holdfast('user', 'delete', '-u', at(server), 'role staff')).toMatchObject({
    code: 1,
    err: expect.stringContaining('ACL DELROLE'),
  })
})

test('holdfast check finds a role that a configuration names and does not declare', async () => {
  const file = join(directory, 'roles.conf')
  writeFileSync(file, 'user clerk role=later\nrole later +get\nuser guest role=none\n')
  const { code, out } = await holdfast('check', file)
  expect([code, out.match(/blocker: user \w+/g)]).toEqual([2, ['blocker: user guest']])
})
