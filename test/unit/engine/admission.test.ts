/* Gates that a conversation with a running server cannot close on demand: the disk, and loading. */
import { expect, test } from 'vitest'
import { debug } from '../../../server/commands/server/debug/debug.ts'
import { ServerRoom } from '../commands/server-room.ts'

const PREVIOUS = '-EXECABORT Transaction discarded because of previous errors.'

test('the disk fails at queueing, or between queueing and EXEC', () => {
  const room = new ServerRoom()
  let error: string | null = 'MISCONF cannot save'
  const changed = room.gates.watchDisk(() => error)
  const fail = (text: string | null) => {
    error = text
    changed()
  }
  fail('MISCONF cannot save')
  expect(['MULTI', 'GET x', 'SET x 1', 'EXEC'].map(line => room.say(line))).toEqual([
    '+OK',
    '+QUEUED',
    '-MISCONF cannot save',
    PREVIOUS,
  ])
  fail(null)
  expect(['MULTI', 'GET x', 'SET x 1'].map(line => room.say(line)).at(-1)).toBe('+QUEUED')
  fail('MISCONF cannot save')
  expect(room.say('EXEC')).toBe('-EXECABORT Transaction discarded because of: MISCONF cannot save')
  expect(room.say('EXEC')).toBe('-ERR EXEC without MULTI')
  expect(['MULTI', 'GET x', 'EXEC'].map(line => room.say(line)).at(-1)).toBe('[(nil)]')
  // A sentinel must consider this server down.
  expect(['MULTI', 'PING', 'EXEC'].map(line => room.say(line))).toEqual([
    '+OK',
    '-MISCONF cannot save',
    PREVIOUS,
  ])
})

test('the data set is loaded at queueing, or between queueing and EXEC', () => {
  const room = new ServerRoom()
  const load = (loading: boolean) => {
    room.server.setLoading(loading)
  }
  const LOADING = 'LOADING Redis is loading the dataset in memory'
  expect(['MULTI', 'GET x'].map(line => room.say(line)).at(-1)).toBe('+QUEUED')
  load(true)
  expect(room.say('EXEC')).toBe(`-EXECABORT Transaction discarded because of: ${LOADING}`)
  expect(['MULTI', 'GET x', 'EXEC'].map(line => room.say(line))).toEqual(['+OK', `-${LOADING}`, PREVIOUS])
  expect(['MULTI', 'CLIENT ID', 'EXEC'].map(line => room.say(line))).toEqual(['+OK', '+QUEUED', '[:1]'])
})

test('a pause that was asked for a while ends with the while', () => {
  const room = new ServerRoom()
  const wanted: number[] = []
  room.engine.waiting.wakeIn = ms => wanted.push(ms)
  expect(room.say('CLIENT PAUSE 250')).toBe('+OK')
  const other = room.connect()
  expect(room.say('SET x 1', other)).toBe('')
  expect(wanted.at(-1)).toBe(250)
  room.pass(250)
  room.engine.endTurn()
  expect(room.heard(other)).toBe('+OK\r\n')
})

test('a command that the configuration locks is refused before a password is asked for, and not queued', () => {
  const room = new ServerRoom({ requirepass: 'secret' }, [debug])
  const refusal =
    /^-ERR DEBUG command not allowed\. If the enable-debug-command option is set to "local", you can/
  expect(room.say('DEBUG HELP')).toMatch(refusal)
  expect(['AUTH secret', 'MULTI'].map(line => room.say(line))).toEqual(['+OK', '+OK'])
  expect(room.say('DEBUG HELP')).toMatch(refusal)
  expect(room.say('EXEC')).toBe(PREVIOUS)
})

test('CLIENT LIST names the command that was queued, refused or not known last', () => {
  const room = new ServerRoom()
  const other = room.connect()
  const after = (line: string) => {
    room.say(line, other)
    return /id=2 .* cmd=(\S+)/.exec(room.say('CLIENT LIST'))?.[1]
  }
  expect(['MULTI', 'GET x', 'SET x', 'nosuch'].map(after)).toEqual(['multi', 'get', 'set', 'NULL'])
})
