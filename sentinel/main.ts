/* The entry point of the sentinel. */
import '../shared/io/process/entry.ts'

void import('../shared/io/typescript-modules.ts')
  .then(() => import('./boot.ts'))
  .then(boot => boot.start(process.argv.slice(2)))
