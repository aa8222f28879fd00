/* Roles: named permissions that several users share. */
import { expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import { roleKey } from '../../../shared/acl/roles.ts'
import { Users } from '../../../shared/acl/users.ts'
import { CommandTable } from '../../../shared/command/table.ts'
import { ServerRoom } from '../commands/server-room.ts'

const table = new CommandTable(allCommands)

function start() {
  const room = new ServerRoom()
  for (const line of [
    'SETROLE reader ~a:* +get +keys',
    'SETROLE writer ~b:* +set',
    'SETUSER u on >p role=reader,writer',
  ])
    expect(room.say(`ACL ${line}`)).toBe('+OK')
  const may = (...requests: string[]) => requests.map(each => room.say(`ACL DRYRUN u ${each}`) === '+OK')
  return { room, may }
}

test('a user has what any one of its roles allows, and follows their changes', () => {
  const { room, may } = start()
  expect(may('GET a:1', 'SET b:1 v', 'GET b:1', 'SET a:1 v')).toEqual([true, true, false, false])
  room.say('ACL SETROLE reader resetkeys ~b:*')
  room.say('ACL SETUSER u -get')
  expect(may('GET a:1', 'GET b:1')).toEqual([false, true])
  room.say('ACL SETUSER u role=writer')
  expect(may('GET b:1', 'SET b:1 v')).toEqual([false, true])
  room.say('ACL SETUSER u resetroles')
  expect(may('SET b:1 v')).toEqual([false])
})

test('a role is no user', () => {
  const { room } = start()
  expect([room.say('ACL USERS'), room.say('ACL ROLES')]).toEqual(['["default" "u"]', '["reader" "writer"]'])
  const users = new Users(table)
  users.set(roleKey('r'), ['+@all'])
  expect([users.get(roleKey('r')), users.get('r')]).toEqual([undefined, undefined])
})

test.each([
  ['SETROLE reader >secret', /SETROLE modifier '>secret': Syntax error/],
  ['SETROLE reader +set role=writer', /Syntax error/],
  ['SETROLE a,b +get', /can't contain commas/],
  ['SETUSER u role=reader,none', /'role=none': The specified ACL role does not exist/],
  ['SETUSER u role=reader,', /Syntax error/],
  ['DELROLE none reader', /Role 'reader' is assigned to one or more users/],
])('ACL %s is refused, and changes nothing', (line, error) => {
  const { room } = start()
  const before = room.say('ACL LIST')
  expect(room.say(`ACL ${line}`)).toMatch(error)
  expect(room.say('ACL LIST')).toBe(before)
})

test('GETROLE and GETUSER name each other, and an unused role can be deleted', () => {
  const { room } = start()
  expect(room.say('ACL GETROLE writer')).toBe(
    '["commands" "-@all +set" "keys" "~b:*" "channels" "" "databases" "alldbs" "selectors" [] "users" ["u"]]',
  )
  expect(room.say('ACL GETUSER u')).toMatch(/"commands" "-@all" .* "roles" \["reader" "writer"\]\]$/)
  room.say('ACL SETUSER u reset')
  expect([room.say('ACL DELROLE reader writer none'), room.say('ACL GETROLE reader')]).toEqual([
    ':2',
    '(nil)',
  ])
  expect(room.say('ACL GETUSER u')).not.toContain('roles')
})

test('a file may declare a role after its user, and is read back as it was written', () => {
  const users = new Users(table)
  expect(users.load('user u on nopass role=r (~x +set)\nrole r ~a +get (~b +del)\n', 'f')).toBe(null)
  const lines = users.lines()
  expect(lines[0]).toBe('role r ~a resetchannels -@all +get (~b resetchannels -@all +del)')
  expect([users.load(lines.join('\n'), 'f'), users.lines(), users.get('u')!.mayRun('del')]).toEqual([
    null,
    lines,
    true,
  ])
})

test.each([
  ['user u role=none', /role=none' of the user 'u'/],
  ['role r +get\nrole r +set', /Duplicate role 'r' found on line 2/],
  ['role', /f:1: the line requires a role name/],
  ['role r on', /f:1: Syntax error/],
])('the file %j is refused', (text, error) => {
  expect(new Users(table).load(text, 'f')).toMatch(error)
})

test('a role that another shard has deleted allows nothing, and does not spoil the file', () => {
  const users = new Users(table)
  users.load('role r +get\nuser u role=r', 'f')
  users.delete([roleKey('r')])
  expect([users.get('u')!.mayRun('get'), users.load(users.lines().join('\n'), 'f')]).toEqual([false, null])
})

test('rules may name what only Redis 8.12 and Valkey 9.2 have, and are kept', () => {
  const room = new ServerRoom()
  const rules = '-@pathhash +phget -backup|seal -config|info'
  expect(room.say(`ACL SETROLE r +@all ${rules}`)).toBe('+OK')
  expect(room.say('ACL LIST')).toContain(rules)
  expect(room.say('ACL SETROLE r -phgte')).toContain('Unknown command')
})
