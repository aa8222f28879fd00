import { expect, test } from 'vitest'
import { matchGlob } from '../../../shared/bytes/glob.ts'
import { nameMatcher } from '../../../shared/bytes/name-matcher.ts'

const NAMES = ['', 'a', 'ab', 'abc', 'a*', 'a\\', 'ba']

test.each(['', '*', 'a', 'A*', 'a*', 'a**', 'a\\*', 'a\\', 'A?', 'a[b*]', '*a'])(
  '"%s" matches as in bytes',
  pattern => {
    for (const nocase of [false, true]) {
      const expected = NAMES.filter(name =>
        matchGlob(Buffer.from(pattern), 0, pattern.length, Buffer.from(name), 0, name.length, nocase),
      )
      expect(NAMES.filter(nameMatcher(pattern, nocase))).toEqual(expected)
    }
  },
)
