/** Requests for a value of each type that Redis 8 added. All keys are in the slot of `{b}`. */

export const NEW_VALUES = [
  'FT.CREATE index ON JSON PREFIX 1 {b}json SCHEMA $.tag AS tag TAG',
  'JSON.SET {b}json $ {"tag":"x","n":1.0}',
  `JSON.SET {b}json-long $ {"list":[${'"element",'.repeat(7000)}0]}`,
  'BF.RESERVE {b}bloom 0.01 20000',
  'CF.ADD {b}cuckoo first',
  'CMS.INITBYDIM {b}counts 100 3',
  'TOPK.RESERVE {b}top 2 4 2 0.9',
  'TDIGEST.CREATE {b}digest',
  'VADD {b}vectors VALUES 3 1 0 0 first',
  'ARSET {b}array 1000000 far',
  'TS.CREATE {b}series LABELS room kitchen',
  'TS.CREATE {b}means',
  'TS.CREATERULE {b}series {b}means AGGREGATION avg 10',
]

/** Changes each of them. */
export function changesOfValues(n: number): string[] {
  return [
    'JSON.NUMINCRBY {b}json $.n 1',
    `JSON.ARRAPPEND {b}json-long $.list ${n}`,
    `BF.ADD {b}bloom item${n}`,
    `CF.ADD {b}cuckoo item${n}`,
    `CMS.INCRBY {b}counts item${n} 2`,
    `TOPK.ADD {b}top item${n % 7}`,
    `TDIGEST.ADD {b}digest ${n}`,
    `VADD {b}vectors VALUES 3 ${n % 5} ${n % 3} 1 item${n}`,
    `ARINSERT {b}array item${n}`,
    `TS.ADD {b}series ${n + 1} ${n % 9}`,
  ]
}
