// vitest lists every index of two buffers that it compares, which takes seconds for a few megabytes.
import { expect } from 'vitest'

// Buffers that differ are left to vitest.
expect.addEqualityTesters([
  (a, b) => (Buffer.isBuffer(a) && Buffer.isBuffer(b) && a.equals(b) ? true : undefined),
])
