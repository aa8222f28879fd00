/** The settings of a Bloom or Cuckoo filter whose command names none. */

import { parseDouble } from '../../../shared/bytes/double.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { directive, type Kind, Refusal } from '../../../shared/config/directive.ts'
import { integer, oneLine } from '../../../shared/config/kinds.ts'

/** The most items that a new filter may be sized for. */
export const CAPACITY_MAX: number = 2 ** 30
export const EXPANSION_MAX = 32_768
/** A higher error rate counts as this one. */
export const ERROR_RATE_MAX = 0.25

const errorRate: Kind = {
  word: 'number',
  many: false,
  parse([text]) {
    const rate = parseDouble(latin1Bytes(text!), 0, text!.length)
    if (!(rate > 0 && rate < 1)) return new Refusal('argument must be a number between 0 and 1')
    return [String(Math.min(rate, ERROR_RATE_MAX))]
  },
  number: value => Number(value[0]),
  lines: (value, initial) => oneLine(value[0]!, value, initial),
}

export const filters = [
  directive({
    name: 'bf-error-rate',
    kind: errorRate,
    default: '0.01',
    about: 'the share of false positives of a new Bloom filter; at most 0.25 takes effect',
  }),
  directive({
    name: 'bf-initial-size',
    kind: integer(1, CAPACITY_MAX),
    default: '100',
    about: 'the items that the first layer of a new Bloom filter takes',
  }),
  directive({
    name: 'bf-expansion-factor',
    kind: integer(0, EXPANSION_MAX),
    default: '2',
    about: 'how much larger each further layer of a new Bloom filter is; with 0 it has only one',
  }),
  directive({
    name: 'cf-initial-size',
    kind: integer(2, CAPACITY_MAX),
    default: '1024',
    about: 'the slots in the first layer of a new Cuckoo filter; at least twice `cf-bucket-size`',
  }),
  directive({
    name: 'cf-bucket-size',
    kind: integer(1, 255),
    default: '2',
    about: 'the slots in a bucket of a new Cuckoo filter',
  }),
  directive({
    name: 'cf-max-iterations',
    kind: integer(1, 65_535),
    default: '20',
    about: 'the fingerprints that a new Cuckoo filter moves for one item, before it adds a layer',
  }),
  directive({
    name: 'cf-expansion-factor',
    kind: integer(0, EXPANSION_MAX),
    default: '1',
    about: 'how much larger each further layer of a new Cuckoo filter is; with 0 it has only one',
  }),
  directive({
    name: 'cf-max-expansions',
    kind: integer(1, 65_536),
    default: '32',
    about: 'a Cuckoo filter with this many layers takes no more items',
  }),
]
