/* Which primary a sentinel without state begins with. */
import { expect, test } from 'vitest'
import { chooseAmongAdopted, choosePrimary } from '../../../cli/kubernetes/first-view.ts'
import { RUNNING } from '../../../cli/kubernetes/last-primary.ts'

const pod = (number: number) => ({ host: `d-${number}`, port: 6379 })
const noted = (number: number, since: number) => ({ primary: pod(number), since })
const runs = (number: number) => noted(number, RUNNING)
const empty = { primary: null, since: 0 }

test.each([
  ['a new set', [empty, empty, empty], null, null],
  ['two pods missed a failover', [noted(0, 1), noted(0, 2), noted(2, 3)], pod(2), pod(2)],
  ['a volume is lost', [empty, noted(1, 1), noted(1, 1)], pod(1), pod(1)],
  ['a primary still runs', [noted(0, 9), runs(1), noted(0, 9)], pod(1), pod(1)],
  ['two primaries run', [runs(0), runs(1), runs(1)], pod(1), pod(1)],
  ['a majority runs', [null, runs(1), runs(1)], pod(1), pod(1)],
  ['one of two runs', [null, runs(1)], 'wait', pod(1)],
  ['one is silent', [noted(0, 1), null, noted(1, 2)], 'wait', pod(1)],
  ['most are silent', [noted(0, 1), null, null], 'wait', 'wait'],
  ['all are silent', [null], 'wait', 'wait'],
])('%s', (_, answers, atOnce, afterAMinute) => {
  expect(choosePrimary(answers, 0)).toEqual(atOnce)
  expect(choosePrimary(answers, 60_000)).toEqual(afterAMinute)
})

const copied = (number: number, since: number) => ({
  primary: { host: `r1-${number}.old`, port: 6379 },
  since,
})
const own = [0, 1, 2].map(number => ({ host: `d-${number}.new`, port: 6379 }))

test.each([
  ['the last primary goes on', [copied(0, 1), copied(2, 3), copied(2, 2)], own[2]],
  ['an empty volume never does', [empty, copied(0, 1), empty], own[1]],
  ['there are fewer servers now', [copied(4, 1), copied(4, 2), empty], own[1]],
  ['a silent server may know better', [copied(0, 1), copied(0, 1), null], 'wait'],
  ['a later note of this release counts', [copied(0, 1), { primary: own[1]!, since: 2 }, null], null],
])('with volumes of another release, %s', (_, answers, wanted) => {
  expect(chooseAmongAdopted(answers, own)).toEqual(wanted)
})
