// The cases of the types that came with Redis 8.
import { random } from '../../row.ts'
import { cases, type Fixture, fewer, filled, type Suite, steps } from '../case.ts'
import { wholeValue } from './keys.ts'

const array: Suite = {
  group: 'array',
  fixtures: {
    array: filled('ARINSERT $key', k => [k]),
    sparse: filled('ARMSET $key', k => [k * 1000, `element:${k}`]),
  },
  cases: cases(
    `ARCOUNT|ARLEN|ARNEXT|ARINFO array
    ARINFO sparse FULL
    ARGET array $any
    ARMGET array <<$k>>
    ARGETRANGE|ARSCAN array 0 $half
    ARSCAN sparse 0 1000000000
    ARLASTITEMS array $half
    ARGREP sparse 0 1000000000 EXACT|MATCH element:15
    ARGREP sparse 0 1000000000 GLOB *:1*5
    ARGREP sparse 0 1000000000 RE :1*5
    AROP array 0 $n SUM|MAX|XOR|USED
    ARSET|ARMSET array~ $any v
    ARSET new@ 0 <<e:$k>>
    ARINSERT array~ v
    ARRING array~ $n v
    ARSEEK|ARDEL array~ $i
    ARDELRANGE array@ 2 $half`,
    { line: 'RESTORE-CHUNK chunks@ 0 $reply ; RESTORE-FINISH chunks@ new@', once: 'DUMP array' },
    ...wholeValue('array'),
    ...wholeValue('sparse'),
  ),
}

const doc: Fixture = (key, n) => {
  const array = Array.from({ length: n / 2 }, (_, k) => k)
  const object = Object.fromEntries(array.map(k => [`f${k}`, `v${k}`]))
  return [['JSON.SET', key, '$', JSON.stringify({ array, object, count: 1, flag: true, text: 'a' })]]
}

const json: Suite = {
  group: 'json',
  fixtures: { doc },
  cases: cases(
    `JSON.GET|JSON.RESP doc
    JSON.GET|JSON.MGET|JSON.TYPE doc $.object.f7
    JSON.GET doc $..f7
    JSON.GET doc $.array[?(@<5)]
    JSON.ARRLEN doc $.array
    JSON.ARRINDEX doc $.array -1
    JSON.OBJKEYS|JSON.OBJLEN doc $.object
    JSON.STRLEN doc $.text
    JSON.DEBUG MEMORY doc
    JSON.DEBUG HELP
    JSON.SET|JSON.MSET doc~ $.object.new$i 1
    JSON.MERGE doc~ $.object {"f$i":1}
    JSON.DEL|JSON.FORGET doc~ $.object.f$i
    JSON.ARRAPPEND doc~ $.array 1
    JSON.ARRINSERT doc~ $.array 1 1
    JSON.ARRPOP doc~ $.array
    JSON.ARRPOP doc~ $.array 0
    JSON.ARRTRIM doc@ $.array 1 4
    JSON.CLEAR doc@ $.object
    JSON.NUMINCRBY|JSON.NUMMULTBY|JSON.NUMPOWBY doc~ $.count 1
    JSON.STRAPPEND doc~ $.text "b"
    JSON.TOGGLE doc~ $.flag`,
    { line: 'JSON.SET new@ $ $reply', once: 'JSON.GET doc' },
    ...wholeValue('doc'),
  ),
}

const items = (head: string) => filled(head, k => [`e:${k}`])

const sketches: Suite = {
  group: 'sketches',
  fixtures: {
    bloom: steps('BF.RESERVE $key 0.01 $n', items('BF.MADD $key')),
    cuckoo: steps('CF.RESERVE $key $n', items('CF.INSERT $key ITEMS')),
    cms: steps(
      'CMS.INITBYDIM $key $n 4',
      filled('CMS.INCRBY $key', k => [`e:${k}`, 1]),
    ),
    topk: fewer(100, steps('TOPK.RESERVE $key $n $n 4 0.9', items('TOPK.ADD $key'))),
    digest: steps(
      'TDIGEST.CREATE $key',
      filled('TDIGEST.ADD $key', k => [random(k)]),
    ),
  },
  cases: cases(
    `BF.CARD|BF.DEBUG|BF.INFO bloom
    BF.EXISTS bloom e:$any
    BF.MEXISTS bloom <<e:$k>>
    BF.ADD|BF.MADD bloom~ new:$i
    BF.INSERT new@ ITEMS <<e:$k>>
    BF.RESERVE new@ 0.01 $n
    BF.SCANDUMP bloom 1
    CF.DEBUG|CF.INFO cuckoo
    CF.EXISTS|CF.COUNT cuckoo e:$any
    CF.MEXISTS cuckoo <<e:$k>>
    CF.ADD|CF.ADDNX cuckoo~ new:$i
    CF.INSERT|CF.INSERTNX new@ ITEMS <<e:$k>>
    CF.DEL cuckoo~ e:$i
    CF.COMPACT cuckoo@
    CF.RESERVE new@ $n
    CF.SCANDUMP cuckoo 1
    CMS.INFO cms
    CMS.QUERY cms <<e:$k>>
    CMS.INCRBY cms e:$any 1
    CMS.INITBYDIM new@ $n 4
    CMS.INITBYPROB new@ 0.001 0.01
    CMS.MERGE cms~ 2 cms cms
    TOPK.INFO|TOPK.LIST topk
    TOPK.COUNT|TOPK.QUERY|TOPK.ADD topk e:$any
    TOPK.INCRBY topk e:$any 3
    TOPK.RESERVE new@ 10
    TDIGEST.INFO|TDIGEST.MIN|TDIGEST.MAX digest
    TDIGEST.BYRANK|TDIGEST.BYREVRANK digest $any
    TDIGEST.CDF|TDIGEST.QUANTILE|TDIGEST.RANK|TDIGEST.REVRANK digest 0.$any
    TDIGEST.TRIMMED_MEAN digest 0.1 0.9
    TDIGEST.ADD digest~ 0.$any
    TDIGEST.MERGE new@ 2 digest digest
    TDIGEST.CREATE new@
    TDIGEST.RESET digest@`,
    { line: 'BF.LOADCHUNK new@ 1 $reply', once: 'BF.SCANDUMP bloom 0' },
    { line: 'CF.LOADCHUNK new@ 1 $reply', once: 'CF.SCANDUMP cuckoo 0' },
    ...['bloom', 'cuckoo', 'cms', 'topk', 'digest'].flatMap(wholeValue),
  ),
}

const timeSeries: Suite = {
  group: 'timeseries',
  fixtures: {
    series: steps(
      'TS.CREATE $key DUPLICATE_POLICY LAST',
      filled('TS.MADD', k => ['series', k, k % 97]),
    ),
    labelled: fewer(
      10,
      filled('TS.ADD', k => [`ts:${k}`, 1, k, 'LABELS', 'id', k, 'zone', k % 4], 1),
    ),
  },
  cases: cases(
    `TS.GET|TS.INFO series
    TS.RANGE|TS.REVRANGE series - +
    TS.RANGE series - + AGGREGATION avg 100
    TS.RANGE series $any + COUNT 10
    TS.ADD|TS.MADD series~ 1000000$i 1
    TS.ADD series~ $any 1
    TS.INCRBY|TS.DECRBY series~ 1 TIMESTAMP 1000000$i
    TS.NRANGE|TS.NREVRANGE 2 series series - + COUNT 10
    TS.READ series - MAX_COUNT 10
    TS.ALTER series RETENTION 0
    TS.DEL series@ 2 $half
    TS.CREATE new@ LABELS kind new`,
    {
      line: 'TS.CREATERULE series out AGGREGATION avg 100 ; TS.DELETERULE series out',
      once: 'TS.CREATE out',
    },
    ...wholeValue('series'),
    { line: 'TS.QUERYINDEX id=1', on: 'labelled' },
    { line: 'TS.QUERYLABELS VALUES id FILTER zone=1', on: 'labelled' },
    { line: 'TS.MGET FILTER zone=1', on: 'labelled' },
    { line: 'TS.MRANGE|TS.MREVRANGE - + FILTER zone=1', on: 'labelled' },
    { line: 'TS.MRANGE - + FILTER zone=(1,2) GROUPBY zone REDUCE sum', on: 'labelled' },
  ),
}

const vector = (k: number) => Array.from({ length: 8 }, (_, at) => (random(k * 8 + at) - 0.5).toFixed(3))

/** Without NOTHREAD, Redis searches in a thread that has ended before its CPU time can be read. */
const vectorSet: Suite = {
  group: 'vector-set',
  divisor: 50,
  fixtures: {
    vectors: filled(
      'VADD $key VALUES 8',
      k => [...vector(k), `e:${k}`, 'EF', 20, 'SETATTR', `{"a":${k % 4}}`],
      1,
    ),
  },
  cases: cases(
    `VCARD|VDIM|VINFO|VRANDMEMBER vectors
    VEMB|VGETATTR|VISMEMBER|VLINKS vectors e:$any
    VRANDMEMBER vectors $half
    VRANGE vectors - + $n
    VRANGE vectors [e:$any + 10
    VSIM vectors ELE e:$any NOTHREAD
    VSIM vectors ELE e:$any NOTHREAD FILTER .a==1
    VSIM vectors ELE e:$any NOTHREAD TRUTH
    VSETATTR vectors e:1 {"a":1}
    VADD vectors VALUES 8 ${vector(-1).slice(1).join(' ')} 0.$any new ; VREM vectors new`,
    ...wholeValue('vectors'),
  ),
}

export const newerTypeSuites = [array, json, sketches, timeSeries, vectorSet]
