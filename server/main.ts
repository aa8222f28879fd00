/*
 * The entry point of the data server. Like redis-server, it becomes a sentinel with --sentinel or under the
 * name redis-sentinel. The server itself knows nothing of sentinels.
 */
import '../shared/io/process/entry.ts'
import { basename } from 'node:path'

const [, called = '', ...args] = process.argv
const isSentinel = args.includes('--sentinel') || basename(called).includes('redis-sentinel')
const checksAof = basename(called).includes('redis-check-aof')

void import('../shared/io/typescript-modules.ts')
  .then(async () => (isSentinel ? import('../sentinel/boot.ts') : import('./boot.ts')))
  .then(boot => boot.start(checksAof ? ['--check-aof', ...args] : args))
