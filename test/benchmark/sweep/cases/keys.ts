// The cases of the commands for keys of any type.
import { type Case, cases, type Suite } from '../case.ts'
import { fixtures } from './fixtures.ts'

/** What every type has to do with a whole value. */
export function wholeValue(key: string): Case[] {
  return cases(`COPY ${key} new@\nDUMP ${key}\nDEL ${key}@\nMEMORY USAGE ${key}`, {
    line: 'RESTORE new@ 0 $reply',
    on: key,
    once: `DUMP ${key}`,
  })
}

const on = (fixture: string, lines: string) => cases(lines).map(each => ({ ...each, on: fixture }))

const keyspace = cases(
  ...on(
    'keys',
    `EXISTS|TOUCH|TYPE key:$any
    EXISTS <<key:$k>>
    OBJECT ENCODING|IDLETIME|REFCOUNT key:$any
    RANDOMKEY|DBSIZE
    KEYS *
    KEYS key:1*5
    KEYS *[12]?5*
    SCAN 0
    SCAN 0 COUNT $n
    SCAN 0 COUNT $n MATCH key:12*
    SCAN 0 COUNT $n MATCH *:1*5
    SCAN 0 COUNT $n TYPE HASH
    MEMORY SCAN 0 0
    SORT numbers BY key:* GET key:*`,
  ),
  `SORT|SORT_RO numbers
  SORT numbers DESC LIMIT 0 10
  SORT numbers STORE out
  SORT set ALPHA
  SORT list BY nosort
  UNLINK set@
  OBJECT|BLESS HELP
  WAIT 0 0
  WAITAOF 0 0 0`,
  ...on(
    'volatile',
    `TTL|PTTL|EXPIRETIME|PEXPIRETIME ttl:$any
    EXPIRE|PEXPIRE ttl:$any 10000000
    EXPIREAT ttl:$any 4000000000
    PEXPIREAT ttl:$any 4000000000000`,
  ),
  { line: 'PERSIST|DEL|UNLINK new@', before: 'SET new@ v EX 1000' },
  'BLESS SET list NO-EVICT ; BLESS GET list ; BLESS SCAN 0 NO-EVICT ; BLESS CLEAR list NO-EVICT',
  'RENAME list out ; RENAMENX out list',
  'MOVE list 1 ; SELECT 1 ; MOVE list 0 ; SELECT 0',
  { line: 'RESTORE-ASKING new@ 0 $reply', once: 'SET out v ; DUMP out' },
  {
    line: 'OBJECT FREQ out',
    once: 'CONFIG SET maxmemory-policy allkeys-lfu ; SET out v',
    after: 'CONFIG SET maxmemory-policy noeviction',
  },
  { line: 'FLUSHALL|FLUSHDB SYNC', on: 'keys', flushes: true },
)

const types = ['bytes', 'prose', 'hash', 'ttlhash', 'list', 'set', 'ints', 'zset', 'stream', 'pending']

export const keySuites: Suite[] = [keyspace, ...types.map(wholeValue)].map(cases => ({
  group: 'generic',
  fixtures,
  cases,
}))
