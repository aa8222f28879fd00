import { expect, test } from 'vitest'
import { readCounts } from '../../benchmark/turn/callgrind.ts'

test('a call counts for the function that is called, and compiled code gets its name', () => {
  const dump = [
    ...['events: Ir sysCount sysTime', 'summary: 47 5'],
    ...["fn=0x0000000000001008'2", '0 30', 'cfn=write', 'calls=2 26', '0 10 2 1', '0 1'],
    ...['fn=write', '26 10 2 1', 'fn=clock_gettime@@GLIBC_2.17', '40 6 3'],
  ].join('\n')
  const { byFunction, ...totals } = readCounts(dump, '1000 20 JS:*end /dist/boot.js:1:2\n')
  expect(totals).toEqual({ instructions: 47, systemCalls: 2, clockReads: 3 })
  expect(byFunction.get('JS:*end boot.js:1:2')).toBe(31)
})
