// Filters and sketches are data like any other. Most pages of the large ones begin blank.
import { sketchCommands } from '../../support/sketch-commands.ts'
import type { Subject } from '../../unit/keyspace/snapshot-scene.ts'
import { describePagedType } from './paged-contract.ts'

type Request = (string | number)[]

interface Sketch {
  /** The command that creates a value, and the settings of the two values. */
  create: string
  small: Request
  big: Request
  /** Requests about a key; the first one adds `items`. */
  requests(key: string, items: number[]): Request[]
}

function describeSketch(name: string, { create, small, big, requests }: Sketch, bigItems = 5): void {
  const items = ({ random }: Subject, count: number) => Array.from({ length: count }, () => random.below(200))
  describePagedType(name, {
    commands: sketchCommands,
    fill(subject) {
      subject.say(create, 'small', ...small)
      subject.say(create, 'big', ...big)
      subject.say(...requests('small', items(subject, 12))[0])
      subject.say(...requests('big', items(subject, bigItems))[0])
    },
    change(subject, key) {
      const all = requests(key, items(subject, 1 + subject.random.below(6)))
      subject.say(...all[subject.random.below(all.length)])
    },
  })
}

describeSketch('MBbloom--', {
  create: 'BF.RESERVE',
  small: [0.01, 4],
  big: [0.01, 300_000],
  requests: (key, items) => [
    ['BF.MADD', key, ...items],
    ['BF.LOADCHUNK', key, 100 * items[0], 'some bits'],
    ['BF.MEXISTS', key, ...items],
    ['BF.INFO', key],
    ['BF.SCANDUMP', key, 0],
  ],
})

describeSketch('MBbloomCF', {
  create: 'CF.RESERVE',
  small: [4, 'EXPANSION', 2],
  big: [100_000, 'BUCKETSIZE', 3],
  requests: (key, items) => [
    ['CF.INSERT', key, 'ITEMS', ...items],
    ['CF.INSERT', key, 'ITEMS', 'same', 'same'],
    ['CF.ADDNX', key, items[0]],
    ['CF.DEL', key, items[0]],
    ['CF.DEL', key, 'same'],
    ['CF.DEL', key, 'same'],
    ['CF.COMPACT', key],
    ['CF.COUNT', key, items[0]],
    ['CF.SCANDUMP', key, 0],
  ],
})

describeSketch('CMSk-TYPE', {
  create: 'CMS.INITBYDIM',
  small: [8, 3],
  big: [30_000, 3],
  requests: (key, items) => [
    ['CMS.INCRBY', key, ...items.flatMap(item => [item, item])],
    ['CMS.MERGE', key, 2, key, key, 'WEIGHTS', 3, -1 - (items[0] % 2)],
    ['CMS.QUERY', key, ...items],
    ['CMS.INFO', key],
  ],
})

describeSketch('TopK-TYPE', {
  create: 'TOPK.RESERVE',
  small: [4, 3, 2, 0.9],
  big: [30, 10_000, 3, 0.9],
  requests: (key, items) => [
    ['TOPK.ADD', key, ...items],
    ['TOPK.INCRBY', key, ...items.flatMap(item => ['x'.repeat(item), item])],
    ['TOPK.COUNT', key, ...items],
    ['TOPK.LIST', key, 'WITHCOUNT'],
  ],
})

describeSketch(
  'TDIS-TYPE',
  {
    create: 'TDIGEST.CREATE',
    small: ['COMPRESSION', 3],
    big: ['COMPRESSION', 1100],
    requests: (key, items) => [
      ['TDIGEST.ADD', key, ...items],
      ['TDIGEST.ADD', key, items[0] / 7],
      items[0] < 20 ? ['TDIGEST.MERGE', key, 1, 'small'] : ['TDIGEST.RANK', key, ...items],
      items[0] < 5 ? ['TDIGEST.RESET', key] : ['TDIGEST.QUANTILE', key, 0.5],
      ['TDIGEST.INFO', key],
    ],
  },
  6400,
)
