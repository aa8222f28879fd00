// A script that runs long is suspended at regular intervals, whatever it does. The clock advances by 100 us
// at each reading.
import { expect, test } from 'vitest'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import { ServerRoom } from '../commands/server-room.ts'

const room = new ServerRoom({ 'busy-reply-threshold': '1' }, scriptingCommands)
const steps = room.scriptSteps

/** A script's reply, and how often it was suspended; `meanwhile` runs at each suspension. */
function run(script: string, meanwhile = (): unknown => null, usPerLook = 100): [string, number] {
  const client = room.connect()
  room.usPerLook = usPerLook
  let reply = room.raw(['EVAL', script, '0'], client)
  let pauses = 0
  for (; reply === ''; reply += room.heard(client)) {
    for (const step of steps.splice(0)) {
      pauses++
      meanwhile()
      step()
    }
    room.engine.endTurn()
  }
  room.usPerLook = 0
  return [reply, pauses]
}

function pausesOf(script: string): number {
  const [reply, pauses] = run(script)
  expect(reply).toBe(':1\r\n')
  return pauses
}

const large = 'local t = {} for i = 1, 210000 do t[i] = -i end'

test('a large table is sorted in many steps', () => {
  const without = pausesOf(`${large} return 1`)
  expect(pausesOf(`${large} table.sort(t) return 1`)).toBeGreaterThan(without + 100)
})

test.each([
  'table.insert(t, 1, 0)',
  'table.remove(t, 1)',
  "local s = ('x'):rep(5000)",
  'local s = text:upper()',
  "local s = text:gsub('x', 'y')",
  "local s = ('x'):rep(100):find('.-.-b')",
  "local s = redis.call('keys', 'none*')",
  'local s = cjson.encode(t)',
  'local s = cmsgpack.unpack(packed)',
])('the time is looked at after each %s', code => {
  const begin =
    "local text, t = ('x'):rep(5000), {} for i = 1, 5000 do t[i] = i end local packed = cmsgpack.pack(t)"
  // Once per reading, since the time has passed at every one of them.
  expect(pausesOf(`${begin} for i = 1, 400 do ${code} end return 1`)).toBeGreaterThan(18)
})

const shared = 'local t = {} for i = 1, 13 do t = {t, t, t, t} end'
const kill = () => room.say('SCRIPT KILL')

test.each([
  'cmsgpack.pack(t)',
  'cjson.encode(t)',
  'table.insert({}, -2^27, 1)',
  "string.find(('a'):rep(40), ('a-'):rep(12) .. 'b')",
  "string.gsub(('a'):rep(3000), '.-.-.-b', '')",
  "for _ in ('a'):rep(3000):gmatch('.*.*.*b') do end",
  'load(os.clock)',
])('a very long %s can be killed', code => {
  expect(run(`${shared} ${code}`, kill)[0]).toContain('Script killed')
})

test('a script is suspended while its reply is written', () => {
  expect(run(`${shared} return t`, kill)[0]).toContain('Script killed')
  const [reply, pauses] = run('local t = 7 for i = 1, 16 do t = {t, t} end return t')
  let expected = ':7\r\n'
  for (let i = 0; i < 16; i++) expected = `*2\r\n${expected}${expected}`
  expect(reply === expected).toBe(true)
  expect(pauses).toBeGreaterThan(0)
})

test('the reply of a killed function names FUNCTION KILL', () => {
  room.raw([
    'FUNCTION',
    'LOAD',
    "#!lua name=a\nredis.register_function('spin', function() while 1 do end end)",
  ])
  const client = room.connect()
  room.usPerLook = 100
  room.raw(['FCALL', 'spin', '0'], client)
  room.usPerLook = 0
  room.say('FUNCTION KILL')
  for (const step of steps.splice(0)) step()
  room.engine.endTurn()
  expect(room.heard(client)).toBe(
    '-ERR Script killed by user with FUNCTION KILL. script: spin, on @user_function:2.\r\n',
  )
})

test('XREAD with BLOCK does not make a script wait', () => {
  const [reply] = run("return redis.call('XREAD', 'BLOCK', 0, 'STREAMS', 'nosuch', '$')")
  expect(reply).toBe('$-1\r\n')
})
