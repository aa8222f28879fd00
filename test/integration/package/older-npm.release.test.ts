/* The README's first command with the older versions of npm. */
import { test } from 'vitest'
import { installAsTold } from './install-as-told.ts'
import { INSTALL_MS } from './npm-projects.ts'

test.concurrent.each([10, 11])(
  "the README's first command works with npm %i",
  async major => {
    await installAsTold(major)
  },
  INSTALL_MS,
)
