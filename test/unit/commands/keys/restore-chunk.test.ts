/** RESTORE-CHUNK and RESTORE-FINISH. `paged-contract.ts` runs them with every paged type. */
import { expect, test } from 'vitest'
import { jsonCommands } from '../../../../server/commands/json/index.ts'
import { chunkListOf } from '../../../../server/persistence/commands/chunk-commands.ts'
import { dumpPayload } from '../../../../server/rdb/dump-payload.ts'
import { moduleId } from '../../../../server/rdb/paged/module-id.ts'
import { countMinType } from '../../../../server/values/count-min/count-min-type.ts'
import { keySlot } from '../../../../shared/bytes/key-slot.ts'
import { leaked } from '../../keyspace/snapshot-scene.ts'
import { ServerRoom } from '../server-room.ts'

const TEXT = JSON.stringify(Array.from({ length: 40_000 }, (_, n) => `element ${n}`))
const CHUNK = 50_000

/** A server that is sent the payload of a document. */
class Receiver extends ServerRoom {
  readonly chunks: string[]
  private sent = 0

  constructor() {
    super({}, jsonCommands)
    this.raw(['JSON.SET', 'doc', '$', TEXT])
    this.chunks = this.dump('doc').match(new RegExp(`.{1,${CHUNK}}`, 'gs'))!
    this.say('DEL doc')
    this.logged()
  }

  dump(key: string): string {
    const reply = this.raw(['DUMP', key])
    return reply.slice(reply.indexOf('\n') + 1, -2)
  }

  /** Sends the chunks up to this one; returns the last reply. */
  sendUntil(end = this.chunks.length): string {
    let reply = ''
    for (; this.sent < end && !reply.startsWith('-'); this.sent++)
      reply = this.raw(['RESTORE-CHUNK', 'list', String(this.sent), this.chunks[this.sent]!]).trim()
    return reply
  }

  usedAtRest(): number {
    while (this.server.keyspace.reclaim());
    return this.server.keyspace.arena.used
  }
}

test('the key keeps its old value until the end, and only then has an event', () => {
  const room = new Receiver()
  room.say('SET doc old')
  const events = room.listen()
  expect(room.sendUntil()).toBe('+OK')
  expect(room.pipeline('GET doc', 'TYPE list', 'TTL list')).toBe('"old" +list :300')
  expect(room.say('RESTORE-FINISH list doc')).toMatch(/^-BUSYKEY/)
  expect(events()).toEqual([])
  room.logged()
  const finish = `RESTORE-FINISH list doc REPLACE PXAT ${room.now + 9000}`
  expect([room.say(finish), room.logged(), events()]).toEqual(['+OK', [finish], ['0 restore doc']])
  expect(room.pipeline('EXISTS list', 'TTL doc', 'JSON.GET doc')).toBe(`:0 :9 "${TEXT}"`)
  expect(leaked(room.server.keyspace)).toBe(0)
})

test.each([
  ['RESTORE-CHUNK list 1 x', 'ERR Chunk 1 is out of order: the list has 2 chunks'],
  ['RESTORE-CHUNK list 3 x', 'ERR Chunk 3 is out of order: the list has 2 chunks'],
  ['RESTORE-CHUNK other 2 x', 'ERR Chunk 2 is out of order: the list has 0 chunks'],
  ['RESTORE-CHUNK list two x', 'ERR value is not an integer'],
  ['RESTORE-CHUNK string 0 x', 'WRONGTYPE'],
  ['RESTORE-FINISH string doc', 'WRONGTYPE'],
  ['RESTORE-FINISH other doc', 'ERR There is no such list of chunks'],
  ['RESTORE-FINISH list string REPLACE', 'ERR DUMP payload version or checksum are wrong'],
  ['RESTORE-FINISH list doc PXAT', 'ERR syntax error'],
  ['RESTORE-FINISH list doc PXAT 0', 'ERR invalid expire time'],
  ['RESTORE-FINISH list doc PXAT soon', 'ERR invalid expire time'],
])('%s is refused, and changes nothing', (request, error) => {
  const room = new Receiver()
  room.say('SET string s')
  room.sendUntil(2)
  room.logged()
  expect(room.say(request)).toContain(`-${error}`)
  expect(room.logged()).toEqual([])
  room.sendUntil()
  expect(room.pipeline('RESTORE-FINISH list doc', 'GET string', 'JSON.GET doc')).toBe(`+OK "s" "${TEXT}"`)
})

test('a payload of another type is refused by name', () => {
  const room = new Receiver()
  room.say('SADD set a')
  room.raw(['RESTORE-CHUNK', 'list', '0', room.dump('set')])
  expect(room.say('RESTORE-FINISH list copy')).toMatch(/^-ERR Bad data format: the type 2 \(only JSON, /)
})

test('only the list decides, whatever has been read of it', () => {
  const room = new Receiver()
  room.sendUntil()
  room.say('LSET list 1 other')
  expect(room.say('RESTORE-FINISH list doc')).toContain('checksum')
  room.raw(['LSET', 'list', '1', room.chunks[1]!])
  expect(room.pipeline('RENAME list moved', 'RESTORE-FINISH moved doc', 'JSON.GET doc')).toBe(
    `+OK +OK "${TEXT}"`,
  )
  expect(leaked(room.server.keyspace)).toBe(0)
})

test.each([
  ['DEL list'],
  ['SET list 1', 'DEL list'],
  ['FLUSHALL'],
  ['SWAPDB 0 1', 'SELECT 1', 'DEL list'],
  [],
])('the unfinished value is freed with its list: %s', (...requests) => {
  const room = new Receiver()
  const before = room.usedAtRest()
  room.sendUntil(8)
  expect(room.usedAtRest()).toBeGreaterThan(before + 14 * CHUNK)
  if (requests.length === 0) room.pass(300_001)
  expect(room.pipeline(...requests, 'EXISTS list')).toMatch(/:0$/)
  expect(room.usedAtRest()).toBeLessThan(before + CHUNK)
  expect(room.server.keyspace.databases[0]!.changes).toBe(null)
})

test('any number of lists can be filled at the same time', () => {
  const room = new Receiver()
  room.say('JSON.SET doc $ [1,2,3]')
  const payload = room.dump('doc')
  const names = Array.from({ length: 40 }, (_, n) => `list${n}`)
  for (const [index, byte] of [...payload].entries())
    for (const name of names) room.raw(['RESTORE-CHUNK', name, String(index), byte])
  for (const name of names)
    expect(room.pipeline(`RESTORE-FINISH ${name} doc REPLACE`, 'JSON.GET doc')).toBe('+OK "[1,2,3]"')
  expect(leaked(room.server.keyspace)).toBe(0)
})

test('a value counts once towards maxmemory, and its chunks are refused above that', () => {
  const room = new Receiver()
  const { server } = room
  room.sendUntil(1)
  const [counted, used] = [server.countedMemory(), room.usedAtRest()]
  server.replicationLog.mode({ backlog: false })
  room.sendUntil(11)
  expect(server.countedMemory() - counted).toBeLessThan(0.7 * (room.usedAtRest() - used))
  room.makeRoom = () => false
  server.store.set([['maxmemory', '1']])
  expect(room.sendUntil()).toMatch(/^-OOM/)
})

test('a length that is only announced takes no memory', () => {
  const room = new Receiver()
  const payload = dumpPayload(writer => {
    writer.byte(7)
    writer.length64(moduleId(countMinType))
    for (const n of [2, 2 ** 29, 2, 1, 2, 0, 5, 2 ** 31]) writer.length(n)
  }, false)
  const before = room.usedAtRest()
  room.raw(['RESTORE-CHUNK', 'list', '0', Buffer.from(payload).latin1Slice()])
  expect(room.usedAtRest()).toBeLessThan(before + CHUNK)
  expect(room.say('RESTORE-FINISH list sketch')).toBe('-ERR Bad data format: the value is cut short')
})

test('the name of a list is in the slot of its key', () => {
  for (const slot of [0, 1, 3300, 8191, 16_383]) {
    const name = Buffer.from(chunkListOf(slot, 'id'))
    expect(keySlot(name, 0, name.length)).toBe(slot)
  }
})
