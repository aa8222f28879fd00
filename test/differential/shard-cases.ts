/* Written cases for shards.test.ts. The keys `a`, `b` and `c` are at three shards. */
import { createHash } from 'node:crypto'

const COUNT = "return redis.call('INCRBY', KEYS[1], ARGV[1])"
const SHA = createHash('sha1').update(COUNT).digest('hex')
const LIBRARY = `"#!lua name=lib\\nredis.register_function('put', function(k) return redis.call('INCR', k[1]) end)"`

/** None of these is refused. */
export const REQUESTS: Record<string, string> = {
  scripts: `
SCRIPT FLUSH; EVALSHA ${SHA} 1 a 1; EVAL "${COUNT}" 1 a 1; EVALSHA ${SHA} 1 b 2; EVALSHA ${SHA.toUpperCase()} 1 c 3
SCRIPT EXISTS ${SHA} none; SCRIPT FLUSH; SCRIPT EXISTS ${SHA}; EVALSHA ${SHA} 1 b 1; SCRIPT LOAD "${COUNT}"
MULTI; EVALSHA ${SHA} 1 c 1; EVAL_RO "return redis.call('GET', KEYS[1])" 1 c; EXEC; EVALSHA_RO ${SHA} 1 a 1
SCRIPT FLUSH nonsense; EVALSHA ${SHA} 1 b 1; SCRIPT KILL; SCRIPT LOAD "return ("; EVAL "return (" 1 b; EVAL "error('x')" 1 c
EVAL "return {KEYS, ARGV}" 2 {a}1 {a}2 b c; EVAL "return 1" 0; EVAL "return 1" 3 a; EVAL "return 1" -1; EVAL "return 1" x
EVAL "return redis.call('SET', '{b}' .. ARGV[1], 1)" 1 b other; EVAL "redis.setresp(3) return redis.call('HGETALL', KEYS[1])" 1 {c}h`,
  'mistakes in transactions and settings': `
CLIENT REPLY nonsense; MULTI; SET a 1; WATCH b; WATCH b c; MULTI; INCR a; EXEC; EXEC; DISCARD
MULTI; INCR a; EXEC now; INCR b; WATCH a; INCR a; EXEC now; MULTI; INCR b; EXEC`,
  functions: `
FCALL put 1 a; FUNCTION LOAD ${LIBRARY}; FUNCTION LOAD ${LIBRARY}; FCALL put 1 a; FCALL put 1 b; FCALL_RO put 1 c
FUNCTION LIST WITHCODE; FUNCTION DUMP; FUNCTION KILL; MULTI; FCALL put 2 c {c}1; EXEC; FUNCTION LOAD REPLACE ${LIBRARY}
FUNCTION DELETE lib; FUNCTION DELETE lib; FCALL put 1 c; FUNCTION LIST; FUNCTION RESTORE nonsense; FUNCTION HELP`,
  search: `
FT.CREATE i ON HASH SCHEMA t TEXT n NUMERIC SORTABLE g TAG; HSET a t "red fox" n 1 g x; HSET b t "red hen" n 2 g y
HSET c t "blue fox" n 3 g x; FT.SEARCH i fox SORTBY n; FT.SEARCH i * SORTBY n DESC LIMIT 1 2 RETURN 1 n; FT.SEARCH i "@g:{y}" NOCONTENT
FT.AGGREGATE i * GROUPBY 1 @g REDUCE SUM 1 @n AS sum SORTBY 2 @g ASC; FT.SPELLCHECK i "hem"; FT.EXPLAIN i "red fox"; FT._LIST
FT.ALIASADD other i; FT.ALIASLIST i
FT.SEARCH other hen NOCONTENT; FT.SYNUPDATE i 1 hen chicken; FT.SYNDUMP i; FT.DICTADD d word; FT.DICTDUMP d
FT.DICTDEL d word; FT.SUGADD {a}s hello 1; FT.SUGADD {b}s help 1; FT.SUGGET {a}s hel; FT.SUGLEN {b}s; FT.SUGDEL {b}s help; FT.SUGDEL {a}s hello
FT.SEARCH none x; FT.SEARCH i "("; FT.CURSOR READ i 1; FT.ALIASDEL other; FT.DROPINDEX i DD; FT._LIST; DBSIZE`,
  'documents, series and sketches': `
JSON.SET a $ [1]; JSON.SET {a}2 $ [2]; JSON.ARRAPPEND a $ 3; JSON.MGET a {a}2 $; JSON.MSET {b}1 $ 1 {b}2 $ 2; JSON.DEBUG MEMORY none
TS.CREATE {a}t LABELS kind t; TS.CREATE {b}t LABELS kind t; TS.ADD {c}t 1 1 LABELS kind t; TS.MADD {a}t 1 2 {a}t 2 3; TS.ADD {b}t 1 4
TS.MGET FILTER kind=t; TS.MRANGE - + FILTER kind=t; TS.MREVRANGE - + FILTER kind=t GROUPBY kind REDUCE sum; TS.QUERYINDEX kind=t
TS.CREATE {a}u; TS.CREATERULE {a}t {a}u AGGREGATION sum 10; BF.MADD {b}f x y; BF.EXISTS {b}f x; CF.ADD {c}f x; TOPK.RESERVE {c}k 2
CMS.INITBYDIM {b}m 9 2; CMS.INITBYDIM {b}n 9 2; CMS.MERGE {b}m 1 {b}n; TDIGEST.CREATE {c}d; TDIGEST.MERGE {c}e 1 {c}d`,
  'the server as a whole': `
ACL SETUSER u on >pw +@all ~b ~c; ACL GETUSER u; ACL USERS; ACL DRYRUN u GET a; ACL SETUSER u nonsense; AUTH u pw; ACL WHOAMI
GET a; SET b 1; MGET b c; MGET b a; MULTI; GET a; EXEC; RESET; ACL DELUSER u none; ACL LOG RESET; ACL LOG; AUTH u pw
CONFIG SET maxmemory-policy allkeys-lfu; CONFIG GET maxmemory-policy; SET a 1; SET c 1; OBJECT FREQ a; OBJECT FREQ c
CONFIG SET maxmemory 3gb; CONFIG GET maxmemory; MULTI; CONFIG GET MAXMEMORY; SLOWLOG GET 0; GET a; EXEC; CONFIG SET maxmemory 0
CONFIG SET maxmemory-policy noeviction; CONFIG SET none 1; SLOWLOG RESET; SLOWLOG LEN; SLOWLOG GET; LATENCY RESET; WAIT 0 0; WAITAOF 0 0 0
COMMAND COUNT; COMMAND INFO mget; COMMAND GETKEYS MSET a 1 b 2; MEMORY USAGE none; INFO none; MODULE LIST; SELECT 0; OBJECT HELP`,
}

/**
 * `a: X; Y` sends requests on the connection `a`, and reads their replies. With `=> n` it reads so many replies and
 * pushes in all. The connection `t` always speaks RESP3.
 */
export const PUSHES: Record<string, string> = {
  'channels and patterns': `
    s: GET a; UNSUBSCRIBE; PUNSUBSCRIBE x; SUBSCRIBE a b c; PSUBSCRIBE [ab] => 7
    p: SET c 1; PUBLISH a 1; PUBLISH c 2; PUBLISH b 3; PUBLISH none 4; PUBSUB NUMSUB a none; PUBSUB NUMPAT; PUBSUB CHANNELS c
    s: => 5
    s: PING; PING text; GET c; NOSUCH; GET; SUBSCRIBE; UNSUBSCRIBE b none => 8
    s: PUNSUBSCRIBE; UNSUBSCRIBE a; UNSUBSCRIBE; GET c; PING`,
  'shard channels': `
    s: SSUBSCRIBE b c b a; SUNSUBSCRIBE a b c => 7
    s: SUNSUBSCRIBE; SSUBSCRIBE a {a}1; SSUBSCRIBE c; SUBSCRIBE a; SSUBSCRIBE c => 6
    p: SPUBLISH c 1; SPUBLISH b 2; PUBSUB SHARDNUMSUB a b c; PUBSUB SHARDCHANNELS c
    s: => 1
    s: UNSUBSCRIBE; GET b; SUNSUBSCRIBE a; SUNSUBSCRIBE c; SUNSUBSCRIBE b; PING; SUNSUBSCRIBE; GET b`,
  'messages of transactions and scripts': `
    s: SUBSCRIBE news
    p: MULTI; PUBLISH news 1; EXEC
    s: => 1
    p: EVAL "redis.call('PUBLISH', 'news', 2)" 1 a
    s: => 1`,
  'keyspace notifications': `
    p: CONFIG SET notify-keyspace-events KEA
    s: PSUBSCRIBE __keyspace@0__:*; SUBSCRIBE __keyevent@0__:del
    p: SET a 1
    s: => 1
    p: RPUSH b 1; DEL b
    s: => 3
    s: PUNSUBSCRIBE
    p: SET c 1; DEL c; CONFIG SET notify-keyspace-events ""
    s: => 1`,
  tracking: `
    t: CLIENT TRACKING ON; MGET a b; GET c; CLIENT TRACKINGINFO
    p: SET c 1
    t: => 1
    t: SET a 1; PING => 3
    t: CLIENT TRACKING OFF; CLIENT TRACKING ON OPTIN; CLIENT CACHING YES; MGET a c; GET {b}1
    p: SET {b}1 1; SET a 2
    t: => 1
    t: CLIENT TRACKING OFF; CLIENT TRACKING ON BCAST PREFIX c
    p: SET a 3; SET c 3
    t: => 1`,
  'tracking with REDIRECT': `
    r: PING
    a: CLIENT TRACKING ON REDIRECT 99999999; CLIENT TRACKING ON REDIRECT x; CLIENT TRACKING ON REDIRECT
    a: CLIENT TRACKING ON REDIRECT <r> PREFIX a; CLIENT TRACKING ON REDIRECT <r> REDIRECT <r>; CLIENT GETREDIR
    a: CLIENT TRACKING OFF REDIRECT <r>; CLIENT TRACKING OFF REDIRECT 99999999; CLIENT TRACKING NO REDIRECT <r>
    a: CLIENT TRACKING ON REDIRECT <r>; MGET a b; GET c
    r: SUBSCRIBE __redis__:invalidate
    p: SET a 1
    r: => 1
    a: SET b 1
    r: => 1
    a: CLIENT TRACKING ON BCAST REDIRECT <r>; CLIENT TRACKING OFF REDIRECT <r>; CLIENT GETREDIR
    p: SET c 1
    a: CLIENT TRACKING ON BCAST PREFIX redirect PREFIX c REDIRECT <r>
    p: SET a 2; SET c 2
    r: => 1
    r: PING`,
  'WATCH with another client': `
    a: WATCH a {a}1; GET b
    b: SET {a}1 1
    a: MULTI; SET a 1; EXEC; WATCH c; MULTI; INCR c; EXEC; WATCH b
    b: SET b 1
    a: MULTI; PING; EXEC; WATCH b
    b: FLUSHALL
    a: MULTI; EXEC`,
}
