/* Sizes, durations and moments as people type them. */
import { afterEach, expect, test, vi } from 'vitest'
import { bytes, seconds, unixSeconds } from '../../../cli/core/flags/flags.ts'
import { readTime } from '../../../cli/core/flags/times.ts'
import { plainArguments } from '../../../cli/jobs/settings/values.ts'
import { directives } from '../../../server/config/table.ts'

afterEach(() => void vi.unstubAllEnvs())

test.each([
  ['maxmemory', '4 GB', '4GB'],
  ['maxmemory', '4g', '4g'],
  ['maxmemory', '1.5g', '1500000000'],
  ['maxmemory', '1.5gb', '1536mb'],
  ['maxmemory', '512MiB', '512mb'],
  ['MaxMemory', '2Gi', '2gb'],
  ['maxmemory', '1 terabyte', '1024gb'],
  ['maxmemory-clients', '5%', '5%'],
  ['commandlog-reply-larger-than', '1 KiB', '1kb'],
  ['set-max-listpack-value', '1kb', '1024'],
  ['timeout', '90 min', '5400'],
  ['timeout', '1 hour 30 minutes', '5400'],
  ['lua-time-limit', '1.1s', '1100'],
  ['slowlog-log-slower-than', '10ms', '10000'],
  ['slowlog-log-slower-than', '-1', '-1'],
  ['lfu-decay-time', '2h', '120'],
  ['backup-retention', '7 days', '7d'],
  ['backup-retention', '1h30m', '90m'],
  ['save', '15 min 1 1h 10', '900 1 3600 10'],
  ['client-output-buffer-limit', 'pubsub 1 MiB 0.5mb 1m', 'pubsub 1048576 524288 60'],
  ['requirepass', '4 GB', '4 GB'],
])('%s %s', (name, typed, plain) => {
  expect(plainArguments(name, [typed]).join(' ')).toBe(plain)
  expect(plainArguments(name, typed.split(' ')).join(' ')).toBe(plain)
})

test('every default stays as it is', () => {
  for (const { name, initial } of directives) expect(plainArguments(name, initial)).toEqual(initial)
})

test.each([
  ...['1,5gb', '1.5', '4 gbit', '-1gb', '0.0001kb', '1 000', '5min'].map(text => [
    'maxmemory',
    text,
    'a size',
  ]),
  ...['1M', '1 month', '1h30', '1:30', '5m5m', '1gb'].map(text => ['backup-retention', text, 'a time']),
  ['timeout', '500ms', 'only whole seconds'],
])('%s %s is refused', (name, typed, why) => {
  expect(() => plainArguments(name, [typed])).toThrow(`${name} takes ${why}`)
})

test('flags', () => {
  expect(['0.5', '500ms', '2 min'].map(seconds)).toEqual([0.5, 0.5, 120])
  expect(['0', '1 MiB'].map(bytes)).toEqual([0, 2 ** 20])
  expect(['5', '1970-01-01 00:01Z'].map(unixSeconds)).toEqual([5, 60])
})

function inBerlin(text: string): number {
  vi.stubEnv('TZ', 'Europe/Berlin')
  return readTime(text, Date.parse('2026-03-29T14:00Z'))
}

test.each([
  ['1h30m ago', '03-29T12:30'],
  ['An hour and 5 minutes ago', '03-29T12:55'],
  ['yesterday 14:30', '03-28T13:30'],
  ['Yesterday at 12 AM', '03-27T23:00'],
  ['noon yesterday', '03-28T11:00'],
  ['2:30pm', '03-29T12:30'],
  ['9:30', '03-29T07:30'],
  ['2026-03-01 2:30 +0100', '03-01T01:30'],
  ['01 Mar 2026 14:30:05.123', '03-01T13:30:05.123'],
  ['Sun Mar  1 14:30:05 UTC 2026', '03-01T14:30:05'],
  ['Sun Mar  1 02:30:05 PM UTC 2026', '03-01T14:30:05'],
  ['Sun Mar 1 14:30:05 2026 +0200', '03-01T12:30:05'],
  ['Sun, 01 Mar 2026 14:30:05 GMT', '03-01T14:30:05'],
  ['Sun 2026-03-01 14:30:05 UTC', '03-01T14:30:05'],
  ['Mar 01 14:30:05', '03-01T13:30:05'],
  ['March 1, 2026 2:30 pm UTC', '03-01T14:30'],
])('the moment %s', (text, utc) => expect(inBerlin(text)).toBe(Date.parse(`2026-${utc}Z`)))

test.each([
  ['3:30', 'may be 2026-03-29T01:30:00.000Z or 2026-03-29T13:30'],
  ['2025-10-26 02:30', 'may be 2025-10-26T00:30:00.000Z or 2025-10-26T01:30'],
  ...[
    '02:30',
    'Fri 14:30',
    'Fri 2 pm',
    '03/01/2026 14:30',
    '2026-03-01',
    '14:30pm',
    '14:30 CST',
    '10m',
    '10 ago',
  ].map(text => [text, 'is not a time']),
])('the moment %s is refused', (text, why) => expect(() => inBerlin(text)).toThrow(why))
