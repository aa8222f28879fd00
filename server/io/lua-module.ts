/** What Lua needs from the outside world: its own code, loaded with the first script, and V8's heap. */
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import '../../shared/io/typescript-modules.ts'
import type * as Interpreters from '../scripting/lua/index.ts'
import type { Heap } from '../scripting/lua/runtime/memory.ts'

/** Written in this form, the file becomes a bundle of its own (bundle/programs.ts). */
const FILE = new URL('../scripting/lua/index.ts', import.meta.url)
/** The most that the heap may hold while a script allocates, bytes; half of V8's limit if that is less. */
const HEAP_MAX = 1024 * 1024 * 1024

function openHeap(): Heap {
  const { getHeapStatistics, setFlagsFromString } = process.getBuiltinModule('node:v8')
  const limit = Math.min(HEAP_MAX, getHeapStatistics().heap_size_limit / 2)
  let collect: ((options: object) => void) | undefined
  return {
    limit,
    used: () => getHeapStatistics().used_heap_size,
    collect(shrinks) {
      if (collect === undefined) {
        // The flag gives `gc` to the contexts that are made while it is set.
        setFlagsFromString('--expose-gc')
        collect = process.getBuiltinModule('node:vm').runInNewContext('gc') as (options: object) => void
        setFlagsFromString('--no-expose-gc')
      }
      collect({ type: 'major', execution: 'sync', flavor: shrinks ? 'last-resort' : 'regular' })
    },
  }
}

let loaded: (typeof Interpreters & { heap: Heap }) | undefined

export const luaWorld = {
  loadLua: () =>
    (loaded ??= { ...(createRequire(FILE)(fileURLToPath(FILE)) as typeof Interpreters), heap: openHeap() }),
}
