// The commands of time series as conversations, with what they log and publish.
import { beforeEach, expect, it } from 'vitest'
import { timeSeriesCommands } from '../../../../server/commands/time-series/index.ts'
import { ServerRoom } from '../server-room.ts'

const BLOCKED =
  '-ERR TSDB: Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or either ' +
  'current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM'
const SETTINGS = 'ENCODING COMPRESSED DUPLICATE_POLICY BLOCK IGNORE 0 0'

let room: ServerRoom
beforeEach(() => {
  room = new ServerRoom({}, timeSeriesCommands)
})

function given(...requests: string[]): void {
  for (const request of requests) expect(room.say(request)).not.toMatch(/-ERR/)
  room.logged()
}

function expectConversation(conversation: string): void {
  const text = conversation.trim().replace(/\n +/g, '\n')
  expect(room.replay(text)).toBe(text)
}

it('a series is logged with all its settings, and a sample with its time', () => {
  expectConversation(`
    > TS.CREATE a RETENTION 100 LABELS room 1
    +OK
    log: TS.CREATE a RETENTION 100 CHUNK_SIZE 4096 ${SETTINGS} LABELS room 1
    event: 0 new a
    event: 0 ts.create a
    > TS.ADD b * 1.5 ENCODING UNCOMPRESSED
    :1700000000000
    log: MULTI
    log: TS.CREATE b RETENTION 0 CHUNK_SIZE 4096 ENCODING UNCOMPRESSED DUPLICATE_POLICY BLOCK IGNORE 0 0
    log: TS.ADD b 1700000000000 1.5
    log: EXEC
    event: 0 new b
    event: 0 ts.add b
    > TS.ADD b * 0.25 ON_DUPLICATE LAST
    :1700000000000
    log: TS.ADD b 1700000000000 0.25 ON_DUPLICATE LAST
    event: 0 ts.add b
    > TS.MADD a 1 1 missing 1 1 a * 2 a 2 3
    [:1 -ERR TSDB: the key is not a TSDB key :1700000000000 -ERR TSDB: Timestamp is older than retention]
    log: TS.MADD a 1 1 a 1700000000000 2
    event: 0 ts.add a
    event: 0 ts.add missing
    event: 0 ts.add a
    event: 0 ts.add a
    pass 5
    > TS.INCRBY b 2
    :1700000000005
    log: TS.INCRBY b 2 TIMESTAMP 1700000000005
    event: 0 ts.incrby b
    > TS.DECRBY c 1 TIMESTAMP 7 CHUNK_SIZE 48
    :7
    log: MULTI
    log: TS.CREATE c RETENTION 0 CHUNK_SIZE 48 ${SETTINGS}
    log: TS.DECRBY c 1 TIMESTAMP 7
    log: EXEC
    event: 0 new c
    event: 0 ts.decrby c
    > TS.DECRBY c 1 TIMESTAMP 6
    -TSDB: timestamp must be equal to or higher than the maximum existing timestamp
    > TS.RANGE b - +
    [[:1700000000000 +2.5E-1] [:1700000000005 +2.25]]
    > TS.ALTER a DUPLICATE_POLICY SUM LABELS
    +OK
    log: TS.ALTER a DUPLICATE_POLICY SUM LABELS
    event: 0 ts.alter a
    > TS.DEL b - +
    :2
    log: TS.DEL b - +
    event: 0 ts.del b
    > TS.GET b
    []
    > TYPE b
    +TSDB-TYPE
  `)
})

it('a rule writes each bucket when the next begins, and follows later changes', () => {
  given('TS.CREATE a DUPLICATE_POLICY LAST', 'TS.CREATE sum')
  expectConversation(`
    > TS.CREATERULE a sum AGGREGATION sum 10
    +OK
    log: TS.CREATERULE a sum AGGREGATION sum 10
    event: 0 ts.createrule:src a
    event: 0 ts.createrule:dest sum
  `)
  given('TS.MADD a 1 1 a 2 2')
  expectConversation(`
    > TS.GET sum LATEST
    [:0 +3]
    > TS.ADD a 15 4
    :15
    log: TS.ADD a 15 4
    event: 0 ts.add:dest sum
    event: 0 ts.add a
  `)
  given('TS.MADD a 25 8 a 3 16')
  expectConversation(`
    > TS.RANGE sum - + LATEST
    [[:0 +19] [:10 +4] [:20 +8]]
    > TS.DEL a 20 +
    :1
    log: TS.DEL a 20 +
    event: 0 ts.del a
    > TS.REVRANGE sum - +
    [[:0 +19]]
    > TS.GET sum LATEST
    [:10 +4]
    > TS.CREATERULE sum a AGGREGATION sum 10
    -ERR TSDB: the source key already has a source rule
    > TS.DELETERULE a sum
    +OK
    log: TS.DELETERULE a sum
    event: 0 ts.deleterule:src a
    event: 0 ts.deleterule:dest sum
    > TS.DELETERULE a sum
    -ERR TSDB: compaction rule does not exist
  `)
})

it('duplicates, IGNORE and retention', () => {
  given('TS.CREATE a RETENTION 100 DUPLICATE_POLICY LAST IGNORE 5 1', 'TS.CREATE b', 'TS.MADD a 10 1 b 10 1')
  expectConversation(`
    > TS.ADD a 12 1.5
    :10
    event: 0 ts.add a
    > TS.ADD a 10 nan ON_DUPLICATE MAX
    ${BLOCKED}
    event: 0 ts.add a
    > TS.ADD b 10 2
    ${BLOCKED}
    event: 0 ts.add b
  `)
  given('TS.ADD a 200 nan')
  expectConversation(`
    > TS.ADD a 99 1
    -ERR TSDB: Timestamp is older than retention
    event: 0 ts.add a
    > TS.RANGE a - +
    [[:200 +NaN]]
    > TS.INCRBY a 1 TIMESTAMP 300
    -ERR TSDB: cannot increment/decrement NaN value
  `)
})

it('ranges are filtered and aggregated', () => {
  given('TS.CREATE a', 'TS.MADD a 1 1 a 4 3 a 12 nan a 31 5 a 35 9')
  expectConversation(`
    > TS.REVRANGE a 2 + COUNT 2
    [[:35 +9] [:31 +5]]
    > TS.RANGE a - + FILTER_BY_TS 35 1 2 FILTER_BY_VALUE 2 inf
    [[:35 +9]]
    > TS.RANGE a - + AGGREGATION min,max,range,first,last 30
    [[:0 +1 +3 +2 +1 +3] [:30 +5 +9 +4 +5 +9]]
    > TS.RANGE a - + AGGREGATION count,countnan,countall,sum,avg 30
    [[:0 +2 +1 +3 +4 +2] [:30 +2 +0 +2 +14 +7]]
    > TS.RANGE a - + AGGREGATION var.p,var.s,std.p,std.s 100
    [[:0 +8.75 +11.666666666666666 +2.958039891549808 +3.415650255319866]]
    > TS.RANGE a - + AGGREGATION last,sum,avg 10 EMPTY
    [[:0 +3 +4 +2] [:10 +3 +0 +NaN] [:20 +3 +0 +NaN] [:30 +9 +14 +7]]
    > TS.RANGE a 1 40 ALIGN start AGGREGATION count 20 BUCKETTIMESTAMP mid
    [[:11 +2] [:31 +2]]
    > TS.RANGE a - + AGGREGATION twa 10 EMPTY
    [[:0 +2] [:10 +3.814814814814815] [:20 +4.555555555555555] [:30 +7]]
    > TS.REVRANGE a 10 29 AGGREGATION twa 10 EMPTY
    [[:20 +4.518518518518519] [:10 +3.814814814814815]]
  `)
})

it('series are found by their labels', () => {
  given(
    'TS.ADD b 1 2 LABELS room 1 unit C',
    'TS.ADD a 1 1 LABELS room 1',
    'TS.ADD c 2 4 LABELS room 2 unit F',
    'TS.ADD a 2 8',
  )
  expectConversation(`
    > TS.QUERYINDEX room=(1,2) unit!=
    ["b" "c"]
    > TS.QUERYINDEX room=1 unit=
    ["a"]
    > TS.QUERYINDEX room=(1,2) unit!=(C,K)
    ["a" "c"]
    > TS.QUERYINDEX unit!=C
    -ERR TSDB: please provide at least one matcher
    > TS.QUERYINDEX room=(1,
    -ERR TSDB: failed parsing labels
    > TS.MGET SELECTED_LABELS unit FILTER room=1
    [["a" [["unit" (nil)]] [:2 +8]] ["b" [["unit" "C"]] [:1 +2]]]
    > TS.MREVRANGE - + COUNT 1 WITHLABELS FILTER room=1
    [["a" [["room" "1"]] [[:2 +8]]] ["b" [["room" "1"] ["unit" "C"]] [[:1 +2]]]]
    > TS.MRANGE - + WITHLABELS FILTER room=1 GROUPBY room REDUCE sum
    [["room=1" [["room" "1"] ["__reducer__" "sum"] ["__source__" "a,b"]] [[:1 +3] [:2 +8]]]]
    > TS.MREVRANGE - + COUNT 1 FILTER room=(1,2) GROUPBY unit REDUCE count
    [["unit=C" [] [[:1 +1]]] ["unit=F" [] [[:2 +1]]]]
  `)
})

it('bad requests change nothing', () => {
  given('SET s text')
  expectConversation(`
    > TS.ADD s 1 1
    -ERR TSDB: the key is not a TSDB key
    event: 0 ts.add s
    > TS.GET s
    -ERR WRONGTYPE Operation against a key holding the wrong kind of value
    > TS.GET a
    -ERR TSDB: the key does not exist
    event: 0 keymiss a
    > TS.ADD a 9007199254740992 1
    -ERR TSDB: invalid timestamp, must be at most 9007199254740991
    event: 0 ts.add a
    > TS.ADD a -1 1
    -ERR TSDB: invalid timestamp, must be a nonnegative integer
    event: 0 ts.add a
    > TS.ADD a 1 inf
    -ERR TSDB: invalid value
    event: 0 ts.add a
    > TS.ADD a 1 1 CHUNK_SIZE 1048584
    -ERR TSDB: CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]
    > TS.INCRBY a 1 TIMESTAMP
    -ERR TSDB: invalid timestamp
    > TS.CREATE a LABELS room a,b
    -ERR TSDB: Couldn't parse LABELS
    > TS.CREATE a IGNORE 1
    -ERR TSDB: Couldn't parse IGNORE
    > TS.CREATE retention
    -ERR TSDB: a key cannot be named like the option RETENTION
    > TS.MADD a 1 1 a
    -ERR wrong number of arguments for 'ts.madd' command
    > EXISTS a
    :0
    event: 0 keymiss a
  `)
})

it('RESP3 has maps, sets and doubles', () => {
  given('TS.ADD a 1 0.5 LABELS room 1', 'HELLO 3')
  const sent = (request: string): string =>
    room
      .raw(request.split(' '))
      .replace(/\$\d+\r\n/g, '')
      .replace(/\r\n/g, ' ')
  expect(sent('TS.QUERYINDEX room=1')).toBe('~1 a ')
  expect(sent('TS.MGET WITHLABELS FILTER room=1')).toBe('%1 a *2 %1 room 1 *2 :1 ,0.5 ')
  expect(sent('TS.MRANGE - + AGGREGATION max 5 FILTER room=1')).toBe(
    '%1 a *3 %0 %1 aggregators *1 max *1 *2 :0 ,0.5 ',
  )
  expect(sent('TS.MRANGE - + WITHLABELS FILTER room=1 GROUPBY room REDUCE min')).toBe(
    '%1 room=1 *4 %1 room 1 %1 reducers *1 min %1 sources *1 a *1 *2 :1 ,0.5 ',
  )
})

it('TS.INFO leaves out the samples that retention hides', () => {
  given('TS.CREATE a RETENTION 10 CHUNK_SIZE 48 ENCODING UNCOMPRESSED LABELS room 1', 'TS.CREATE b')
  given('TS.CREATERULE a b AGGREGATION std.p 5 2', 'TS.MADD a 1 1 a 2 2 a 9 3 a 15 4')
  expect(room.say('TS.INFO a DEBUG').replace(/Usage :\d+/, 'Usage')).toBe(
    '[+totalSamples :2 +memoryUsage +firstTimestamp :9 +lastTimestamp :15 +retentionTime :10 +chunkCount :2 ' +
      '+chunkSize :48 +chunkType +uncompressed +duplicatePolicy +block +labels [["room" "1"]] ' +
      '+sourceKey (nil) +rules [["b" :5 +STD.P :2]] +ignoreMaxTimeDiff :0 +ignoreMaxValDiff "0" ' +
      '+keySelfName "a" +Chunks [' +
      '[+startTimestamp :1 +endTimestamp :9 +samples :3 +size :48 +bytesPerSample "16"] ' +
      '[+startTimestamp :15 +endTimestamp :15 +samples :1 +size :48 +bytesPerSample "48"]]]',
  )
})

it('directives give the defaults, and the log does not depend on them', () => {
  room.server.store.set([
    ['ts-retention-policy', '9'],
    ['ts-chunk-size-bytes', '64'],
    ['ts-duplicate-policy', 'MAX'],
    ['ts-ignore-max-time-diff', '2'],
    ['ts-ignore-max-val-diff', '0.500000'],
  ])
  room.say('TS.CREATE a')
  expect(room.logged()).toEqual([
    'TS.CREATE a RETENTION 9 CHUNK_SIZE 64 ENCODING COMPRESSED DUPLICATE_POLICY MAX IGNORE 2 0.5',
  ])
})

it('a request beyond a limit is refused', () => {
  given('TS.ADD a 0 1', 'TS.ADD a 9007199254740991 2')
  expect(room.say('TS.RANGE a - + AGGREGATION avg 1 EMPTY')).toMatch(/^-ERR TSDB: EMPTY may add at most/)
  expect(room.say('TS.RANGE a - + COUNT 2 AGGREGATION sum 1 EMPTY')).toBe('[[:0 +1] [:1 +0]]')
  expect(room.say('TS.RANGE a 1 9223372036854775807')).toBe('[[:9007199254740991 +2]]')
  expect(room.say(`TS.RANGE a - + FILTER_BY_TS${' 1'.repeat(129)}`)).toMatch(/at most 128 timestamps/)
  expect(room.say(`TS.ALTER a LABELS name ${'x'.repeat(2 ** 20)}`)).toMatch(/at most 1048576 bytes/)
})

it('a large reply is sent in pieces, and shows the samples as they were', () => {
  given('TS.CREATE a LABELS room 1', 'TS.CREATE b LABELS room 1')
  given(`TS.MADD${Array.from({ length: 5000 }, (_, n) => ` a ${n} 1 b ${n} 2`).join('')}`)
  const request = ['TS.MRANGE', '-', '+', 'FILTER', 'room=1']
  const whole = room.raw(request)
  room.engine.largeReplies.elements = 100
  const reader = room.connect()
  const begun = room.raw(request, reader)
  expect(begun).toBe('*2\r\n')
  given('TS.DEL b - +', 'TS.RANGE a 0 10', 'DEL a')
  while (room.engine.largeReplies.slice());
  expect(begun + room.heard(reader)).toBe(whole)
})
