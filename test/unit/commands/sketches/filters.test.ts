// The commands on Bloom and Cuckoo filters as conversations. RedisBloom 8.8 gave the same replies.
import { beforeEach, expect, it } from 'vitest'
import { sketchCommands } from '../../../support/sketch-commands.ts'
import { ServerRoom } from '../server-room.ts'

let room: ServerRoom
beforeEach(() => {
  room = new ServerRoom({}, sketchCommands)
})

/** A line that is indented further goes on from the one before it. */
function expectConversation(conversation: string): void {
  const text = conversation
    .trim()
    .replace(/\n {6}/g, ' ')
    .replace(/\n +/g, '\n')
  expect(room.replay(text)).toBe(text)
}

it('a Bloom filter is created by its first item, and logs only what is new', () => {
  expectConversation(`
    > BF.ADD b a
    :1
    log: BF.INSERT b CAPACITY 100 ERROR 0.01 EXPANSION 2 ITEMS a
    event: 0 new b
    > BF.ADD b a
    :0
    > BF.MADD b a b
    [:0 :1]
    log: BF.MADD b a b
    > BF.MEXISTS b a x b
    [:1 :0 :1]
    > BF.EXISTS none a
    :0
    event: 0 keymiss none
    > BF.CARD b
    :2
    > BF.CARD none
    :0
    event: 0 keymiss none
    > BF.INFO b
    [+Capacity :100 +Size :240 +Number of filters :1 +Number of items inserted :2 +Expansion rate :2]
    > BF.INFO b size
    [:240]
    > BF.INFO b x
    -Invalid information value
    > BF.DEBUG b
    ["size:2" "bytes:144 bits:1152 hashes:8 hashwidth:64 capacity:100 size:2 ratio:0.005"]
    > TYPE b
    +MBbloom--
  `)
})

it('a Bloom filter grows by layers, unless it is told not to', () => {
  expectConversation(`
    > BF.RESERVE b 0.001 2 EXPANSION 3
    +OK
    log: BF.RESERVE b 0.001 2 EXPANSION 3
    event: 0 new b
    > BF.MADD b 1 2 3
    [:1 :1 :1]
    log: BF.MADD b 1 2 3
    > BF.DEBUG b
    ["size:3" "bytes:8 bits:64 hashes:11 hashwidth:64 capacity:2 size:2 ratio:0.0005" "bytes:16 bits:128
      hashes:12 hashwidth:64 capacity:6 size:1 ratio:0.00025"]
    > BF.RESERVE n 0.5 2 NONSCALING
    +OK
    log: BF.RESERVE n 0.5 2 NONSCALING
    event: 0 new n
    > BF.MADD n 1 2 3 4
    [:1 :1 -ERR non scaling filter is full]
    log: BF.INSERT n ITEMS 1 2
    > BF.ADD n 3
    -ERR non scaling filter is full
    > BF.INFO n EXPANSION
    [(nil)]
    > BF.DEBUG n
    ["size:2" "bytes:8 bits:64 hashes:3 hashwidth:64 capacity:2 size:2 ratio:0.25"]
    > BF.INSERT i CAPACITY 5 ERROR 1e-7 NONSCALING ITEMS a a
    [:1 :0]
    log: BF.INSERT i CAPACITY 5 ERROR 1e-7 EXPANSION 2 NONSCALING ITEMS a
    event: 0 new i
    > BF.INSERT j NOCREATE ITEMS a
    -ERR not found
  `)
})

it('bad requests about Bloom filters', () => {
  expectConversation(`
    > BF.RESERVE b x 1
    -ERR bad error rate
    > BF.RESERVE b 1 1
    -ERR error rate must be in the range (0.000000, 1.000000)
    > BF.RESERVE b 0.1 0
    -ERR capacity must be in the range [1, 1073741824]
    > BF.RESERVE b 0.1 1 EXPANSION
    -ERR no expansion
    > BF.RESERVE b 0.1 1 EXPANSION 32769
    -ERR expansion must be in the range [0, 32768]
    > BF.RESERVE b 0.1 1 NONSCALING EXPANSION 2
    -Nonscaling filters cannot expand
    > BF.INSERT b ERROR 2 ITEMS a
    -Bad error rate
    > BF.INSERT b CAPACITY 5 ITEMS
    -ERR wrong number of arguments for 'bf.insert' command
    > BF.INSERT b WHAT ITEMS a
    -Unknown argument received
    > BF.LOADCHUNK b 1 short
    -ERR received bad data
    > BF.RESERVE b 0.1 1
    +OK
    log: BF.RESERVE b 0.1 1 EXPANSION 2
    event: 0 new b
    > BF.RESERVE b 0.1 1
    -ERR item exists
    > BF.LOADCHUNK b 99 x
    -ERR invalid offset - no link found
    > BF.LOADCHUNK b 10 123456789
    -ERR invalid chunk - Too big for current filter
    > BF.SCANDUMP b 9
    [:0 ""]
    > CF.ADD b a
    -WRONGTYPE Operation against a key holding the wrong kind of value
    > CF.EXISTS b a
    :0
  `)
})

it('a Cuckoo filter counts and deletes', () => {
  expectConversation(`
    > CF.ADD c a
    :1
    log: MULTI
    log: CF.RESERVE c 1024 BUCKETSIZE 2 MAXITERATIONS 20 EXPANSION 1
    log: CF.INSERT c ITEMS a
    log: EXEC
    event: 0 new c
    > CF.ADD c a
    :1
    log: CF.ADD c a
    > CF.ADDNX c a
    :0
    > CF.COUNT c a
    :2
    > CF.INSERTNX c ITEMS a b
    [:0 :1]
    log: CF.INSERTNX c ITEMS a b
    > CF.DEL c a
    :1
    log: CF.DEL c a
    > CF.DEL c x
    :0
    > CF.MEXISTS c a b x
    [:1 :1 :0]
    > CF.INFO c
    [+Size :1080 +Number of buckets :512 +Number of filters :1 +Number of items inserted :2 +Number of items
      deleted :1 +Bucket size :2 +Expansion rate :1 +Max iterations :20]
    > CF.DEL none a
    -Not found
    > CF.INSERT none NOCREATE ITEMS a
    -ERR not found
  `)
})

it('a Cuckoo filter grows, is compacted, or is full', () => {
  expectConversation(`
    > CF.RESERVE c 4 EXPANSION 3
    +OK
    log: CF.RESERVE c 4 BUCKETSIZE 2 MAXITERATIONS 20 EXPANSION 4
    event: 0 new c
    > CF.INSERT c ITEMS 1 2 3 4 5
    [:1 :1 :1 :1 :1]
    log: CF.INSERT c ITEMS 1 2 3 4 5
    > CF.DEBUG c
    "bktsize:2 buckets:2 items:5 deletes:0 filters:2 max_iterations:20 expansion:4"
    > CF.DEL c 1
    :1
    log: CF.DEL c 1
    > CF.DEL c 2
    :1
    log: CF.DEL c 2
    > CF.COMPACT c
    +OK
    log: CF.COMPACT c
    > CF.DEBUG c
    "bktsize:2 buckets:2 items:3 deletes:0 filters:1 max_iterations:20 expansion:4"
    > CF.RESERVE f 2 BUCKETSIZE 1 EXPANSION 0
    +OK
    log: CF.RESERVE f 2 BUCKETSIZE 1 MAXITERATIONS 20 EXPANSION 0
    event: 0 new f
    > CF.SCANDUMP f 0
    [:0 (nil)]
    > CF.INSERT f ITEMS a a a
    [:1 :-1 :-1]
    log: CF.INSERT f ITEMS a
    > CF.ADD f a
    -Filter is full
    > CF.RESERVE x 3
    -Capacity must be in the range [2 * BUCKETSIZE, 1073741824]
    > CF.RESERVE x 999 BUCKETSIZE 256
    -BUCKETSIZE: value must be in the range [1, 255]
    > CF.LOADCHUNK x 1 short
    -Invalid header
    > CF.LOADCHUNK f 9 a
    -Couldn't load chunk!
  `)
})
