/*
 * The entry point of the proxy: checks the version of Node, then calls boot.ts. It has no import, export or
 * type, so that an old Node can read it; sentinel/main.ts explains how.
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
    import('../shared/io/typescript-modules.ts')
      .then(() => import('./boot.ts'))
      .then(boot => boot.start(process.argv.slice(2)))
  }
}
