// The cases of hashes, lists, sets, sorted sets and streams.
import { cases, type Suite } from '../case.ts'
import { fixtures } from './fixtures.ts'

const hash = cases(`
  HGET|HEXISTS|HSTRLEN hash f:$any
  HGETALL|HKEYS|HVALS|HLEN|HRANDFIELD hash
  HMGET hash <<f:$k>>
  HRANDFIELD hash $half WITHVALUES
  HRANDFIELD hash -$half
  HSCAN hash 0 COUNT $n
  HSCAN hash 0 COUNT $n MATCH *:1*5
  HSET|HSETNX hash~ new:$i v
  HSET|HMSET new@ <<f:$k v>>
  HDEL hash~ f:$i
  HGETDEL hash~ FIELDS 1 f:$i
  HINCRBY hash~ f:$any 3
  HINCRBYFLOAT hash~ f:$any 0.25
  HEXPIRE|HPEXPIRE hash~ 10000000 FIELDS 1 f:$i
  HEXPIREAT hash~ 4000000000 FIELDS 1 f:$i
  HPEXPIREAT hash~ 4000000000000 FIELDS 1 f:$i
  HGETEX hash~ EX 10000 FIELDS 1 f:$i
  HSETEX hash~ EX 10000 FIELDS 1 f:$i v
  HTTL|HPTTL|HEXPIRETIME|HPEXPIRETIME ttlhash FIELDS 1 f:$any
  HPERSIST ttlhash~ FIELDS 1 f:$i
  HGETALL ttlhash
  HIMPORT PREPARE p <<f:$k>>
  HIMPORT PREPARE p <<f:$k>> ; HIMPORT SET new@ p <<v>>
  HIMPORT DISCARD p
  HIMPORT DISCARDALL|HELP`)

const list = cases(`
  LLEN list
  LINDEX list $any
  LRANGE list 0 -1
  LPOS list e:$half
  LPOS list e:1 RANK -1 COUNT 0
  LPUSH|RPUSH|LPUSHX|RPUSHX list~ new
  LPUSH|RPUSH new@ <<e:$k>>
  LPOP|RPOP list~
  LPOP|RPOP list@ $half
  BLPOP|BRPOP list~ 1
  LMPOP 1 list~ LEFT COUNT 2
  BLMPOP 1 1 list~ RIGHT COUNT 2
  LMOVE list~ list~ LEFT RIGHT
  BLMOVE list~ list~ LEFT RIGHT 1
  LMOVEM list@ new@ LEFT RIGHT COUNT $half BULK
  BLMOVEM list~ new~ LEFT RIGHT 1 COUNT 2 OBO
  RPOPLPUSH list~ new~
  BRPOPLPUSH list~ new~ 1
  LINSERT list~ AFTER e:$half new
  LSET list~ $any new
  LREM list~ 0 e:$i
  LTRIM list~ 1 -1
  LTRIM list@ 2 $half`)

const set = cases(`
  SCARD|SMEMBERS|SRANDMEMBER set
  SMEMBERS ints
  SISMEMBER set m:$any
  SISMEMBER ints $any
  SMISMEMBER set <<m:$k>>
  SRANDMEMBER set $half
  SRANDMEMBER set -$half
  SSCAN set 0 COUNT $n
  SSCAN set 0 COUNT $n MATCH *:1*5
  SADD set~ new:$i
  SADD new@ <<m:$k>>
  SADD new@ <<$k>>
  SREM set~ m:$i
  SMOVE set~ new~ m:$i
  SADDEX set~ EX 10000 MEMBERS 1 new:$i
  SEXPIRE|SPEXPIRE set~ 10000000 MEMBERS 1 m:$i
  SEXPIREAT set~ 4000000000 MEMBERS 1 m:$i
  SPEXPIREAT set~ 4000000000000 MEMBERS 1 m:$i
  STTL|SPTTL|SEXPIRETIME|SPEXPIRETIME ttlset MEMBERS 1 m:$any
  SPERSIST ttlset~ MEMBERS 1 m:$i
  SMEMBERS ttlset
  SPOP set~
  SPOP set@ $half
  SINTER|SUNION|SDIFF set set2
  SINTER|SDIFF few set
  SINTERCARD|SUNIONCARD|SDIFFCARD 2 set set2
  SINTERSTORE|SUNIONSTORE|SDIFFSTORE out set set2
  SINTERSTORE|SUNIONSTORE|SDIFFSTORE out ints ints2`)

const sortedSet = cases(`
  ZCARD|ZRANDMEMBER zset
  ZSCORE|ZRANK|ZREVRANK zset m:$any
  ZMSCORE zset <<m:$k>>
  ZCOUNT zset 2 $half
  ZLEXCOUNT lex [m:1 (m:5
  ZRANGE|ZREVRANGE zset 0 -1
  ZRANGE zset 0 -1 WITHSCORES
  ZRANGE zset2 0 -1 WITHSCORES
  ZRANGE zset $any +inf BYSCORE LIMIT 0 10
  ZRANGEBYSCORE zset 0 $half
  ZREVRANGEBYSCORE zset $half 0
  ZRANGEBYLEX lex [m:1 (m:5
  ZREVRANGEBYLEX lex (m:5 [m:1
  ZRANGESTORE out zset 0 $half
  ZRANDMEMBER zset $half WITHSCORES
  ZRANDMEMBER zset -$half
  ZSCAN zset 0 COUNT $n
  ZSCAN zset 0 COUNT $n MATCH *:1*5
  ZADD zset~ $any new:$i
  ZADD new@ <<$k m:$k>>
  ZINCRBY zset~ 2.5 m:$any
  ZREM zset~ m:$i
  ZPOPMIN|ZPOPMAX zset~
  ZPOPMIN zset@ $half
  ZMOVE zset@ new@ MIN COUNT $half
  BZMOVE zset~ new~ MAX 1
  ZMOVEMEMBER zset~ new~ MEMBERS 1 m:$i
  BZPOPMIN|BZPOPMAX zset~ 1
  ZMPOP 1 zset~ MIN COUNT 2
  BZMPOP 1 1 zset~ MAX COUNT 2
  ZREMRANGEBYRANK|ZREMRANGEBYSCORE zset@ 2 $half
  ZREMRANGEBYLEX lex@ [m:1 (m:5
  ZINTER|ZUNION|ZDIFF|ZINTERCARD 2 zset zset2
  ZINTERSTORE|ZUNIONSTORE|ZDIFFSTORE out 2 zset zset2
  ZINTERSTORE|ZUNIONSTORE out 2 set set2`)

const geo = cases(`
  GEOADD geo~ 10.$any 50.5 new:$i
  GEODIST geo m:1 m:$any
  GEOHASH|GEOPOS geo <<m:$k>>
  GEORADIUS|GEORADIUS_RO geo 10.5 50.5 25 km
  GEORADIUSBYMEMBER|GEORADIUSBYMEMBER_RO geo m:1 25 km COUNT 10
  GEOSEARCH geo FROMLONLAT 10.5 50.5 BYRADIUS 25 km ASC WITHCOORD WITHDIST
  GEOSEARCH geo FROMMEMBER m:$any BYBOX 2 2 km
  GEOSEARCHSTORE out geo FROMLONLAT 10.5 50.5 BYBOX 40 40 km`)

const stream = cases(
  `XLEN stream
  XRANGE stream - +
  XRANGE stream 1-$any + COUNT 10
  XREVRANGE stream + -
  XREAD STREAMS stream 0
  XADD stream~ * sensor 1 value v
  XADD stream~ MAXLEN $n * sensor 1 value v
  XDEL stream~ 1-$i
  XDELEX stream~ IDS 1 1-$i
  XTRIM stream@ MAXLEN $half
  XSETID stream~ 2-$i
  XCFGSET stream~ IDMP-DURATION 100
  XIDMPRECORD stream~ producer id:$i 1-$i
  XREADGROUP GROUP g c COUNT 1 STREAMS unread~ >
  XREADGROUP GROUP g c STREAMS unread@ >
  XREADGROUP GROUP g c STREAMS pending 0
  XACK pending~ g 1-$i
  XACKDEL pending~ g IDS 1 1-$i
  XNACK pending~ g FAIL IDS 1 1-$i
  XCLAIM pending~ g d 0 1-$i
  XAUTOCLAIM pending@ g d 0 0 COUNT $half
  XPENDING pending g
  XPENDING pending g - + $n
  XINFO STREAM|GROUPS pending
  XINFO STREAM pending FULL COUNT 0
  XINFO CONSUMERS pending g
  XGROUP CREATE stream~ g:$i 0
  XGROUP CREATECONSUMER unread~ g c:$i
  XGROUP SETID unread g 0
  XGROUP DELCONSUMER pending@ g c
  XGROUP DESTROY pending@ g
  XGROUP|XINFO HELP`,
)

export const collectionSuites: Suite[] = Object.entries({
  hash,
  list,
  set,
  'sorted-set': sortedSet,
  geo,
  stream,
}).map(([group, cases]) => ({ group, fixtures, cases }))
