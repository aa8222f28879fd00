// Every write of the command table meets large values in a crowded arena, during a snapshot. It may take
// only as much as it has asked for; `full-arena.test.ts` has the refusals.
import { expect, test } from 'vitest'
import { allCommands } from '../../../server/commands/all.ts'
import { Snapshot } from '../../../server/keyspace/snapshot/snapshot.ts'
import type { Arena } from '../../../server/memory/arena.ts'
import { rdbForm } from '../../../server/rdb/write/rdb-image.ts'
import { RdbWriter } from '../../../server/rdb/write/rdb-writer.ts'
import { flagBit } from '../../../shared/command/entry.ts'
import { FoundKeys } from '../../../shared/command/found-keys.ts'
import { Args } from '../../../shared/resp/args.ts'
import { WRITES } from '../../differential/writes.ts'
import { ServerRoom } from '../commands/server-room.ts'

const MIB = 1 << 20
const MANY = 9_000_000

/** `n*(text)` repeats a text, in which `#` counts from 1; `<n>` is a word of n bytes. */
function wordsOf(request: string): string[] {
  const repeated = (_: string, count: string, text: string) =>
    Array.from({ length: Number(count) }, (_, n) => text.replaceAll('#', `${n + 1}`)).join(' ')
  return request
    .replace(/(\d+)\*\((.*?)\)/g, repeated)
    .replace(/<(\d+)>/g, (_, bytes) => 'A'.repeat(Number(bytes)))
    .split(' ')
}

/** Requests that WRITES lacks, and those that reach most of a large value. `k` and `o` are such values. */
const MORE = `
RESTORE-CHUNK c 0 <3000000>; RESTORE-FINISH c c; RENAME k <70000>; SORT k BY nosort STORE o; MSET 9000*(<300># v)
SETRANGE k 20000000 x; APPEND k <900000>; SETBIT k 7 1; BITOP NOT n k; MSET 100*(# <200000>); PFADD n 9000*(#)
LREM k 0 x; LTRIM k 9 -9; LPOP k ${MANY}; LSET k 99 <9000>; LINSERT k BEFORE x y; LMOVEM k o LEFT RIGHT COUNT ${MANY} BULK
HSET k f <99>; HEXPIRE k 900 FIELDS 1 1; HEXPIRE k 900 FIELDS 2000 2000*(#); HSETEX k EX 900 FIELDS 1 1 <99>; HINCRBY k <99> 1
SADD k <99>; SMOVE k o 7; SMOVE k n 7; SPOP k 99000; SUNIONSTORE n k o; SMOVE k n <3000000>
SEXPIRE k 900 MEMBERS 1 1; SADDEX k EX 900 MEMBERS 2000 2000*(#); SPEXPIRE k 900 MEMBERS 1 7; SPERSIST k MEMBERS 1 7
SEXPIREAT k 9000000000 MEMBERS 1 7; SPEXPIREAT k 9000000000000 MEMBERS 1 7
HIMPORT PREPARE p 9000*(<300>#); HIMPORT SET k p 9000*(v); BLESS SET k NO-EVICT; BLESS CLEAR k NO-EVICT
ZMOVE k o MIN COUNT ${MANY}; ZMOVE k n BYSCORE -inf +inf; BZMOVE k o MAX 0; ZMOVEMEMBER k n MEMBERS 9000 9000*(#)
ZADD k 1 <99>; ZINCRBY k 1 <99>; ZINCRBY k 9 <3000000>; ZADD k 9000*(0 #); ZREMRANGEBYRANK k 9 -9; ZPOPMIN k ${MANY}
XREADGROUP GROUP g c STREAMS k >; XAUTOCLAIM k p c 0 0 COUNT ${MANY}; XDEL k 900*(1-#); XGROUP DELCONSUMER k p c
XREADGROUP GROUP p d CLAIM 0 STREAMS k >; XTRIM k MAXLEN 1 ACKED; XADD k * f v
ARMSET k 900*(#000 v); ARDELRANGE k 9 ${MANY}; ARDEL k 900*(#000); ARRING k 9000 x
JSON.SET k $[*].a 1000000; JSON.MSET k $[*].s "<900>" o $[*].s "<900>"; JSON.MERGE k $[*] {"b":"<900>"}; JSON.ARRAPPEND k $[*].l "<900>"
JSON.ARRINSERT k $[*].l 0 "<900>"; JSON.STRAPPEND k $[*].s "<900>"; JSON.ARRPOP k $[*].l; JSON.ARRTRIM k $[*].l 1 0; JSON.CLEAR k $[*].l
JSON.DEL k $[*].a; JSON.FORGET k $[*].a; JSON.TOGGLE k $[*].t; JSON.NUMINCRBY k $[*].a 0.1; JSON.NUMMULTBY k $[*].a 9; JSON.NUMPOWBY k $[*].a 2
VADD k FP32 <16000> new; VADD n FP32 <16000> a M 4096; VREM k 7; VSETATTR k 7 {}
BF.ADD k x; BF.MADD k 900*(#); BF.INSERT n CAPACITY ${MANY} ITEMS x; BF.RESERVE n 0.01 ${MANY}; BF.LOADCHUNK k 99 <9000>
BF.INSERT n CAPACITY 1 EXPANSION 3000 ITEMS 4000*(#)
CF.ADD k x; CF.ADDNX k x; CF.INSERT k ITEMS 900*(#); CF.INSERTNX n CAPACITY ${MANY} ITEMS x; CF.DEL k 1; CF.COMPACT k; CF.RESERVE n ${MANY}
CF.LOADCHUNK k 99 <9000>; CMS.INCRBY k 900*(# 1); CMS.MERGE k 1 o; CMS.INITBYDIM n ${MANY} 1; CMS.INITBYPROB n 0.000001 0.1
TOPK.ADD k 900*(#); TOPK.INCRBY k 900*(# 9); TOPK.RESERVE n 9 ${MANY} 1 0.9
TDIGEST.ADD k 9000*(#); TDIGEST.CREATE n COMPRESSION 99000; TDIGEST.MERGE n 2 k o; TDIGEST.MERGE k 1 o; TDIGEST.RESET k
TS.CREATE n CHUNK_SIZE 1048576; TS.ADD k 5 1; TS.MADD 900*(k #05 1); TS.INCRBY k 1; TS.DECRBY k 1; TS.DEL k 9 99999; TS.ALTER k RETENTION 1
TS.CREATERULE k o AGGREGATION avg 1; TS.DELETERULE k o
`
/** These change no key in the arena, or only delete. Indexes are built later, a document at a time. */
const OTHERS = /^(function\||cluster\||flush|swapdb|migrate$|_?ft\.|restore(-asking)?$)/

/** Group of commands, and the requests that make a large value `k` for it. */
const VALUES: [group: string, ...requests: string[]][] = [
  ['string|bitmap|generic', 'SETRANGE k 3000000 x'],
  ['hyperloglog', 'PFADD k 9000*(#)'],
  ['list|generic', 'RPUSH k 3000*(x <1000>)'],
  ['list|generic', 'RPUSH k 2*(<3000000>)'],
  ['hash', 'HSET k 3000*(# <1000>)'],
  ['hash', 'HSET k 1 <3000000>'],
  ['set', 'SADD k 7 3000*(<1000>#)'],
  ['set', 'SADD k 7 <3000000>'],
  ['set', 'CONFIG SET set-max-intset-entries 999999', 'SADD k 120000*(#)'],
  [
    'hash',
    `CONFIG SET hash-max-listpack-value 9000`,
    'HSET k 300*(# <8000>)',
    'CONFIG SET hash-max-listpack-value 64',
  ],
  ['sorted-set|geo', 'GEOADD k 3000*(2 2 <1000>#)'],
  ['sorted-set', 'ZADD k 1 <3000000>'],
  [
    'stream',
    ...Array(1000).fill('XADD k 1-* f <2000>'),
    'XGROUP CREATE k g 0',
    'XGROUP CREATE k p 0',
    'XREADGROUP GROUP p c STREAMS k >',
  ],
  ['array', 'ARSET k 0 9000*(<700>)'],
  ['array', 'ARMSET k 9000*(#00 <700>)'],
  ['json', `JSON.SET k $ [${Array(3000).fill('{"a":1,"t":true,"l":[1],"s":"<900>"}')}]`],
  [
    'module',
    ...Array.from(
      { length: 150 },
      (_, n) => `VADD k FP32 ${`${n}`.padEnd(3, '0')}A<15996> ${n} NOQUANT EF 2`,
    ),
  ],
  ['bf', `BF.RESERVE k 0.01 5000000`, 'BF.MADD k 2000*(a#)'],
  ['cf', `CF.RESERVE k 3000000`, 'CF.INSERT k ITEMS 2000*(#)'],
  ['cms', `CMS.INITBYDIM k 2000000 1`, 'CMS.INCRBY k 2000*(# 1)'],
  ['topk', 'TOPK.RESERVE k 9 900000 1 0.9', 'TOPK.ADD k 2000*(a#)'],
  ['tdigest', 'TDIGEST.CREATE k COMPRESSION 99000', 'TDIGEST.ADD k 150000*(#)'],
  ['timeseries', 'TS.CREATE k ENCODING UNCOMPRESSED', 'TS.MADD 150000*(k #0 1)'],
]

const PRESENT = new ServerRoom().engine.commands

function newRoom(): ServerRoom {
  return new ServerRoom(
    {},
    allCommands.filter(({ name }) => PRESENT.get(name.toLowerCase()) === undefined),
  )
}

const { engine } = newRoom()

function entryOf(request: string) {
  return engine.find(Args.of(...request.split(' ', 2)))!
}

/** The request with the keys `k` and `o`. */
function onLargeValues(request: string): string {
  const words = request.split(' ')
  const found = new FoundKeys()
  entryOf(request).keys.find(Args.of(...words), found)
  for (let n = 0; n < found.count; n++) words[found.at[n]!] = n === 0 ? 'k' : 'o'
  return words.join(' ')
}

const REQUESTS = [
  ...WRITES.flatMap(line => line.split('; '))
    .filter(request => !/["<]|^FLUSH|^SWAPDB/.test(request))
    .map(onLargeValues),
  ...MORE.trim().split(/; |\n/),
]

test('every write is tried', () => {
  const tried = new Set(REQUESTS.map(request => entryOf(request).name))
  const writes = [...engine.commands.entries()].filter(({ flags }) => (flags & flagBit.write) !== 0)
  expect(writes.map(({ name }) => name).filter(name => !tried.has(name) && !OTHERS.test(name))).toEqual([])
})

test.each(VALUES.map(([group, ...requests]) => [group, requests.at(-1)!.slice(0, 40), requests] as const))(
  '%s after %s',
  { tags: 'release' },
  (group, _, requests) => {
    const room = newRoom()
    const { keyspace } = room.server
    room.server.replicationLog.mode({ backlog: false })
    for (const request of requests) expect(room.raw(wordsOf(request)), request).not.toMatch(/^-/)
    room.say('RENAME k original')
    const excessOf = watch(keyspace.arena)
    const greedy = REQUESTS.filter(request => {
      if (!group.split('|').includes(entryOf(request).definition.group)) return false
      const words = wordsOf(request)
      room.pipeline('DEL k o n', 'COPY original k', words.includes('o') ? 'COPY original o' : 'PING')
      while (keyspace.reclaim());
      const snapshot = new Snapshot(keyspace, rdbForm(new RdbWriter(() => {})), 'noeviction')
      const excess = excessOf(() => room.raw(words))
      snapshot.stop()
      return excess > MIB
    })
    expect(greedy).toEqual([])
  },
)

/** Crowds an arena. The result tells the most that some work has taken beyond what it had asked for. */
function watch(arena: Arena): (work: () => void) => number {
  const [fits, alloc] = [arena.fits.bind(arena), arena.alloc.bind(arena)]
  let [granted, excess] = [0, 0]
  arena.limitMemory(2048 * MIB)
  arena.fits = (share, bytes, whole) => {
    granted = Math.max(granted, arena.used + bytes)
    return fits(share, bytes, whole)
  }
  arena.alloc = size => {
    excess = Math.max(excess, arena.used + size - granted)
    return alloc(size)
  }
  return work => {
    granted = arena.used
    excess = 0
    work()
    return excess
  }
}
