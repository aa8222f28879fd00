/**
 * Changes defaults of V8. boot.ts imports this file before all others, so that the flags apply while their
 * modules are evaluated.
 *
 * V8 rejects compiled code that was cached under other flags, also the code that Node brings for its own
 * modules. So those that every start needs are loaded first; the ones that are imported are loaded already.
 *
 * `--single-threaded-gc` shortens full collections on two processors, but only Node's command line can set
 * it: V8 crashes when concurrent marking is switched off in a running process.
 */
import { setFlagsFromString } from 'node:v8'
import { loadFfi } from '../../../shared/io/ffi.ts'
import { tuneTiering } from '../../../shared/io/process/tiering.ts'

loadFfi()
// For the first `listen`, the global `performance`, and pino.
for (const name of ['cluster', 'perf_hooks', 'worker_threads']) process.getBuiltinModule(name)

// The path of a request consists of many small functions, and V8's default budget does not inline the
// longer paths completely. Measured per command, in process: 10 to 15 % less time. A higher budget brings
// no measurable gain, and costs memory: 4 MB at 3000, 12 MB at 4000.
setFlagsFromString('--max-inlined-bytecode-size-cumulative=2000')
// The heap's young generation starts at 1 MiB and doubles when many objects in it survive: a start had a
// dozen collections, which moved its objects to the old generation, and the first seconds often a full
// collection. The server bounds the size later (young-heap.ts).
setFlagsFromString('--semi-space-growth-factor=8')
// When little is allocated, V8 leaves the old generation hardly any room to grow, and the first snapshot
// then began with a full collection. With a fixed factor, the heap may double between two of them.
setFlagsFromString('--heap-growing-percent=100')
// V8 discards the code of a function that has not run during six full collections, and loading 200 MB
// causes as many. The warm-up would be lost, and each save and each failover would compile its code anew.
setFlagsFromString('--no-flush-bytecode')
tuneTiering()
