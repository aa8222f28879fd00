// What is too deep, too long or too much work is refused and changes nothing; and the stored forms of Redis.
import { beforeEach, expect, it } from 'vitest'
import { jsonCommands } from '../../../../server/commands/json/index.ts'
import { dumpPayload } from '../../../../server/rdb/dump-payload.ts'
import { moduleId } from '../../../../server/rdb/paged/module-id.ts'
import { jsonType } from '../../../../server/values/json/json-type.ts'
import { ServerRoom } from '../server-room.ts'

let room: ServerRoom
beforeEach(() => {
  room = new ServerRoom({}, jsonCommands)
})

const nested = (depth: number): string => `${'['.repeat(depth)}${']'.repeat(depth)}`

it('refuses a document of more than 128 levels, also one that a path would make', () => {
  expect(room.say(`JSON.SET d $ ${nested(129)}`)).toMatch(/^-ERR recursion limit exceeded/)
  expect(room.say(`JSON.SET d $ ${nested(1_000_000)}`)).toMatch(/^-ERR recursion limit exceeded/)
  expect(room.say(`JSON.SET d $ ${nested(128)}`)).toBe('+OK')
  for (const request of ['JSON.ARRAPPEND d $', 'JSON.SET d $[0]', 'JSON.MERGE d $[0]'])
    expect(room.say(`${request} ${nested(128)}`)).toMatch(/^-ERR recursion limit exceeded/)
  expect(room.say('JSON.GET d')).toBe(`"${nested(128)}"`)
})

it('refuses a write that would make a document too large before it makes it', () => {
  room.say(`JSON.SET d $ [${'0,'.repeat(9999)}0]`)
  expect(room.say(`JSON.SET d $[*] "${'x'.repeat(100_000)}"`)).toMatch(
    /^-ERR a JSON document may have at most/,
  )
  expect(room.say('JSON.DEBUG MEMORY d')).toBe(':20001')
})

it('refuses a path that is too long or too much work', () => {
  room.say(`JSON.SET d $ ${nested(100)}`)
  expect(room.say(`JSON.GET d $${'.a'.repeat(40_000)}`)).toMatch(/^-ERR a path may have at most/)
  expect(room.say(`JSON.DEL d $${'..*'.repeat(12)}`)).toMatch(/^-ERR (the path takes|a path may match)/)
  expect(room.say(`JSON.GET d $[?${'('.repeat(5000)}]`)).toMatch(/at most 128 filters/)
})

it('the documents of one command share its spare work', () => {
  room.say(`JSON.SET d $ ["${'a'.repeat(1000)}"]`)
  // More than half of what is allowed: a comparison is charged with the length of its constant.
  const path = `$[?$[${'0,'.repeat(599)}0]=="${'b'.repeat(30_000)}"]`
  expect(room.pipeline(`JSON.GET d ${path}`, `JSON.MGET d ${path}`)).toBe('"[]" ["[]"]')
  expect(room.say(`JSON.MGET d d ${path}`)).toMatch(/^-ERR the path takes too much work/)
  const write = `d ${path.replace(/]$/, '||@]')} 1`
  expect(room.say(`JSON.MSET ${write} ${write}`)).toMatch(/^-ERR the path takes too much work/)
  expect(room.say(`JSON.MSET ${write}`)).toBe('+OK')
})

it('finds a repeated name, merges and compares in an object of very many members', () => {
  const members = Array.from({ length: 70_000 }, (_, n) => `"${n}":0`)
  expect(room.say(`JSON.SET d $ [{${members},"69999":1}]`)).toBe('+OK')
  expect(room.say('JSON.MERGE d $[0] {"69998":null,"x":2}')).toBe('+OK')
  const expected = [...members.slice(0, -2), '"69999":1', '"x":2']
  expect(room.say('JSON.GET d') === `"[{${expected}}]"`).toBe(true)
  expect(room.say(`JSON.ARRINDEX d . {${expected.reverse()}}`)).toBe(':0')
})

it('answers for an expression that would backtrack without end', () => {
  room.say(`JSON.SET d $ ["${'a'.repeat(5000)}!"]`)
  expect(room.say('JSON.GET d $[?(@=~"^(a+)+$")]')).toBe('"[]"')
})

it('replaces only the pages of a long document that a change touches', () => {
  room.say(`JSON.SET d $ ${JSON.stringify(Array.from({ length: 50_000 }, (_, n) => ({ n })))}`)
  const { arena } = room.server.keyspace
  const alloc = arena.alloc.bind(arena)
  let allocated = 0
  arena.alloc = size => {
    allocated += size
    return alloc(size)
  }
  expect(room.say('JSON.NUMINCRBY d $[30000].n 1000000')).toBe('"[1030000]"')
  expect(allocated).toBeLessThan(16_384)
})

function restore(version: number, stored: Buffer): string {
  const payload = dumpPayload(writer => {
    writer.byte(7)
    writer.length64(moduleId(jsonType) - 3n + BigInt(version))
    writer.length(5)
    writer.string(stored, 0, stored.length)
    writer.length(0)
  }, false)
  const reply = room.raw(['RESTORE', 'd', '0', Buffer.from(payload).latin1Slice(), 'REPLACE'])
  return reply === '+OK\r\n' ? room.say('JSON.GET d') : reply
}

it.each([
  ['a26162016161f93c00', '{"b":1,"a":1.0}'],
  ['85f4f5f63903e71b0020000000000001', '[false,true,null,-1000,9007199254740993]'],
  ['82fa3dcccccdfb3ff199999999999a', '[0.10000000149011612,1.1]'],
  ['63220a78', String.raw`"\"\nx"`],
  ['d84d44ffff0200', '[-1,2]'],
  ['d85548cdcccc3d00000040', '[0.1,2.0]'],
  ['da0001000042c03f', '[1.5]'],
])('reads the CBOR %s of version 4', (hex, text) => {
  expect(restore(4, Buffer.from(hex, 'hex'))).toBe(`"${text}"`)
})

it('refuses damaged CBOR, and a version that it does not know', () => {
  for (const hex of ['', '9b7fffffffffffffff', 'a10101', '0101', '81'.repeat(5000), 'f97c00', 'd84d43000000'])
    expect(restore(4, Buffer.from(hex, 'hex'))).toMatch(/^-ERR Bad data format/)
  expect(restore(5, Buffer.from('1'))).toMatch(/^-ERR Bad data format: the type ReJSON-RL/)
})

it('logs a path that is named like an option so that a replica can apply it', () => {
  room.pipeline('JSON.SET d $ {"format":[1,2,3]}', 'HELLO 3')
  room.say('JSON.ARRPOP d FORMAT STRINGS format')
  const logged = room.logged().at(-1)!
  room.say('HELLO 2')
  expect([room.say(logged), room.say('JSON.GET d format')]).toEqual(['"2"', '"[1]"'])
})
