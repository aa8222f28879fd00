// The statistics of the benchmark, its verdicts, and the report that it makes of them.
import { readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import type { Role } from '../../benchmark/lineup.ts'
import { readOptions } from '../../benchmark/options.ts'
import { demandPageRows, pageTable, withReport } from '../../benchmark/page.ts'
import { report } from '../../benchmark/report.ts'
import type { Result, Series } from '../../benchmark/throughput.ts'
import { judge, ratios, ratioText, spreadOf } from '../../benchmark/verdict.ts'
import { idOf, workloads } from '../../benchmark/workloads.ts'

const around = (middle: number, step: number) => [-2, 1, 0, -1, 2].map(n => middle + n * step)

describe('the spread', () => {
  // Twice the binomial tail: 5 values 6.3 %; 7 values 12.5 % at the second; 11 values 6.5 % at the third.
  test.each([
    [1, 1, 1, 1],
    [5, 1, 3, 5],
    [7, 1, 4, 7],
    [8, 2, 4.5, 7],
    [11, 3, 6, 9],
    [100, 42, 50.5, 59],
  ])('of the numbers up to %i', (count, low, median, high) => {
    expect(spreadOf(Array.from({ length: count }, (_, i) => count - i))).toEqual({ low, median, high })
  })

  test.each([
    [[0.5, 1.09, 2], '2.00 (1.00-3.00)'],
    [[0.92], '2.00 (1.00-3.00)'],
    [[1, 1.11, 1.12], 'too noisy'],
    [[0.9], 'too noisy'],
    [[], 'too noisy'],
  ])('a ratio with the controls %j reads %s', (controls, text) => {
    expect(ratioText(spreadOf([1, 2, 3]), controls)).toBe(text)
  })

  test('a slow round cancels out', () => {
    expect(ratios([1, 5, 1], [2, 10, 2])).toEqual([0.5, 0.5, 0.5])
  })
})

describe('the verdict', () => {
  const quiet = around(1, 0.01)

  test.each([
    ['met', around(0.7, 0.01), quiet, { atMost: 0.8 }],
    ['missed', around(0.9, 0.01), quiet, { atMost: 0.8 }],
    ['met', around(1.2, 0.01), quiet, { atLeast: 1 }],
    ['missed', around(0.9, 0.01), quiet, { atLeast: 1 }],
    ['within the control', around(0.99, 0.001), quiet, { atMost: 1 }],
    ['within the control', around(1.01, 0.001), quiet, { atMost: 1 }],
    ['within the control', around(0.7, 0.01), around(1, 0.1), { atMost: 0.8 }],
    ['within the control', around(0.95, 0.001), around(0.9, 0.001), { atMost: 1 }],
    ['within the control', around(0.95, 0.001), around(1.1, 0.001), { atMost: 1 }],
    ['within the spread', around(0.7, 0.1), quiet, { atMost: 0.8 }],
    ['too few rounds', [0.1, 0.1, 0.1, 0.1], [1, 1, 1, 1], { atMost: 0.8 }],
  ])('%s, case %#', (verdict, measured, controls, bar) => {
    expect(judge(measured, controls, bar).verdict).toBe(verdict)
  })
})

describe('the report', () => {
  function series(name: string, role: Role, cpuUs: number): Series {
    const times = { allUs: cpuUs * 1000, mainThreadUs: cpuUs * 500, userUs: 30_000, systemUs: 10_000 }
    const sample = { ...times, requests: 1000, seconds: cpuUs, p50Us: 50, p99Us: 100 * cpuUs, misses: 0 }
    return { name, role, samples: Array(5).fill(sample) }
  }

  function result(id: string, ours: number, valkey: number, redis: number): Result {
    return {
      workload: workloads.find(workload => idOf(workload) === id)!,
      setup: 'bare',
      series: [
        series('Holdfast', 'subject', ours),
        series('Valkey', 'peer', valkey),
        series('Redis', 'peer', redis),
        series('Valkey', 'control', valkey * 1.02),
      ],
    }
  }

  const text = (results: Result[], isEarlier = false) => report(results, isEarlier).replace(/ +/g, ' ')

  test('holds a row to its bars against the faster peer', () => {
    const shown = text([result('get-p16', 1.8, 4, 2)])
    expect(shown).toContain(
      '| GET, pipeline 16 | 1.80 (1.35 + 0.45) | 4.00 (3.00 + 1.00) | *2.00 (1.50 + 0.50)* | | 0.90 (0.90-0.90) | 2.0 % | <= 0.8 | missed |',
    )
    expect(shown).toContain('| 180 | 400 | *200* | | 0.90 (0.90-0.90) | 2.0 % | <= 1.1 | met |')
    expect(shown).toContain('| bare | standard | CPU per request | <= 0.8 | 0 | 1 |')
  })

  test('takes the peer with more requests per second for TLS', () => {
    expect(text([result('tls-get-p1', 4, 2, 5)])).toContain('| 250 | *500* | 200 | | 0.50 (0.50-0.50) |')
  })

  test('compares the growth with that of the peer', () => {
    const shown = text([result('get-p16', 1.5, 2, 4), result('tenth-of-the-keys-get-p16', 1, 1.6, 1)])
    expect(shown).toContain('| 1.50 | *1.25* | 4.00 | | 1.20 (1.20-1.20) | 0.0 % | <= 1 | missed |')
  })

  test('asks only to be no worse than an earlier commit', () => {
    expect(text([result('get-p16', 1.8, 4, 2)], true)).not.toMatch(/missed|<= 0.8/)
  })

  test('names a row that failed', () => {
    const failed = { ...result('get-p1', 1, 1, 1), series: [], failure: 'it ended' }
    expect(text([failed])).toBe('Not measured: GET, bare: it ended')
  })

  const page = readFileSync(new URL('../../../docs/performance.md', import.meta.url), 'utf8')
  const selected = (...args: string[]) => readOptions(['--write', ...args]).comparison.rows
  const usualRun = () =>
    selected().map(row => ({ ...result(idOf(row.workload), row.setup === 'bare' ? 3 : 1, 4, 2), ...row }))

  test('writes the rows that the page has, and no others', () => {
    const table = pageTable(usualRun())
    const firstColumns = (text: string) => text.match(/^\|[^|]*\|[^|]*/gm)
    expect(firstColumns(table)).toEqual(firstColumns(page.split(/<!--.*-->/)[1]))
    expect(table.replace(/ +/g, ' ').split('\n')).toEqual(
      expect.arrayContaining([
        '| SET | CPU, µs | 1.00 | 2.00 (Redis) | 0.50 (0.50-0.50) | 2.0 % |',
        '| SET, bare | CPU, µs | 3.00 | 2.00 (Redis) | 1.50 (1.50-1.50) | 2.0 % |',
      ]),
    )
  })

  test('writes no page from which a row would vanish', () => {
    expect(() => demandPageRows(selected('--quick'))).toThrow(/lacks: SET, pipeline 16, bare; SET, bare$/)
    const run = usualRun().map(row => (row.workload.tls ? { ...row, failure: 'it ended' } : row))
    expect(() => pageTable(run)).toThrow(/lacks: TLS GET$/)
  })

  test('replaces its own place in the page, and nothing else', () => {
    const written = withReport(withReport(page, 'the first report'), 'the second report')
    expect(written).toBe(withReport(page, 'the second report'))
    expect(written).toContain('the second report')
    expect(written.match(/^## .*/gm)).toEqual(page.match(/^## .*/gm))
    expect(() => withReport('# Performance', 'text')).toThrow('lacks the marks')
  })
})
