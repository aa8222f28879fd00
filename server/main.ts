/*
 * The entry point of the data server: checks the version of Node, then calls boot.ts.
 *
 * A Node that is too old for the rest must be able to read this file and say so in one plain sentence. Such a
 * Node cannot read TypeScript, but it runs a file of any name as CommonJS if the nearest package.json has no
 * "type"; so server/package.json has none, and this file contains no import, export or type. Therefore Node
 * has to be told that the other files below server/ are ES modules, which shared/io/typescript-modules.ts
 * does.
 */
{
  const needed = 26
  const running = process.versions.node
  if (Number(running.split('.')[0]) < needed) {
    process.stderr.write(
      `Holdfast needs Node ${needed} or newer, but Node ${running} ran it: run "npm ci" in its directory, ` +
        'then start it with node_modules/.bin/node in place of node.\n',
    )
    process.exitCode = 1
  } else if (!process.getBuiltinModule('node:module').isBuiltin('node:ffi')) {
    process.stderr.write(
      `Holdfast needs node:ffi, which this Node ${running} lacks or has switched off: run "npm ci" in its ` +
        'directory, then start it with node_modules/.bin/node in place of node.\n',
    )
    process.exitCode = 1
  } else {
    // The path of a request consists of many small functions, and V8's default budget does not inline the
    // longer paths completely. Measured per command, in process: 10 to 15 % less time. A higher budget brings
    // no measurable gain, and costs memory: 4 MB at 3000, 12 MB at 4000.
    const { setFlagsFromString } = process.getBuiltinModule('node:v8')
    setFlagsFromString('--max-inlined-bytecode-size-cumulative=2000')
    // The heap's young generation starts at 1 MiB and doubles when many objects in it survive: a start had a
    // dozen collections, which moved its objects to the old generation, and the first seconds often a full
    // collection. The server bounds the size later (io/process/young-heap.ts).
    setFlagsFromString('--semi-space-growth-factor=8')
    // When little is allocated, V8 leaves the old generation hardly any room to grow, and the first snapshot
    // then began with a full collection. With a fixed factor, the heap may double between two of them.
    setFlagsFromString('--heap-growing-percent=100')
    // V8 discards the code of a function that has not run during six full collections, and loading 200 MB
    // causes as many. The warm-up would be lost, and each save and each failover would compile its code anew.
    setFlagsFromString('--no-flush-bytecode')
    // Compiled code is cached next to the dependencies, where only the installing user can write: this halves
    // the time of a start. If the directory is read-only, Node does without.
    const { enableCompileCache } = process.getBuiltinModule('node:module')
    enableCompileCache(`${__dirname}/../node_modules/.cache/node-compile-cache`)
    // By default Node opens its debugger to every local user at this signal.
    process.on('SIGUSR1', () => {})
    // At this signal Redis 7.2 logs its stack and goes on; the default would end the process.
    process.on('SIGALRM', () => {})
    // Like redis-server, this program becomes a sentinel with --sentinel or under the name redis-sentinel.
    // The server itself knows nothing of sentinels.
    const { basename } = process.getBuiltinModule('node:path')
    const [, called, ...args] = process.argv
    const isSentinel = args.includes('--sentinel') || basename(called).includes('redis-sentinel')
    const checksAof = basename(called).includes('redis-check-aof')
    import('../shared/io/typescript-modules.ts')
      .then(() => (isSentinel ? import('../sentinel/boot.ts') : import('./boot.ts')))
      .then(boot => boot.start(checksAof ? ['--check-aof', ...args] : args))
  }
}
