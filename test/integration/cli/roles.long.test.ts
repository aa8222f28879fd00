/* The tools neither give a user the rights of another role of the same name, nor take a role for a user. */
import { expect, test } from 'vitest'
import { startServer } from '../../support/servers.ts'
import { ask, at, holdfast } from './tool.ts'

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
