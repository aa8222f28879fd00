/* EXEC with the conditions of Valkey 9.2. */
import { expect, test } from 'vitest'
import { ServerRoom } from '../commands/server-room.ts'

/** The reply to that EXEC, and whether its transaction has run. */
function run(conditions: string, ...before: string[]): [string, boolean] {
  const room = new ServerRoom()
  for (const line of ['SET text one', 'SET number 7', 'RPUSH list a', ...before, 'MULTI', 'INCR ran'])
    room.say(line)
  const reply = room.say(`EXEC ${conditions}`)
  expect(room.say('DISCARD')).toBe('-ERR DISCARD without MULTI')
  return [reply, room.say('EXISTS ran') === ':1']
}

test.each([
  'IFEQ text one',
  'ifeq number 7',
  'IFNE text two',
  'IFNE none x',
  'NX none',
  'XX list NX ran XX text',
])('EXEC %s runs', conditions => expect(run(conditions)).toEqual(['[:1]', true]))

test.each(['IFEQ text on', 'IFEQ none x', 'IFNE number 7', 'NX list', 'XX none', 'XX text NX text'])(
  'EXEC %s does not',
  conditions => expect(run(conditions)).toEqual(['(nil)', false]),
)

test.each([
  ['IFNE list a', /^-EXECABORT .*WRONGTYPE/],
  ['IFEQ text', /^-EXECABORT .*invalid check condition syntax/],
  ['XX none ZZ text', /^-EXECABORT .*invalid check condition syntax/],
])('EXEC %s is an error', (conditions, error) => {
  expect(run(conditions)).toEqual([expect.stringMatching(error), false])
})

test('a watched key that has changed counts first', () => {
  expect(run('IFEQ list a', 'WATCH text', 'SET text two')).toEqual(['(nil)', false])
})

test('a user must be allowed to read the keys', () => {
  const login = ['ACL SETUSER u on nopass ~ran %R~text %W~number +@all', 'AUTH u x']
  expect(run('IFEQ text one', ...login)).toEqual(['[:1]', true])
  expect(run('NX text XX number', ...login)).toEqual([expect.stringMatching(/^-EXECABORT .*NOPERM/), false])
})
