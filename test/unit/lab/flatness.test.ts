// The judge of the soak, on made-up hours with a sample every five seconds.
import { expect, test } from 'vitest'
import { isFlat } from '../../lab/soak/flatness.ts'
import type { Sample } from '../../lab/soak/usage.ts'
import { growthIn } from '../../lab/soak/verdict.ts'

type Curves = Record<string, (minute: number) => number>

const hour = <T>(at: (minute: number) => T): T[] => Array.from({ length: 720 }, (_, n) => at(n / 12))
const tolerance = { amount: 5, share: 0.05 }

const flat: Curves = {
  'a constant': () => 100,
  'a decline': minute => 200 - minute,
  'a warm-up': minute => Math.min(100, 7 * minute),
  'a warm-up that tails off': minute => 100 * (1 - Math.exp(-minute / 8)),
  'a sawtooth': minute => 100 + 30 * (minute % 7),
  'a sawtooth nearly as long as a quarter': minute => 100 + 30 * (minute % 14),
  'one step': minute => (minute < 40 ? 100 : 132),
  'one step in a rise within the tolerance': minute => (minute < 25 ? 100 : 120) + 0.3 * minute,
  'a busy end': minute => (minute < 50 ? 100 : 900),
  'a rise within the tolerance': minute => 100 + 0.3 * minute,
}

const growing: Curves = {
  'a leak': minute => 100 + 0.4 * minute,
  'a leak under a sawtooth': minute => 100 + minute + 30 * (minute % 7),
  'a leak after a high start': minute => (minute < 10 ? 900 : 100 + minute),
  'a leak at every sixth fault': minute => 100 + 3 * Math.floor(minute / 6),
  'a leak that begins late': minute => 100 + 4 * Math.max(0, minute - 35),
  'a leak with a few low samples': minute => (minute % 5 === 0 ? 0 : 100 + minute),
  'a series with a failed measurement': minute => (minute === 50 ? Number.NaN : 100),
}

test.each(Object.keys(flat))('%s is flat', name => {
  expect(isFlat(hour(flat[name]), tolerance)).toBe(true)
})

test.each(Object.keys(growing))('%s is not flat', name => {
  expect(isFlat(hour(growing[name]), tolerance)).toBe(false)
})

test('too few samples are not flat', () => {
  expect([[], [1], [1, 1]].map(samples => isFlat(samples, tolerance))).toEqual([false, false, false])
})

test('the verdict names what has grown', () => {
  const samples = hour<Sample>(minute => ({
    cache: { 'median ms': minute / 5, 'p99 ms': 20 },
    proxy: { 'memory MiB': 80, descriptors: 40 + Math.floor(minute / 6) },
  }))
  expect([...growthIn(samples)]).toEqual([
    'cache is not flat in median ms: 3.3 / 6.3 / 9.3',
    'proxy is not flat in descriptors: 42 / 45 / 47',
  ])
})

test('backups may grow up to their bound', () => {
  const upTo = (most: number) =>
    hour<Sample>(minute => ({ backups: { 'disk MiB': Math.min(most, 30 * minute) } }))
  expect([...growthIn(upTo(1400))]).toEqual([])
  expect([...growthIn(upTo(1500))]).toEqual(['The backups took 1,500 MiB (at most 1,408)'])
})
