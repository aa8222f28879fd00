/** Loads the code of the query engine with the first index, and its libraries with the first word. */
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import '../../shared/io/typescript-modules.ts'
import { lazyModule } from '../../shared/io/lazy-module.ts'
import type * as Code from '../search/code.ts'
import type { SearchPort } from '../search/search.ts'
import type * as Libraries from './languages.ts'

/** Written in this form, the file becomes a bundle of its own (bundle/programs.ts). */
const LIBRARIES = new URL('./languages.ts', import.meta.url)

export const searchModules: SearchPort = {
  // In this form, it becomes a part of the server's bundle, and shares the modules that are loaded already.
  loadCode: lazyModule<typeof Code>(() => createRequire(import.meta.url)('../search/code.ts')),
  loadLanguages: lazyModule(
    () => (createRequire(LIBRARIES)(fileURLToPath(LIBRARIES)) as typeof Libraries).languages,
  ),
}
