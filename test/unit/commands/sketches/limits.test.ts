// Sizes, settings and logs of filters and sketches, and where they depart from Redis.
import { describe, expect, it } from 'vitest'
import { clientState } from '../../../../shared/client/client.ts'
import { sketchCommands } from '../../../support/sketch-commands.ts'
import { ServerRoom } from '../server-room.ts'

const roomWith = (options: Record<string, string> = {}) => new ServerRoom(options, sketchCommands)
const numbers = (count: number): string[] => Array.from({ length: count }, (_, n) => String(n))

function withRoomFor(bytes: number, policy = 'noeviction'): ServerRoom {
  const room = roomWith({ 'maxmemory-policy': policy })
  room.server.store.set([['maxmemory', String(room.server.countedMemory() + bytes)]])
  return room
}

describe('sizes', () => {
  it.each([
    'BF.RESERVE k 1e-9 1073741824',
    'CF.RESERVE k 1073741824 BUCKETSIZE 255',
    'CMS.INITBYDIM k 4000000000 1000000',
    'CMS.INITBYPROB k 1e-12 0.5',
    'TOPK.RESERVE k 4294967295',
    'TOPK.RESERVE k 1 4294967295 4294967295 0.9',
  ])('%s is refused, and nothing is allocated', request => {
    const room = roomWith()
    const { used } = room.server.keyspace.arena
    expect(room.say(request)).toMatch(/may have at most 2000000000 bytes/)
    expect([room.server.keyspace.arena.used, room.say('EXISTS k'), room.logged()]).toEqual([used, ':0', []])
  })

  it('a compression has a limit', () => {
    expect(roomWith().say('TDIGEST.CREATE k COMPRESSION 100001')).toMatch(/may be at most 100000$/)
  })

  it('a header of LOADCHUNK is held to the same limits', () => {
    const header = Buffer.alloc(38)
    header.writeUInt32LE(2 ** 30, 8)
    for (const at of [24, 32, 34, 36]) header[at] = at === 24 ? 9 : 1
    expect(roomWith().raw(['CF.LOADCHUNK', 'k', '1', header.latin1Slice()])).toMatch(/may have at most/)
  })

  it('a new value counts in full at once, and must fit maxmemory', () => {
    const room = withRoomFor(3_000_000)
    expect(room.say('CMS.INITBYDIM a 100000 5')).toBe('+OK')
    expect(Number(room.say('CMS.QUERY a x').slice(2, -1))).toBe(0)
    expect(room.say('CMS.INITBYDIM b 100000 5')).toMatch(/^-OOM /)
  })

  it('with eviction only the value itself must fit', () => {
    const room = withRoomFor(3_000_000, 'allkeys-lru')
    expect(room.pipeline('CMS.INITBYDIM a 100000 5', 'CMS.INITBYDIM b 100000 5')).toBe('+OK +OK')
    expect(room.say('CMS.INITBYDIM c 10000000 5')).toMatch(/^-OOM /)
  })

  it('a filter that may not grow logs only the items that it took', () => {
    const room = withRoomFor(300_000)
    room.pipeline('BF.RESERVE b 1e-20 2 EXPANSION 32768', 'CF.RESERVE c 32 BUCKETSIZE 1 EXPANSION 32768')
    room.logged()
    expect(room.say('BF.MADD b 1 2 3 4')).toMatch(/^\[:1 :1 -OOM [^:]*\]$/)
    expect(room.say('CF.INSERT c ITEMS a a a b')).toBe('[:1 :1 :-1 :1]')
    expect(room.say('CF.ADD c a')).toMatch(/^-OOM /)
    expect(room.logged()).toEqual(['BF.INSERT b ITEMS 1 2', 'CF.INSERT c ITEMS a a b'])
  })

  it('a Bloom filter stops growing when its error rate cannot be halved', () => {
    const room = roomWith()
    room.say('BF.RESERVE b 1e-322 1 EXPANSION 1')
    expect(room.raw(['BF.MADD', 'b', ...numbers(20)])).toMatch(/-ERR problem inserting into filter\r\n$/)
  })
})

describe('a filter that arrives at a limit can be loaded again after a write', () => {
  const MOST = BigInt(Number.MAX_SAFE_INTEGER)
  const reload = (room: ServerRoom): string =>
    room.raw(['RESTORE', 'again', '0', room.raw(['DUMP', 'k']).replace(/^.*\r\n|\r\n$/g, '')])

  /** Of full layers with so many items each. */
  function bloomHeader(items: readonly bigint[]): string {
    const header = Buffer.alloc(20 + 53 * items.length)
    header.writeBigUInt64LE(items.reduce((a, b) => a + b))
    for (const [n, word] of [items.length, 5, 1].entries()) header.writeUInt32LE(word, 8 + 4 * n)
    for (const [n, count] of items.entries()) {
      const layer = header.subarray(20 + 53 * n)
      for (const [k, long] of [8n, 64n, count].entries()) layer.writeBigUInt64LE(long, 8 * k)
      layer.writeDoubleLE(0.01, 24)
      layer.writeDoubleLE(9.6, 32)
      layer[40] = 7
      layer[44] = 1
    }
    return header.latin1Slice()
  }

  it.each([
    ['layers', new Array(1100).fill(1n)],
    ['items', [MOST]],
  ])('Bloom, with the most %s', (_, items) => {
    const room = roomWith()
    expect(room.raw(['BF.LOADCHUNK', 'k', '1', bloomHeader(items)])).toBe('+OK\r\n')
    expect(room.say('BF.ADD k a')).toBe('-ERR problem inserting into filter')
    expect(reload(room)).toBe('+OK\r\n')
  })

  it('Cuckoo, with the most items and deletions', () => {
    const header = Buffer.alloc(38)
    for (const [n, long] of [MOST, 4n, MOST, 1n].entries()) header.writeBigUInt64LE(long, 8 * n)
    for (const at of [32, 34, 36]) header[at] = 2
    const room = roomWith()
    room.raw(['CF.LOADCHUNK', 'k', '1', header.latin1Slice()])
    expect(room.pipeline('CF.ADD k a', 'CF.DEL k a', 'CF.ADD k a')).toBe(':1 :1 :1')
    expect(reload(room)).toBe('+OK\r\n')
  })
})

describe('settings', () => {
  it('apply to new filters, and are logged with them', () => {
    const room = roomWith({ 'bf-error-rate': '0.5', 'bf-expansion-factor': '0', 'cf-bucket-size': '4' })
    room.pipeline('BF.ADD b a', 'CF.RESERVE c 100')
    expect(room.logged()).toEqual([
      'BF.INSERT b CAPACITY 100 ERROR 0.25 EXPANSION 0 ITEMS a',
      'CF.RESERVE c 100 BUCKETSIZE 4 MAXITERATIONS 20 EXPANSION 1',
    ])
    expect(room.say('BF.INFO b EXPANSION')).toBe('[(nil)]')
    expect(JSON.stringify(room.server.store.set([['bf-error-rate', '1']]))).toContain('between 0 and 1')
  })

  it('cf-max-expansions holds for clients, not for a primary', () => {
    const room = roomWith({ 'cf-max-expansions': '2' })
    room.say('CF.INSERT c ITEMS a a a a a')
    expect(room.say('CF.ADD c b')).toBe('-Maximum expansions reached')
    const primary = room.connect()
    primary.set(clientState.master)
    room.say('CF.ADD c b', primary)
    expect(room.say('CF.EXISTS c b')).toBe(':1')
  })
})

it('requests that Redis logs although an item has failed are no errors of a replica', () => {
  const room = roomWith()
  room.pipeline('BF.RESERVE b 0.01 1 NONSCALING', 'CMS.INITBYDIM m 9 1', 'TOPK.RESERVE t 1')
  const primary = room.connect()
  primary.set(clientState.master)
  for (const request of ['BF.MADD b 1 2', 'BF.ADD b 3', 'CMS.INCRBY m a 4294967296', 'TOPK.INCRBY t a 2 b x'])
    room.say(request, primary)
  expect(room.server.stats.unexpectedErrors).toBe(0)
  expect(room.pipeline('BF.CARD b', 'TOPK.LIST t')).toBe(':1 ["a"]')
})

describe('unlike in Redis', () => {
  it('a mistyped option is refused', () => {
    const replies = roomWith().pipeline('BF.RESERVE b 0.1 9 NOSCALING', 'CF.RESERVE c 9 BUCKETS 1')
    expect(replies).toBe('-ERR syntax error -ERR syntax error')
  })

  it('TOPK.INCRBY has a reply for each item after a bad increment', () => {
    const room = roomWith()
    room.say('TOPK.RESERVE t 3')
    expect(room.say('TOPK.INCRBY t a 1 b 100001 c 1')).toMatch(/^\[\(nil\)( -TopK: increment [^-]*){2}\]$/)
    expect(room.logged().at(-1)).toBe('TOPK.INCRBY t a 1')
  })

  it('Top-K keeps empty items, and those with a zero byte', () => {
    const room = roomWith()
    room.say('TOPK.RESERVE t 3')
    room.raw(['TOPK.INCRBY', 't', '', '1', 'a\0b', '2'])
    room.raw(['RESTORE', 'u', '0', room.raw(['DUMP', 't']).replace(/^.*\r\n|\r\n$/g, '')])
    expect(room.say('TOPK.LIST u')).toBe('["a\\x00b" ""]')
  })

  it('a t-digest answers for a single observation', () => {
    const room = roomWith()
    room.pipeline('TDIGEST.CREATE d', 'TDIGEST.ADD d 5')
    expect(room.pipeline('TDIGEST.QUANTILE d 0.5', 'TDIGEST.RANK d 5')).toBe('["5"] [:0]')
  })

  it('a t-digest holds at most 2^53 observations', () => {
    const room = roomWith()
    room.pipeline('TDIGEST.CREATE d', 'TDIGEST.ADD d 1 2')
    const replies = numbers(52).map(() => room.say('TDIGEST.MERGE d 1 d'))
    expect(replies.slice(-2)).toEqual(['+OK', '-ERR T-Digest: overflow detected'])
  })
})
