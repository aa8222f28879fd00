// Which rows and parts the command line of the benchmark selects.
import { expect, test } from 'vitest'
import { parts, readOptions } from '../../benchmark/options.ts'
import { idOf, workloads } from '../../benchmark/workloads.ts'

const read = (line: string) => readOptions(line.split(' ').filter(Boolean))
const rows = (line: string) => read(line).comparison.rows.map(row => `${row.setup} ${idOf(row.workload)}`)

test('every row has a name of its own', () => {
  expect(new Set(workloads.map(idOf)).size).toBe(workloads.length)
})

test('by default the comparison runs as an appliance, and its standard rows also bare', () => {
  expect(read('').only).toEqual([])
  expect(rows('')).toEqual(expect.arrayContaining(['appliance cache-p1', 'appliance get-p1', 'bare get-p1']))
  expect(rows('')).not.toContain('bare cache-p1')
  expect(rows('--quick')).toEqual(rows('').filter(row => row.startsWith('appliance')))
  expect(rows('--setup bare')).toContain('bare cache-p1')
})

test('rows are chosen by their first words', () => {
  expect(rows('--rows get-p1')).toEqual(['appliance get-p1', 'bare get-p1'])
  expect(rows('--commands LRANGE-600 --setup bare')).toEqual(['bare lrange-600-p16', 'bare lrange-600-p1'])
})

test('parts', () => {
  expect(read('--only cluster --quick')).toMatchObject({
    only: ['cluster'],
    rounds: 2,
    comparison: { rows: [] },
  })
  expect(read('--only all').only).toEqual(parts)
  expect(rows('--only request-path --quick')).toContain('bare ping-each-5-ms-p1')
  expect(rows('--only appending')).toContain('appliance set-ex-p16')
})

test.each([
  ['--rows get,gte', "--rows does not know 'gte'"],
  ['--only speed', "--only does not know 'speed'"],
  ['--setup naked', "--setup does not know 'naked'"],
  ['--rounds 0', '--rounds takes a whole number'],
  ['--keys 1e9', '--keys takes a whole number'],
  ['--scale x', '--scale takes a number'],
  ['--only gc --against HEAD', 'need the part throughput'],
  ['--write --against HEAD', 'not --against'],
])('%s is refused', (line, why) => {
  expect(() => read(line)).toThrow(why)
})
