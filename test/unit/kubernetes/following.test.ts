/* Whether a pod without a note follows the outside server, and what a sentinel makes of one that does. */
import { expect, test } from 'vitest'
import { choosePrimary } from '../../../cli/kubernetes/first-view.ts'
import { phaseOf, type Testimony } from '../../../cli/kubernetes/follow/following.ts'
import { RUNNING } from '../../../cli/kubernetes/last-primary.ts'

const WORDS: Record<string, Testimony> = { t: 'taken over', f: 'follows', b: 'blank', '-': 'silent' }
const heard = (letters: string): Testimony[] => [...letters].map(letter => WORDS[letter]!)

test.each([
  ['a new release', 'bbb', 'bb-', 'follows'],
  ['a pod restarts while another follows', 'b-f', '---', 'follows'],
  ['the takeover has begun', 'ftb', 'bbb', 'taken over'],
  ['only a sentinel remembers', 'bbb', 'bbt', 'taken over'],
  ['a silent server may have the data', 'bb-', 'bbb', 'unknown'],
  ['silent sentinels may remember', 'bbb', 'b--', 'unknown'],
])('%s', (_, servers, sentinels, phase) => {
  expect(phaseOf(heard(servers), heard(sentinels))).toBe(phase)
})

test('a sentinel never monitors the outside server, even if the values no longer name it', () => {
  const follower = { primary: { host: 'outside/redis', port: 6379 }, since: RUNNING }
  const turned = { primary: { host: 'd-0', port: 6379 }, since: RUNNING }
  expect(choosePrimary([follower, follower, { primary: null, since: 0 }], 60_000)).toBe('wait')
  expect(choosePrimary([follower, follower, turned], 0)).toEqual(turned.primary)
})
