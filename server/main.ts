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
    // Unless NODE_COMPILE_CACHE names a place, compiled code is kept where only the installing user can
    // write. A portable cache serves other users too, as in the image.
    const { enableCompileCache } = process.getBuiltinModule('node:module')
    enableCompileCache({
      directory: `${__dirname}/../node_modules/.cache/node-compile-cache`,
      portable: true,
    })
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
