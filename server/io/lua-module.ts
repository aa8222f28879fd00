/** What Lua needs from the outside world: its own code, loaded with the first script, and V8's heap. */

import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import type { Heap } from '../../shared/ports/heap.ts'
import '../../shared/io/typescript-modules.ts'
import { lazyModule } from '../../shared/io/lazy-module.ts'
import type * as Interpreters from '../scripting/lua/index.ts'
import { openHeap } from './heap.ts'

/** Written in this form, the file becomes a bundle of its own (bundle/programs.ts). */
const FILE = new URL('../scripting/lua/index.ts', import.meta.url)
/** The most that the heap may hold while a script allocates, bytes; half of V8's limit if that is less. */
const HEAP_MAX = 1024 * 1024 * 1024

export const luaWorld = {
  loadLua: lazyModule<typeof Interpreters & { heap: Heap }>(() => ({
    ...createRequire(FILE)(fileURLToPath(FILE)),
    heap: openHeap(HEAP_MAX, 1 / 2),
  })),
}
