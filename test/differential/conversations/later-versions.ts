/*
 * Features that came after 7.0, the version of the real server here: these conversations run on Holdfast
 * only.
 */
import { expect, test } from 'vitest'
import { unsharded } from '../../support/servers.ts'
import type { Subject } from './subject.ts'

const polygon =
  '151.21619137411474 -33.869643764947696 151.20408853981647 -33.87845382042545 151.2123775086366 ' +
  '-33.87864711938855 151.21046943124387 -33.87588862400425 151.21701035939626 -33.874286511854834 ' +
  '151.2239557405701 -33.8735722632175 151.22495056246407 -33.87893571656996 151.2274447496748 ' +
  '-33.882307713036354 151.23212935868654 -33.88136096120022 151.23097291274465 -33.87456240592362 ' +
  '151.22475424781445 -33.87099633192101'

export function laterVersions(subject: Subject): void {
  test('CLIENT SETINFO names the library of a connection', () =>
    subject.converse(`
      > CLIENT SETINFO LIB-NAME redis-py
      +OK
      > CLIENT SETINFO lib-ver 1.2.3
      +OK
      > CLIENT INFO
      /.* lib-name=redis-py lib-ver=1.2.3.*/
      > CLIENT SETINFO lib-ver "a b"
      -ERR lib-ver cannot contain spaces, newlines or special characters.
      > CLIENT SETINFO nosuch a
      -ERR Unrecognized option 'nosuch'
      > CLIENT SETINFO lib-ver
      -ERR wrong number of arguments for 'client|setinfo' command
      > CLIENT SETINFO lib-name ""
      +OK
      > CLIENT INFO
      /.* lib-name= lib-ver=1.2.3.*/
      > RESET
      +RESET
      > CLIENT INFO
      /.* lib-name= lib-ver=1.2.3.*/
    `))

  test('a script may call what waits, which then does not wait, as Redis 7.2 has it', () =>
    subject.converse(`
      > EVAL "return redis.call('BLPOP', KEYS[1], 0)" 1 queue
      $-1
      > RPUSH queue a
      :1
      > EVAL "return redis.call('BLMOVE', KEYS[1], KEYS[2], 'LEFT', 'LEFT', 0)" 2 queue moved
      $a
      > EVAL "return redis.call('BZPOPMIN', KEYS[1], 0)" 1 sorted
      $-1
      > EVAL "return redis.call('WAIT', 1, 0)" 0
      :0
      > COMMAND GETKEYS GET
      -ERR Invalid number of arguments specified for command
      > COMMAND INFO config|get|key
      *1
      $-1
    `))

  test('options around the list of fields or IDs, and which error comes first, as Redis 8.8 has it', () =>
    subject.converse(`
      > HSETEX hash FIELDS 2 f 1 g 2 EX 100 FNX
      :1
      > HLEN hash
      :2
      > HSETEX other FIELDS 1 f 1 KEEPTTL
      :1
      > HLEN other
      :1
      > HGETEX hash FIELDS 2 f g PERSIST
      *2
      $1
      $2
      > HEXPIRE hash 100 FIELDS 2 f XX NX
      *2
      :1
      :-2
      > HTTL hash FIELDS 2 f g
      *2
      :100
      :-1
      > HEXPIRE hash 100 GT FIELDS 1 f LT
      -ERR Multiple condition flags specified
      > HEXPIRE hash 100 NX NX NX
      -ERR missing FIELDS argument
      > HGETEX hash FIELDS 1 f FIELDS 1 g
      -ERR FIELDS keyword specified multiple times
      > XDELEX nokey IDS 2 no id
      *2
      :-1
      :-1
      > XADD stream 1-1 f v
      $1-1
      > XACKDEL stream nogroup IDS 1 no
      *1
      :-1
      > XDELEX stream IDS 1 no
      -ERR Invalid stream ID specified as stream command argument
      > XDELEX hash IDS 0 no
      -WRONGTYPE Operation against a key holding the wrong kind of value
      > INCREX n BYINT x ENX nonsense
      -ERR Increment is not an integer or out of range
      > INCREX n LBOUND x ENX
      -ERR LBOUND is not an integer or out of range
      > DEL hash other stream
      :3
    `))

  test('CLIENT NO-TOUCH leaves the access time alone', () =>
    subject.converse(`
      > CLIENT NO-TOUCH maybe
      -ERR syntax error
      > CLIENT NO-TOUCH on
      +OK
      > CLIENT INFO
      /.* flags=T .*/
      > CLIENT NO-TOUCH off
      +OK
      > CLIENT INFO
      /.* flags=N .* resp=2 .*/
    `))

  test('a client that waits for several keys looks at them in its own order when it wakes', () =>
    subject.converse(`
      a> BLPOP k1 k2 k3 0
      > DEBUG SLEEP 0.02
      +OK
      > MULTI
      +OK
      > RPUSH k3 z
      +QUEUED
      > RPUSH k2 y
      +QUEUED
      > EXEC
      *2
      :1
      :1
      a>
      *2
      $k2
      $y
      > EXISTS k2 k3
      :1
    `))

  test('WAITAOF says what it needs', () =>
    subject.converse(`
      > WAITAOF 0 0 0
      /^\\*2\\n:[01]\\n:0$/
      > WAITAOF 0 1 5
      /^\\*2\\n:[01]\\n:0$/
      > WAITAOF 1 0 0
      -ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.
      > WAITAOF 2 0 0
      -ERR value is out of range, value must between 0 and 1
      > WAITAOF 0 -1 0
      -ERR value is out of range, must be positive
      > WAITAOF 0 0 -1
      -ERR timeout is negative
      > REPLICAOF 127.0.0.1 1
      +OK
      > WAITAOF 0 0 0
      -ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.
      > REPLICAOF NO ONE
      +OK
    `))

  test('ZRANK and ZREVRANK WITHSCORE', () =>
    subject.converse(`
      > ZADD z 1 a 2.5 b 3.1 c
      :3
      > ZRANK z c WITHSCORE
      *2
      :2
      $3.1
      > ZREVRANK z c withscore
      *2
      :0
      $3.1
      > ZRANK z nosuch WITHSCORE
      *-1
      > ZRANK nosuch c WITHSCORE
      *-1
      > ZRANK z c WITHSCORES
      -ERR syntax error
      > ZRANK z c WITHSCORE x
      -ERR wrong number of arguments for 'zrank' command
      > HELLO 3
      /.*/
      > ZRANK z b WITHSCORE
      *2
      :1
      ,2.5
      > ZRANK z nosuch WITHSCORE
      _
    `))

  test('scores in few digits that read back as the same', () =>
    subject.converse(`
      > ZADD s 0.1 a 1e21 b 1e-7 c 123456789012345680000 d 0.30000000000000004 e 819.714855 f 5e18 g
      :7
      > ZRANGE s 0 -1 WITHSCORES
      *14
      $c
      $1e-7
      $a
      $0.1
      $e
      $0.30000000000000004
      $f
      $819.7148549999999
      $g
      $5e+18
      $d
      $123456789012345680000
      $b
      $1e+21
      > ZINCRBY s 0.2 a
      $0.30000000000000004
    `))

  test('the text of a score in a small sorted set, as DUMP shows it, is that of the reply', async () => {
    const client = await subject.server.connect()
    try {
      await client.send('CONFIG', 'SET', 'rdbcompression', 'no')
      await client.send('ZADD', 'packed', '819.714855', 'member', '-1e23', 'other')
      const pairs = '\x85other\x06\x98-99999999999999990000000\x19\x86member\x07\x91819.7148549999999\x12'
      expect(await client.send('DUMP', 'packed')).toMatchObject({ text: expect.stringContaining(pairs) })
    } finally {
      await client.send('CONFIG', 'SET', 'rdbcompression', 'yes')
      client.close()
    }
  })

  test('BITOP DIFF, DIFF1, ANDOR and ONE, as Redis 8.2', () =>
    subject.converse(`
      > BITFIELD bits:x SET u8 0 204
      *1
      :0
      > BITFIELD bits:y SET u8 0 170
      *1
      :0
      > BITFIELD bits:z SET u16 0 61440
      *1
      :0
      > BITOP DIFF bits bits:x bits:y bits:z
      :2
      > BITFIELD_RO bits GET u16 0
      *1
      :1024
      > BITOP DIFF1 bits bits:x bits:y bits:z
      :2
      > BITFIELD_RO bits GET u16 0
      *1
      :12800
      > BITOP ANDOR bits bits:x bits:y bits:z
      :2
      > BITFIELD_RO bits GET u16 0
      *1
      :51200
      > BITOP ONE bits bits:x bits:y bits:z
      :2
      > BITFIELD_RO bits GET u16 0
      *1
      :5632
      > BITOP ONE bits bits:x
      :1
      > BITOP DIFF bits bits:x
      -ERR BITOP DIFF must be called with at least two source keys.
      > BITOP DIFF1 bits bits:x
      -ERR BITOP DIFF1 must be called with at least two source keys.
      > BITOP ANDOR bits bits:x
      -ERR BITOP ANDOR must be called with at least two source keys.
    `))

  test('GEOSEARCH BYPOLYGON, as Valkey 9', () =>
    subject.converse(`
      > GEOADD map 13 38 inside 15 37 below 14 41 notch
      :3
      > GEOSEARCH map BYPOLYGON 5 12 37.5 16 37.5 16 42 14 38.5 12 42 ASC
      *1
      $inside
      > GEOSEARCHSTORE found map BYPOLYGON 3 12 36.5 16 36.5 14 39
      :1
      > GEOSEARCH map BYPOLYGON 2 12 36.5 16 36.5
      -ERR GEOSEARCH BYPOLYGON must have at least 3 vertices
      > GEOSEARCH map BYPOLYGON 4 12 36.5 16 36.5 14 39
      -ERR GEOSEARCH BYPOLYGON must have at least 3 vertices
      > GEOSEARCH map BYPOLYGON many 12 36.5 16 36.5 14 39
      -ERR invalid number of vertices
      > GEOSEARCH map BYPOLYGON 3 12 36.5 16 36.5 14 99
      -ERR invalid longitude,latitude pair 14.000000,99.000000
      > GEOSEARCH map FROMLONLAT 13 38 BYPOLYGON 3 12 36.5 16 36.5 14 39
      -ERR syntax error
      > GEOSEARCH map BYPOLYGON 3 12 36.5 16 36.5 14 39 FROMMEMBER inside
      -ERR syntax error
      > GEOSEARCH map BYPOLYGON 3 12 36.5 16 36.5 14 39 BYRADIUS 1 km
      -ERR syntax error
    `))

  /** Distances that Valkey 9 returns for these places in Sydney. */
  test('what WITHDIST tells of a polygon is the distance from its middle on the globe', () =>
    subject.converse(
      `
    > GEOADD sydney 151.20932132005692 -33.877723137822436 west 151.2119820713997 -33.87697539508043 outside
    :2
    > GEOADD sydney 151.22852593660355 -33.88116782387797 south 151.22953444719315 -33.874838625143106 east
    :2
    > GEOSEARCH sydney BYPOLYGON 11 @POLYGON WITHDIST ASC
    *3
    *2
    $east
    $858.3013
    *2
    $south
    $929.4979
    *2
    $west
    $1035.7735
  `.replace('@POLYGON', polygon),
    ))

  test('conditions on values, digests, and several keys with one expiry, as Redis 8.4', () =>
    subject.converse(`
      > SET cond hello
      +OK
      > DIGEST cond
      $9555e8555c62dcfd
      > SET cond world IFDEQ 9555E8555C62DCFD GET
      $hello
      > SET cond x IFEQ hello
      $-1
      > SET cond x IFDEQ short
      -ERR must be exactly 16 hexadecimal characters
      > DELEX cond IFNE world
      :0
      > DELEX cond IFEQ world
      :1
      > DIGEST cond
      $-1
      > MSETEX 2 m:1 a m:2 b EX 100 NX
      :1
      > MSETEX 2 m:2 c m:3 d NX
      :0
      > DELIFEQ m:1 a
      :1
      > COMMAND GETKEYS MSETEX 2 m:1 a m:2 b EX 100
      *2
      $m:1
      $m:2
      > COMMAND GETKEYSANDFLAGS SET k v IFEQ x
      *1
      *2
      $k
      *3
      +RW
      +access
      +update
      > HELLO 3
      /.*/
      > INCREX float BYFLOAT 2.5 UBOUND 2 SATURATE
      *2
      ,2
      ,2
    `))

  test('counts of unions and differences, and moves of several elements, as Redis 8.10', () =>
    subject.converse(`
      > SADD s:1 a b c
      :3
      > SADD s:2 c d
      :2
      > SUNIONCARD 2 s:1 s:2 LIMIT 3
      :3
      > SUNIONCARD 2 s:1 s:2 APPROX
      :4
      > SDIFFCARD 2 s:1 s:2
      :2
      > RPUSH l:1 1 2 3
      :3
      b> BLMOVEM l:1 l:2 LEFT LEFT 0 EXACTLY 4 BULK
      > RPUSH l:1 4
      :4
      b>
      *4
      $1
      $2
      $3
      $4
      > LMOVEM l:2 l:1 RIGHT RIGHT COUNT 2 OBO
      *2
      $4
      $3
      > LMOVEM none l:1 RIGHT RIGHT
      *-1
    `))

  unsharded('filters of connections and logs of large commands, as Valkey 9; hot keys, as Redis 8.6', () =>
    subject.converse(`
      > CLIENT SETNAME me
      +OK
      > CLIENT LIST NAME me NOT-DB 1 FLAGS N
      /.*name=me .* tot-net-in=[1-9].* tot-net-out=[1-9].* tot-cmds=[1-9].*/
      > CLIENT LIST NAME nobody
      $""
      > CONFIG SET commandlog-reply-larger-than 50
      +OK
      > COMMANDLOG RESET large-reply
      +OK
      > PING xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
      $xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx
      > CONFIG SET commandlog-reply-larger-than -1
      +OK
      > COMMANDLOG LEN large-reply
      :1
      > HOTKEYS START METRICS 2 CPU NET COUNT 1
      +OK
      > GET hot
      $-1
      > HOTKEYS STOP
      +OK
      > HOTKEYS GET
      /.*by-cpu-time-us.*hot.*by-net-bytes.*hot.*/
      > HOTKEYS RESET
      +OK
      > HOTKEYS NOSUCH
      -ERR unknown subcommand 'NOSUCH'. Try HOTKEYS HELP.
    `),
  )
}
