/* The choice between a small file and its twin. */
import { expect, test } from 'vitest'
import { choose, examine, MISSING, stamped } from '../../../shared/disk/checked-text.ts'

test('a file without a checksum is believed alone, but not beside a twin that has lost its end too', () => {
  const whole = stamped(['first\nsecond\nthird\n# '], 1)
  const file = examine(whole.slice(0, 13))
  expect(choose('f', file, MISSING).sound).toBe(file)
  expect(choose('f', file, examine(whole.slice(0, 6))).message).toContain('f is damaged: it has no checksum')
})
