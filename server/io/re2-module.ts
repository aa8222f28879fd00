/** Loads the library for regular expressions when a request first has one. */
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import '../../shared/io/typescript-modules.ts'
import { lazyModule } from '../../shared/io/lazy-module.ts'
import type { LoadRe2 } from '../values/load-re2.ts'
import type * as Re2 from './re2.ts'

/** Written in this form, the file becomes a bundle of its own (bundle/programs.ts). */
const FILE = new URL('./re2.ts', import.meta.url)

export const loadRe2: LoadRe2 = lazyModule(
  () => (createRequire(FILE)(fileURLToPath(FILE)) as typeof Re2).RE2JS,
)
