/* What a server, a sentinel and a proxy do before they load their code. */
import '../check-node.ts'
import { resolve } from 'node:path'

// Unless NODE_COMPILE_CACHE names a place, compiled code is kept where only the installing user can write. A
// portable cache serves other users too, as in the image.
process.getBuiltinModule('node:module').enableCompileCache({
  directory: resolve(import.meta.dirname, '../../../node_modules/.cache/node-compile-cache'),
  portable: true,
})
// By default Node opens its debugger to every local user at this signal.
process.on('SIGUSR1', () => {})
// At this signal Redis 7.2 logs its stack and goes on; the default would end the process.
process.on('SIGALRM', () => {})
