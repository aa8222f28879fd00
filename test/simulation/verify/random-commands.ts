/*
 * Random requests of the whole command table on a primary, with a check after every few. One replica has other
 * encodings, defaults and another clock; the other reloads its data now and then.
 */
import { keyText } from '../../../shared/replication/verification.ts'
import { Random } from '../../differential/streams/random.ts'
import { type Form, filling, harmless, makeRequest } from '../../integration/security/requests.ts'
import { Trio } from '../quorum/trio.ts'
import { request } from '../world/client.ts'

const OTHER_DIRECTIVES = `hash-max-listpack-entries 2 set-max-listpack-entries 2 set-max-intset-entries 2
  zset-max-listpack-entries 2 list-max-listpack-size 2 list-compress-depth 1 stream-node-max-entries 3
  bf-initial-size 7 cf-initial-size 16 ts-chunk-size-bytes 48 ts-retention-policy 5 ts-duplicate-policy sum`

/**
 * By the group of commands: its keys, and requests that chance seldom gets right. Those before the `|` make
 * the keys; all are sent again with some words changed.
 */
const GROUPS: Record<string, [keys: string, requests?: string]> = {
  string: [
    'string string-large',
    '| MSETEX 1 string a PX 100; DELIFEQ string 10; INCREX string BYFLOAT 0.5 PX 100',
  ],
  bitmap: ['string string-large', '| BITFIELD string OVERFLOW FAIL INCRBY u8 100 1000 SET i5 3 1'],
  hyperloglog: ['hll hll-large', '| PFDEBUG TODENSE hll'],
  list: ['list list-large'],
  set: ['set set-large'],
  'sorted-set': [
    'zset zset-large set',
    `| ZADD new 0 a 0 b 0 c 0 1; ZREMRANGEBYLEX new - [a; ZRANGESTORE new zset 0 1; ZREMRANGEBYLEX zset [0 [a;
    ZRANGESTORE new zset [0 [a BYLEX`,
  ],
  geo: ['zset zset-large', '| GEOSEARCHSTORE new zset-large FROMMEMBER a BYRADIUS 100 km COUNT 3 ANY'],
  hash: [
    'hash hash-large',
    `HPEXPIRE hash 100 FIELDS 2 a 1; HIMPORT PREPARE p a b | HSETEX hash PX 3 FIELDS 1 b 1; HPERSIST hash FIELDS 1 a;
    HIMPORT SET hash p 1 2`,
  ],
  generic: [
    'string list set set-large hash zset stream',
    `EXPIRE list 100; SADD set c d e f g h i j k l m n o p q r s t u v w x y z | SORT set BY nosort STORE new;
    SORT set BY x* ALPHA STORE sorted`,
  ],
  stream: [
    'stream',
    `| XADD stream MAXLEN ~ 3 * a b; XADD stream IDMP a b * a b; XREADGROUP GROUP a b COUNT 1 STREAMS stream >;
    XREADGROUP GROUP a 1 NOACK STREAMS stream >; XREADGROUP GROUP a 2 CLAIM 1 COUNT 2 STREAMS stream >;
    XCLAIM stream a b 0 1 2; XCLAIM stream a 3 1000 1; XAUTOCLAIM stream a 100 1 0; XACK stream a 1; XDEL stream 2;
    XNACK stream a FAIL IDS 1 2; XACKDEL stream a DELREF IDS 1 3; XIDMPRECORD stream a 1 3-0; XGROUP SETID stream a 2;
    XGROUP DELCONSUMER stream b b; XSETID stream 100; XREADGROUP GROUP a a STREAMS stream 0`,
  ],
  array: ['k', 'ARSET k 0 a b 1 0.5; ARSET k 1000 a'],
  json: [
    'k',
    `JSON.SET k $ {"a":[1,2,3],"b":"x","c":true,"d":0.1} | JSON.STRAPPEND k $.b "y"; JSON.MSET k $.d 1e3;
    JSON.ARRINSERT k $.a 0 1; JSON.ARRPOP k $.a; JSON.MERGE k $ {"b":null}`,
  ],
  module: [
    'k',
    `VADD k VALUES 2 1 0 a; VADD k VALUES 2 1 3 b SETATTR {} | VADD new REDUCE 1 VALUES 2 1 0.5 a;
    VADD new VALUES 2 1 -1 b BIN; VSETATTR k a {"a":1}`,
  ],
  bf: ['k', 'BF.RESERVE k 0.01 2 | BF.RESERVE new 0.1 3'],
  cf: ['k', 'CF.RESERVE k 4; CF.INSERT k ITEMS a b 1 2 3 a a'],
  cms: ['k', 'CMS.INITBYDIM k 3 2 | CMS.INITBYPROB new 0.5 0.5; CMS.MERGE k 1 k WEIGHTS 2'],
  topk: ['k', 'TOPK.RESERVE k 2 2 2 0.5'],
  tdigest: ['k', 'TDIGEST.CREATE k COMPRESSION 2; TDIGEST.ADD k 1 2 3 0.5 | TDIGEST.MERGE new 1 k'],
  timeseries: [
    'k means',
    'TS.CREATE k; TS.CREATE means; TS.CREATERULE k means AGGREGATION avg 2; TS.ADD k 1 1 | TS.ADD new * 1',
  ],
  scripting: [
    'set',
    `| EVAL redis.call('SET','new',redis.call('SPOP','set')..redis.call('TIME')[2]) 0; FUNCTION DELETE a;
    FUNCTION LOAD #!lua\tname=a\nredis.register_function('a',function()end)`,
  ],
  search: [
    'hash',
    `FT.CREATE a SCHEMA a TEXT; FT.ALIASUPDATE c a | FT.ALIASDEL c;
    FT.ADD a new 1 REPLACE FIELDS a b; FT.DEL a hash DD; FT.ALTER a SCHEMA ADD 1 TAG;
    FT._ALTERIFNX a SCHEMA ADD 2 TAG; _FT._ALTERIFNX a SCHEMA ADD 3 TAG`,
  ],
  suggestion: ['k', 'FT.SUGADD k a 1'],
}

const NUMBERS = '0 1 1 1 1 2 2 3 -1 0.5 100 1000'.split(' ')
const TEXTS = {
  json: '$ $..* $.a $.d . 1 "a" [1] {"a":-0.0}',
  stream: 'a a a b b * > $ 2-0',
  other: 'a a b * - +',
}
const RESTORES = `local payload = redis.call('DUMP', KEYS[1])
  redis.call('RESTORE', 'restored', ARGV[1], payload, 'REPLACE')
  redis.call('RESTORE-ASKING', 'asked', ARGV[1], payload, 'REPLACE')
  redis.call('RESTORE-CHUNK', 'chunks', 0, payload)
  redis.call('RESTORE-FINISH', 'chunks', 'new', 'REPLACE')`
const BATCH = 12

const requestsIn = (text = '') =>
  text
    .split(';')
    .map(line => line.trim().split(' '))
    .filter(([name]) => name !== '')

/** Returns the differences, each with the requests that have led to it, and the writes that never succeeded. */
export function runRandomCommands(seed: number, timesEach: number) {
  const random = new Random(seed)
  const trio = new Trio('enable-debug-command yes\nappendonly no\nsave ""')
  const { world, servers } = trio
  const [primary, other, reloading] = servers
  const configured = trio.ask(other, `CONFIG SET ${OTHER_DIRECTIVES.replace(/\s+/g, ' ')}`)
  if (configured !== '+OK') throw new Error(configured)
  other.skewMs = seed % 2 === 0 ? -5000 : 5000
  const client = trio.connect(primary)
  const send = (requests: string[][]): void => {
    client.write(requests.map(request).join(''))
    world.runUntil(() => client.replies.length === requests.length)
    client.replies.length = 0
  }
  const differences = (): string[] => {
    const { checks } = primary.node.verifier
    const number = checks.ask()
    world.runUntil(() => !checks.isRunning)
    return checks
      .progressOf(number)
      .members.flatMap(each =>
        each.group === 0 && each.differences.length === 0
          ? []
          : `${each.address} ${each.reason ?? each.differences.map(keyText)}`,
      )
  }
  /** Nothing blocks in a transaction or a script. */
  const wrapped = (words: string[], blocks: boolean): string[][] => {
    if (random.chance(0.1)) return [['EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...words]]
    return blocks || random.chance(0.1) ? [['MULTI'], words, ['EXEC']] : [words]
  }
  const found: string[] = []
  const forms = harmless.filter(({ words }) => !/^(HELLO|PROXY|CONFIG RESETSTAT)/.test(words.join(' ')))
  for (const [group, own] of Map.groupBy(forms, (form: Form) => form.group)) {
    const [names, text = ''] = GROUPS[group] ?? GROUPS.generic
    const keys = names.split(' ')
    const words = {
      keys: [...keys, ...keys, 'new'],
      texts: (TEXTS[group] ?? TEXTS.other).split(' '),
      numbers: NUMBERS,
    }
    const setup = [
      ...filling().filter(each => keys.some(key => each.includes(key))),
      ...requestsIn(text.split('|')[0]),
    ]
    const varied = (word: string): string =>
      NUMBERS.includes(word) && random.chance(0.3) ? random.pick(NUMBERS) : word
    const makers = [
      ...own.flatMap(form =>
        Array(form.writes ? 4 : 1).fill(() => wrapped(makeRequest(form, words, random), form.blocks)),
      ),
      ...requestsIn(text.replace('|', ';')).flatMap(each =>
        Array(2).fill(() => wrapped(each.map(varied), false)),
      ),
      () => [['PEXPIRE', random.pick(words.keys), random.pick(NUMBERS)]],
      () => [['COPY', random.pick(keys), 'new', 'REPLACE']],
      () => [['EVAL', RESTORES, '1', random.pick(keys), random.pick(NUMBERS)]],
    ]
    const left = Array.from({ length: timesEach }, () => makers).flat()
    while (left.length > 0) {
      const sent: string[] = []
      send([['SELECT', '0'], ['FLUSHALL'], ...setup])
      for (let batch = 0; batch < 3; batch++) {
        const requests = Array.from({ length: Math.min(BATCH, left.length) }, () =>
          left.splice(random.integer(0, left.length - 1), 1)[0](),
        ).flat()
        sent.push(...requests.map(each => each.join(' ').replace(RESTORES, '<restores>')))
        send(requests)
        if (random.chance(0.3)) trio.ask(reloading, 'DEBUG RELOAD')
        const differing = differences()
        if (differing.length === 0) continue
        found.push(`${group}: ${differing.join(', ')} after ${sent.join('; ')}`)
        break
      }
    }
  }
  found.push(...world.trace.filter(line => line.includes('CRITICAL')))
  const stats = trio.ask(primary, 'INFO commandstats')
  const hasSucceeded = ({ words }: Form): boolean => {
    const line = stats.split(`cmdstat_${words.join('|').toLowerCase()}:`)[1] ?? ''
    const [, calls, failed] = /^calls=(\d+).*failed_calls=(\d+)/.exec(line) ?? []
    return Number(calls) > Number(failed)
  }
  return {
    found,
    refused: forms.filter(form => form.writes && !hasSucceeded(form)).map(({ words }) => words.join(' ')),
  }
}
