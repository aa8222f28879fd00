// The commands on count-min, Top-K and t-digest as conversations. RedisBloom 8.8 gave the same replies.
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

it('count-min counts, and stays at the greatest count', () => {
  expectConversation(`
    > CMS.INITBYPROB m 0.01 0.01
    +OK
    log: CMS.INITBYDIM m 200 7
    event: 0 new m
    > CMS.INITBYDIM m 1 1
    -CMS: key already exists
    > CMS.INCRBY m a 5 b 4294967294 a 2
    [:5 :4294967294 :7]
    log: CMS.INCRBY m a 5 b 4294967294 a 2
    > CMS.INCRBY m a 1 b x
    -CMS: Cannot parse number
    > CMS.INCRBY m b 9007199254740993 a 1
    [-CMS: INCRBY overflow :8]
    log: CMS.INCRBY m b 9007199254740993 a 1
    > CMS.QUERY m a b c
    [:8 :4294967295 :0]
    > CMS.INFO m
    [+width :200 +depth :7 +count :9007203549708295]
    > CMS.QUERY none a
    -CMS: key does not exist
    event: 0 keymiss none
  `)
})

it('count-min merges with weights, or not at all', () => {
  expectConversation(`
    > CMS.INITBYDIM a 50 3
    +OK
    log: CMS.INITBYDIM a 50 3
    event: 0 new a
    > CMS.INITBYDIM b 50 3
    +OK
    log: CMS.INITBYDIM b 50 3
    event: 0 new b
    > CMS.INITBYDIM c 50 4
    +OK
    log: CMS.INITBYDIM c 50 4
    event: 0 new c
    > CMS.INCRBY a x 5 y 2
    [:5 :2]
    log: CMS.INCRBY a x 5 y 2
    > CMS.MERGE b 2 a a WEIGHTS 4 -1
    +OK
    log: CMS.MERGE b 2 a a WEIGHTS 4 -1
    > CMS.MERGE b 2 b a
    +OK
    log: CMS.MERGE b 2 b a
    > CMS.MERGE b 1 a WEIGHTS -1
    -CMS: MERGE overflow
    > CMS.MERGE b 1 a WEIGHTS 1000000000
    -CMS: MERGE overflow
    > CMS.MERGE b 1 c
    -CMS: width/depth is not equal
    > CMS.MERGE b 2 a
    -CMS: wrong number of keys
    > CMS.MERGE b 1 a WEIGHTS
    -CMS: wrong number of keys/weights
    > CMS.QUERY b x y
    [:20 :8]
    > CMS.INFO b
    [+width :50 +depth :3 +count :28]
  `)
})

it('Top-K keeps the most frequent items', () => {
  expectConversation(`
    > TOPK.RESERVE t 2 50 3 1
    +OK
    log: TOPK.RESERVE t 2 50 3 1
    event: 0 new t
    > TOPK.ADD t a b a c c
    [(nil) (nil) (nil) "b" (nil)]
    log: TOPK.ADD t a b a c c
    > TOPK.INCRBY t d 9 a 4
    ["a" "c"]
    log: TOPK.INCRBY t d 9 a 4
    > TOPK.LIST t WITHCOUNT
    ["d" :9 "a" :6]
    > TOPK.LIST t
    ["d" "a"]
    > TOPK.QUERY t a c
    [:1 :0]
    > TOPK.COUNT t a c x
    [:6 :2 :0]
    > TOPK.INFO t
    [+k :2 +width :50 +depth :3 +decay "1"]
    > TOPK.RESERVE t 1
    -TopK: key already exists
    > TOPK.RESERVE u 0
    -TopK: invalid k
    > TOPK.RESERVE u 1 1 1 0
    -TopK: invalid decay value. must be '<= 1' & '> 0'
    > TOPK.LIST t x
    -WITHCOUNT keyword expected
    > TOPK.ADD none a
    -TopK: key does not exist
  `)
})

it('a t-digest estimates', () => {
  expectConversation(`
    > TDIGEST.CREATE d
    +OK
    log: TDIGEST.CREATE d
    event: 0 new d
    > TDIGEST.QUANTILE d 0.5
    ["nan"]
    > TDIGEST.RANK d 1
    [:-2]
    > TDIGEST.MIN d
    "nan"
    > TDIGEST.ADD d 5 1 2 2 3 4 10 -1.5
    +OK
    log: TDIGEST.ADD d 5 1 2 2 3 4 10 -1.5
    > TDIGEST.ADD d 1 inf
    -ERR T-Digest: val parameter needs to be a finite number
    > TDIGEST.INFO d
    [+Compression :100 +Capacity :610 +Merged nodes :0 +Unmerged nodes :8 +Merged weight :0 +Unmerged weight
      :8 +Observations :8 +Total compressions :0 +Memory usage :9840]
    > TDIGEST.QUANTILE d 0 0.5 0.9 1
    ["-1.5" "3" "10" "10"]
    > TDIGEST.CDF d -2 2 2.5 10
    ["0" "0.375" "0.5" "0.9375"]
    > TDIGEST.RANK d -2 2 10 11
    [:-1 :3 :7 :8]
    > TDIGEST.REVRANK d -2 2 10 11
    [:8 :5 :0 :-1]
    > TDIGEST.BYRANK d 0 3 8
    ["-1.5" "2" "inf"]
    > TDIGEST.BYREVRANK d 0 3 8
    ["10" "3" "-inf"]
    > TDIGEST.TRIMMED_MEAN d 0.2 0.8
    "2.8333333333333335"
    > TDIGEST.TRIMMED_MEAN d 0.8 0.2
    -ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile
    > TDIGEST.QUANTILE d 2
    -ERR T-Digest: quantile should be in [0,1]
    > TDIGEST.RESET d
    +OK
    log: TDIGEST.RESET d
    > TDIGEST.MAX d
    "nan"
  `)
})

it('t-digests merge into a key that loses its expiry', () => {
  expectConversation(`
    > TDIGEST.CREATE a COMPRESSION 10
    +OK
    log: TDIGEST.CREATE a COMPRESSION 10
    event: 0 new a
    > TDIGEST.CREATE b COMPRESSION 20
    +OK
    log: TDIGEST.CREATE b COMPRESSION 20
    event: 0 new b
    > TDIGEST.ADD a 1 2
    +OK
    log: TDIGEST.ADD a 1 2
    > TDIGEST.ADD b 3 4
    +OK
    log: TDIGEST.ADD b 3 4
    > TDIGEST.MERGE c 2 a b
    +OK
    log: TDIGEST.MERGE c 2 a b
    event: 0 new c
    > TDIGEST.MAX c
    "4"
    > PEXPIREAT a 9000000000000
    :1
    log: PEXPIREAT a 9000000000000
    event: 0 expire a
    > TDIGEST.MERGE a 1 b
    +OK
    log: TDIGEST.MERGE a 1 b
    event: 0 new a
    > TDIGEST.BYRANK a 0 3 4
    ["1" "4" "inf"]
    > TTL a
    :-1
    > TDIGEST.MERGE a 1 b COMPRESSION 5 OVERRIDE
    +OK
    log: TDIGEST.MERGE a 1 b COMPRESSION 5 OVERRIDE
    event: 0 new a
    > TDIGEST.MIN a
    "3"
    > TDIGEST.MERGE a 1 none
    -ERR T-Digest: key does not exist
    event: 0 keymiss none
    > TDIGEST.MERGE a 2 b
    -ERR wrong number of arguments for 'tdigest.merge' command
    > TDIGEST.MERGE a 1 b WHAT
    -ERR T-Digest: wrong keyword
  `)
})

it('RESP3 has booleans, maps and doubles', () => {
  room.say('HELLO 3')
  expectConversation(`
    > BF.MADD b a a
    [#t #f]
    log: BF.INSERT b CAPACITY 100 ERROR 0.01 EXPANSION 2 ITEMS a
    event: 0 new b
    > BF.INFO b ITEMS
    [+Number of items inserted :1]
    > CF.ADDNX c a
    #t
    log: MULTI
    log: CF.RESERVE c 1024 BUCKETSIZE 2 MAXITERATIONS 20 EXPANSION 1
    log: CF.INSERT c ITEMS a
    log: EXEC
    event: 0 new c
    > CF.INSERT c ITEMS a
    [#t]
    log: CF.INSERT c ITEMS a
    > CF.INSERTNX c ITEMS a
    [:0]
    > CF.DEL c a
    #t
    log: CF.DEL c a
    > TOPK.RESERVE t 1
    +OK
    log: TOPK.RESERVE t 1
    event: 0 new t
    > TOPK.QUERY t a
    [#f]
    > TOPK.INFO t
    [+k :1 +width :8 +depth :7 +decay ,0.9]
    > TDIGEST.CREATE d
    +OK
    log: TDIGEST.CREATE d
    event: 0 new d
    > TDIGEST.CDF d 1
    [,nan]
  `)
})
