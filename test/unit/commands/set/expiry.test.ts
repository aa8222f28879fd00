/* Members that expire, as in Redis 8.12. */
import { expect, test } from 'vitest'
import { FieldExpireCycle } from '../../../../server/keyspace/expiry/field-expire-cycle.ts'
import { ServerRoom } from '../server-room.ts'

/** In `s`, x has expired, b has 90 seconds left, and a has no expiry. `gone` has only expired members. */
function filled(): ServerRoom {
  const room = new ServerRoom()
  room.pipeline('SADD s a b x', 'SEXPIRE s 100 MEMBERS 1 b', 'SPEXPIRE s 1 MEMBERS 1 x', 'SADD t a x z')
  room.pipeline('SADDEX gone PX 1 MEMBERS 2 x y', 'EXPIRE gone 1000', 'SET text x')
  room.pass(10_000)
  return room
}

const sorted = (reply: string): string =>
  reply
    .replace(/["[\]]/g, '')
    .split(' ')
    .sort()
    .join(' ')

/** Each key with its members and their seconds, including those that have expired. */
function stored(room: ServerRoom): string[] {
  const { keyspace } = room.server
  const { sets } = keyspace.values
  const db = keyspace.databases[0]!
  return ['s', 't', 'gone', 'out'].map(key => {
    if (db.peekKey(Buffer.from(key), 0, key.length) === 0 || db.records.type(db.records.ref) !== 2) return ''
    const members: string[] = []
    sets.open(db)
    for (let p = sets.walk(0); p !== -1; p = sets.walk(p)) {
      const { bytes, off, len } = sets.element
      const left = sets.expiry === 0 ? '' : Math.round((sets.expiry - room.now) / 1000)
      members.push(`${Buffer.from(bytes.subarray(off, off + len))}${left}`)
    }
    return members.sort().join(' ')
  })
}

test.each([false, true])('no read shows an expired member (replica: %s)', isReplica => {
  const room = filled()
  room.setReplica(isReplica)
  const reads = {
    'SMEMBERS s': 'a b',
    'SMEMBERS gone': '',
    'SISMEMBER s x': ':0',
    'SMISMEMBER s x b': ':0 :1',
    'SSCAN s 0': '0 a b',
    'SRANDMEMBER s 5': 'a b',
    'SRANDMEMBER gone': '(nil)',
    'SRANDMEMBER gone -3': '',
    'SINTER s t': 'a',
    'SINTER t gone': '',
    'SUNION s gone': 'a b',
    'SDIFF s t': 'b',
    'SDIFF t s': 'x z',
    'SINTERCARD 2 s t': ':1',
    'SUNIONCARD 2 s gone': ':2',
    'SUNIONCARD 2 s gone APPROX': ':2',
    'SDIFFCARD 2 t s': ':2',
    'SORT_RO s ALPHA': 'a b',
    'STTL s MEMBERS 4 a b x none': ':-1 :-2 :-2 :90',
    'SPEXPIRETIME s MEMBERS 1 b': `:${room.now + 90_000}`,
    'SCARD s': ':3',
  }
  const replies = Object.keys(reads).map(line => [line, sorted(room.say(line))])
  expect(Object.fromEntries(replies)).toEqual(reads)
})

test('random members are found among many that have expired', () => {
  const room = filled()
  const many = Array.from({ length: 5000 }, (_, i) => `m${i}`)
  room.raw(['SADDEX', 's', 'PX', '1', 'MEMBERS', String(many.length), ...many])
  room.pass(2)
  room.pipeline('MULTI', 'SRANDMEMBER s -200')
  expect(new Set(sorted(room.say('EXEC')).split(' '))).toEqual(new Set(['a', 'b']))
})

test.each([
  ['SADD s x b', ':1', 's', 'a b90 x'],
  ['SADD gone x y', ':2', 'gone', 'x y'],
  ['SREM s x b', ':1', 's', 'a'],
  ['SPOP gone', '(nil)', 'gone', ''],
  ['SPOP s 2', 'a b', 's', ''],
  ['SMOVE s t b', ':1', 't', 'a b90 x z'],
  ['SMOVE s out b', ':1', 'out', 'b90'],
  ['SMOVE s out x', ':0', 'out', ''],
  ['SMOVE t s x', ':1', 's', 'a b90 x'],
  ['SADD t b;SMOVE t s b', ':1', 's', 'a b x-10'],
  ['SUNIONSTORE out s gone', ':2', 'out', 'a b90'],
  ['SADDEX t EX 5 MEMBERS 2 a b;SUNIONSTORE out s t', ':4', 'out', 'a5 b90 x z'],
  ['SADDEX t EX 5 MEMBERS 2 a b;SINTERSTORE out s t', ':2', 'out', 'a5 b5'],
  ['SDIFFSTORE s s t', ':1', 's', 'b90'],
  ['SDIFFSTORE out t s', ':2', 'out', 'x z'],
  ['SORT s ALPHA STORE out', ':2', 's', 'a b90'],
  ['SEXPIRE s 5 MEMBERS 3 a x none', ':-2 :-2 :1', 's', 'a5 b90'],
  ['SEXPIRE s 5 NX MEMBERS 2 a b', ':0 :1', 's', 'a5 b90 x-10'],
  ['SEXPIRE s 5 XX MEMBERS 2 a b', ':0 :1', 's', 'a b5 x-10'],
  ['SEXPIRE s 95 MEMBERS 2 a b GT', ':0 :1', 's', 'a b95 x-10'],
  ['SEXPIRE s 95 LT MEMBERS 2 a b', ':0 :1', 's', 'a95 b90 x-10'],
  ['SEXPIREAT t 1 MEMBERS 4 a x z a', ':-2 :2 :2 :2', 't', ''],
  ['SPERSIST s MEMBERS 3 a b x', ':-1 :-2 :1', 's', 'a b'],
  ['SADDEX out EX 5 MEMBERS 3 1 2 1', ':1', 'out', '15 25'],
  ['SADDEX s MEMBERS 2 b c', ':1', 's', 'a b c x-10'],
  ['SADDEX s KEEPTTL MEMBERS 2 b x', ':1', 's', 'a b90 x'],
  ['SADDEX s MNX EX 5 MEMBERS 2 x c', ':1', 's', 'a b90 c5 x5'],
  ['SADDEX s MNX EX 5 MEMBERS 2 a c', ':0', 's', 'a b90 x-10'],
  ['SADDEX s MXX EX 5 MEMBERS 2 a x', ':0', 's', 'a b90'],
  ['SADDEX s PXAT 1 MEMBERS 2 a c', ':1', 's', 'b90 x-10'],
  ['SADDEX out PX 0 MEMBERS 1 a', ':0', 'out', ''],
  ['COPY s out', ':1', 'out', 'a b90 x-10'],
  ['RENAME s out', '+OK', 'out', 'a b90 x-10'],
])('%s, also for a reader of its log', (lines, reply, key, members) => {
  const [room, reader] = [filled(), new ServerRoom()]
  expect(
    sorted(
      lines
        .split(';')
        .map(line => room.say(line))
        .at(-1)!,
    ),
  ).toBe(reply)
  expect(stored(room)[['s', 't', 'gone', 'out'].indexOf(key)]).toBe(members)
  reader.pass(10_000)
  reader.server.keyspace.state.loading = true
  reader.pipeline(...room.logged())
  expect(stored(reader)).toEqual(stored(room))
  expect(reader.say('TTL gone')).toBe(room.say('TTL gone'))
})

test.each([
  ['SEXPIRE text 5 MEMBERS 1 a', 'WRONGTYPE'],
  ['SEXPIRE text x MEMBERS 1 a', 'WRONGTYPE'],
  ['SPERSIST text MEMBERS 2 a', 'WRONGTYPE'],
  ['SEXPIRE s -1 MEMBERS 1 a', 'must be >= 0'],
  ['SEXPIRE s 5 FIELDS 1 a', 'unknown argument: FIELDS'],
  ['SEXPIRE s 5 NX XX MEMBERS 1 a', 'Multiple condition flags'],
  ['SEXPIRE s 5 MEMBERS 0 a', '`numMembers` should be greater'],
  ['STTL s MEMBERS 2 a', '`nummembers` parameter must match'],
  ['SPERSIST s FIELDS 1 a', 'MEMBERS is missing'],
  ['SADDEX s EX 5 KEEPTTL MEMBERS 1 a', 'Only one of EX'],
  ['SADDEX s MNX MXX MEMBERS 1 a', 'Only one of MXX'],
  ['ZUNIONSTORE out 2 t s', 'not supported on a set with member expirations'],
])('%s is refused', (line, error) => {
  const room = filled()
  room.logged()
  expect(room.say(line)).toContain(error)
  expect(room.logged()).toEqual([])
})

test('a SADDEX that changes nothing answers 0, and is neither logged nor told', () => {
  const room = filled()
  const events = room.listen()
  room.logged()
  const same = ['MEMBERS 1 a', 'MXX KEEPTTL MEMBERS 2 a b', `PXAT ${room.now + 90_000} MEMBERS 1 b`]
  expect(same.map(rest => room.say(`SADDEX s ${rest}`))).toEqual([':0', ':0', ':0'])
  expect([room.logged(), events()]).toEqual([[], []])
})

test.each([
  ['SADDEX s MEMBERS 4 a b c c', 'sadd|1:b,1:c'],
  ['SADDEX s EX 90 MEMBERS 2 a b', 'sadd|1:a sexpire|1:a'],
  ['SEXPIRE s 0 MEMBERS 2 a c', 'srem|1:a'],
  ['SPERSIST s MEMBERS 3 a b x', 'sexpired|1:x spersist|1:b'],
])('%s names the members that it changes', (request, told) => {
  const room = filled()
  const listener = room.connect()
  room.server.store.set([['notify-keyspace-events', 'Ss']])
  room.say('SUBSCRIBE __subkeyspace@0__:s', listener)
  room.say(request)
  expect(room.heard(listener).match(/\w+\|\S+/g)).toEqual(told.split(' '))
})

test('members are deleted without a command, which is logged and told', () => {
  const room = filled()
  const events = room.listen()
  room.logged()
  const cycle = new FieldExpireCycle(room.server.keyspace)
  while (cycle.step());
  room.say('PING')
  expect(stored(room)).toEqual(['a b90', 'a x z', '', ''])
  expect(room.logged().map(sorted).sort()).toEqual(['SREM gone x y', 'SREM s x'])
  expect(events().sort()).toEqual(['0 del gone', '0 sexpired gone', '0 sexpired s'])
})

test('a payload has the version of Redis 8.12 only while a member expires, and nothing is left behind', () => {
  const room = new ServerRoom()
  const dump = (): string =>
    room
      .raw(['DUMP', 's'])
      .replace(/^.*\r\n/, '')
      .slice(0, -2)
  room.pipeline('SADDEX s EX 5 MEMBERS 1 a', 'DEL s')
  const { used } = room.server.keyspace.arena
  room.raw(['SADD', 's', ...Array.from({ length: 600 }, (_, i) => String(i))])
  room.say('SEXPIRE s 5 MEMBERS 1 7')
  expect([dump().charCodeAt(0), dump().at(-10)]).toEqual([35, '\x11'])
  room.raw(['RESTORE', 'copy', '0', dump()])
  expect(room.pipeline('STTL copy MEMBERS 2 7 8', 'SCARD copy', 'TYPE copy')).toBe('[:5 :-1] :600 +set')
  room.say('SPERSIST s MEMBERS 1 7')
  expect([dump().charCodeAt(0), dump().at(-10)]).toEqual([2, '\x0a'])
  room.say('DEL s copy')
  while (room.server.keyspace.reclaim());
  expect(room.server.keyspace.arena.used).toBe(used)
})
