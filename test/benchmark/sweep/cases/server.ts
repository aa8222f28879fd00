// The cases of commands that are not about a type.
import { cases, filled, type Suite } from '../case.ts'
import { fixtures } from './fixtures.ts'

const connection = cases(
  `PING|RESET
  ECHO $value
  HELLO 2
  SELECT 0
  AUTH default any
  CLIENT GETNAME|GETREDIR|HELP|ID|INFO|LIST|TRACKINGINFO|UNPAUSE
  CLIENT CAPA redirect
  CLIENT IMPORT-SOURCE|NO-EVICT|NO-TOUCH OFF
  CLIENT KILL ID 99999999
  CLIENT UNBLOCK 99999999
  CLIENT PAUSE 0 WRITE ; CLIENT UNPAUSE
  CLIENT QUORUM DEFAULT
  CLIENT REPLY ON
  CLIENT SETINFO LIB-NAME sweep
  CLIENT SETNAME sweep
  CLIENT TRACKING ON ; CLIENT TRACKING OFF`,
  { line: 'CLIENT CACHING YES', before: 'CLIENT TRACKING ON OPTIN' },
)

const transactions = cases(`
  MULTI ; INCR out ; INCR out ; EXEC
  MULTI ; <<INCR out ;>> EXEC
  MULTI ; DISCARD
  WATCH <<key:$k>> ; UNWATCH`)

const pubsub = cases(
  `SUBSCRIBE c ; UNSUBSCRIBE c
  PSUBSCRIBE c* ; PUNSUBSCRIBE c*
  SSUBSCRIBE c ; SUNSUBSCRIBE c
  PUBSUB HELP|NUMPAT`,
  { line: 'PUBLISH c $value', listener: 'SUBSCRIBE c', batch: 8 },
  { line: 'PUBLISH c:1 message', listener: 'SUBSCRIBE <<c:$k>>' },
  { line: 'PUBLISH pattern:1:x message', listener: 'PSUBSCRIBE <<pattern:$k:*>>' },
  { line: 'SPUBLISH c:1 message', listener: 'SSUBSCRIBE <<c:$k>>' },
  { line: 'PUBSUB CHANNELS c:1*', listener: 'SUBSCRIBE <<c:$k>>' },
  { line: 'PUBSUB NUMSUB <<c:$k>>', listener: 'SUBSCRIBE <<c:$k>>' },
  { line: 'PUBSUB SHARDCHANNELS', listener: 'SSUBSCRIBE <<c:$k>>' },
  { line: 'PUBSUB SHARDNUMSUB <<c:$k>>', listener: 'SSUBSCRIBE <<c:$k>>' },
)

const script = `SCRIPT LOAD 'return redis.call("GET", KEYS[1])'`
const library = `FUNCTION LOAD REPLACE '#!lua name=lib
redis.register_function{function_name="f", flags={"no-writes"},
callback=function(keys) return redis.call("GET", keys[1]) end}'`

const scripting = cases(
  `EVAL|EVAL_RO 'return 1' 0
  EVAL 'return redis.call("LRANGE", KEYS[1], 0, -1)' 1 list
  EVAL 'for k = 1, $n do redis.call("HGET", KEYS[1], "f:" .. k) end' 1 hash
  EVAL 'return #cjson.decode(cjson.encode(redis.call("LRANGE", KEYS[1], 0, -1)))' 1 list
  SCRIPT|FUNCTION HELP
  ${script}
  ${script} ; SCRIPT FLUSH SYNC`,
  { line: 'SCRIPT DEBUG NO', batch: 1 },
  { line: 'EVALSHA|EVALSHA_RO $reply 1 out', once: script },
  { line: 'SCRIPT EXISTS|SHOW $reply', once: script },
  { line: 'FCALL|FCALL_RO f 1 out', once: library },
  { line: 'FUNCTION DUMP|LIST|STATS', once: library },
  { line: 'FUNCTION RESTORE $reply REPLACE', once: `${library} ; FUNCTION DUMP` },
  { line: `${library} ; FUNCTION DELETE lib` },
  { line: `${library} ; FUNCTION FLUSH SYNC` },
)

const slowCommand = {
  once: 'CONFIG SET latency-monitor-threshold 1 ; DEBUG SLEEP 0.02 ; CONFIG SET latency-monitor-threshold 0',
}
const slowLog = {
  once: `SLOWLOG RESET ; CONFIG SET slowlog-log-slower-than 0 ; ${'PING ; '.repeat(10)}CONFIG SET slowlog-log-slower-than 10000`,
}

const server = cases(
  `ACL|COMMAND|COMMANDLOG|CONFIG|DEPLOYMENT|HOTKEYS|LATENCY|MEMORY|MODULE|QUORUM|SITE|SLOWLOG HELP
  ACL CAT|GENPASS|LIST|LOG|ROLES|USERS|WHOAMI
  ACL CAT read
  ACL DRYRUN default GET k
  ACL GETUSER default
  ACL SETROLE r ~app:* +@read ; ACL GETROLE r ; ACL DELROLE r
  ACL SETUSER u on >secret ~app:* +@read -keys ; ACL DELUSER u
  COMMAND|INFO|LASTSAVE|LOLWUT|ROLE|TIME
  COMMAND COUNT|DOCS|LIST
  COMMAND DOCS|INFO GET
  COMMAND GETKEYS|GETKEYSANDFLAGS MSET a 1 b 2
  COMMAND LIST FILTERBY PATTERN z*
  COMMANDLOG LEN|RESET slow
  SLOWLOG LEN|RESET
  CONFIG GET maxmemory
  CONFIG GET *
  CONFIG SET maxmemory-samples 5
  INFO EVERYTHING|MEMORY|REPLICATION
  LATENCY CLIENTS
  LATENCY HISTOGRAM info
  CONFIG RESETSTAT
  HOTKEYS START METRICS 1 CPU ; HOTKEYS STOP ; HOTKEYS GET ; HOTKEYS RESET
  MEMORY DOCTOR|MALLOC-STATS|PURGE|STATS
  MODULE LIST
  REPLCONF listening-port 1
  REPLICAOF|SLAVEOF NO ONE`,
  { line: 'CONFIG REWRITE', batch: 4 },
  { line: 'SLOWLOG GET 10', ...slowLog },
  { line: 'COMMANDLOG GET 10 slow', ...slowLog },
  { line: 'LATENCY GRAPH|HISTORY command', ...slowCommand },
  { line: 'LATENCY DOCTOR|LATEST|RESET', ...slowCommand },
  { line: 'SWAPDB 0 1 ; SWAPDB 0 1', on: 'keys' },
  { line: 'INFO KEYSPACE', on: 'keys' },
  { line: 'DEBUG DIGEST', on: 'keys' },
  { line: 'SAVE', on: 'keys', batch: 1 },
)

const cluster: Suite = {
  group: 'cluster',
  fixtures: { slot: filled('MSET', k => [`{a}${k}`, k]) },
  cases: cases(
    `ASKING|READONLY|READWRITE
    CLUSTER BUMPEPOCH|GETSLOTMIGRATIONS|HELP|INFO|LINKS|MYID|MYSHARDID|NODES|SHARDS|SLOTS
    CLUSTER KEYSLOT key:$any
    CLUSTER SLOT-STATS ORDERBY key-count LIMIT 10`,
    { line: 'CLUSTER COUNT-FAILURE-REPORTS|REPLICAS|SLAVES $reply', once: 'CLUSTER MYID' },
    { line: 'CLUSTER COUNTKEYSINSLOT 15495', on: 'slot' },
    { line: 'CLUSTER GETKEYSINSLOT 15495 $n', on: 'slot' },
    { line: 'CLUSTER FLUSHSLOT 15495 SYNC', on: 'slot', flushes: true },
    ...cases(`
      CLUSTER SAVECONFIG
      CLUSTER SETSLOT 1 STABLE
      CLUSTER DELSLOTS 1 ; CLUSTER ADDSLOTS 1
      CLUSTER DELSLOTSRANGE 1 100 ; CLUSTER ADDSLOTSRANGE 1 100`).map(each => ({ ...each, batch: 1 })),
  ),
}

export const serverSuites: Suite[] = [
  ...Object.entries({ connection, transactions, pubsub, scripting, server }).map(([group, cases]) => ({
    group,
    fixtures,
    cases,
  })),
  cluster,
]
