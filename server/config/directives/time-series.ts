/** The settings of a new time series, where the command that creates it names none. */
import { directive, type Kind, Refusal } from '../../../shared/config/directive.ts'
import { integer, LONG_MAX, oneOf, text } from '../../../shared/config/kinds.ts'

const sizes = integer(48, 1_048_576)

const chunkSize: Kind = {
  ...sizes,
  parse(argv, before, first) {
    const size = sizes.parse(argv, before, first)
    return size instanceof Refusal || Number(size[0]) % 8 === 0
      ? size
      : new Refusal('must be a multiple of 8')
  },
}

const difference = text({
  check: value => (/^\d{1,100}(\.\d+)?$/.test(value) ? null : 'must be a decimal number of at least 0'),
})

export const timeSeries = [
  directive({
    name: 'ts-retention-policy',
    kind: integer(0, LONG_MAX),
    default: '0',
    about: 'the default `RETENTION` of a [time series](types/time-series.md), in ms; 0 keeps all samples',
  }),
  directive({
    name: 'ts-chunk-size-bytes',
    kind: chunkSize,
    default: '4096',
    about: 'the default `CHUNK_SIZE` of a time series',
  }),
  directive({
    name: 'ts-duplicate-policy',
    kind: oneOf(['block', 'first', 'last', 'min', 'max', 'sum']),
    default: 'block',
    about: 'the default `DUPLICATE_POLICY` of a time series',
  }),
  directive({
    name: 'ts-ignore-max-time-diff',
    kind: integer(0, LONG_MAX),
    default: '0',
    about: 'the default first argument of `IGNORE` for a time series, in ms',
  }),
  directive({
    name: 'ts-ignore-max-val-diff',
    kind: difference,
    default: '0',
    about: 'the default second argument of `IGNORE` for a time series',
  }),
]
