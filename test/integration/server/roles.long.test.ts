/* Roles in a server's files. */
import { expect, test } from 'vitest'
import { plain } from '../../support/reply.ts'
import { startHoldfast } from '../../support/servers.ts'

test('CONFIG REWRITE keeps roles and their users for a restart', async () => {
  const server = await startHoldfast({ config: 'user u on nopass role=old\nrole old ~* +get\n' })
  const say = async (line: string) => plain(await server.send(...line.split(' ')))
  expect(await say('ACL DRYRUN u GET k')).toBe('OK')
  for (const line of [
    'ACL SETROLE new ~* +set',
    'ACL SETUSER u role=new',
    'ACL DELROLE old',
    'CONFIG REWRITE',
  ])
    await say(line)
  await server.kill9()
  await server.start()
  expect([await say('ACL ROLES'), await say('ACL DRYRUN u SET k v')]).toEqual([['new'], 'OK'])
})

test.each([
  ['user u role=none', /role=none' of the user 'u'/],
  ['role r >secret', /Error in role declaration/],
  ['role r\nrole r', /Duplicate role 'r'/],
])('the configuration %j stops the start', async (config, error) => {
  await expect(startHoldfast({ config })).rejects.toThrow(error)
})
