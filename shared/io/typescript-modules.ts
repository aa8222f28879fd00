/*
 * Tells Node that every .ts file of this project is an ES module.
 *
 * The package.json next to each main.ts has no "type" (main.ts explains why), so Node would read every other
 * file there twice: as CommonJS, which fails, then as an ES module, with a warning. The hook sets the format
 * instead; Node's own loader still reads the file and strips the types.
 *
 * Hooks do not apply to worker threads, so threads are started with startWorker(), which loads this file
 * first. Run scripts that import server/ or sentinel/ without main.ts as `node --import
 * ./shared/io/typescript-modules.ts script.ts`.
 */
import { registerHooks } from 'node:module'
import { Worker, type WorkerOptions } from 'node:worker_threads'

const projectRoot = new URL('../../', import.meta.url).href
const dependencies = new URL('node_modules/', projectRoot).href

function isOurs(url: string): boolean {
  return url.startsWith(projectRoot) && url.endsWith('.ts') && !url.startsWith(dependencies)
}

registerHooks({
  // Node would look at the disk for each of several thousand imports.
  resolve(specifier, context, nextResolve) {
    const { parentURL = '' } = context
    const url = specifier.startsWith('.') && isOurs(parentURL) ? new URL(specifier, parentURL).href : ''
    return isOurs(url) ? { url, shortCircuit: true } : nextResolve(specifier, context)
  },
  load(url, context, nextLoad) {
    return nextLoad(url, isOurs(url) ? { ...context, format: 'module-typescript' } : context)
  },
})

/** Only a bundle has a copy of its parts (bundled-modules.ts). */
export function keepLazyParts(_directory: string): void {}

/**
 * Starts a worker thread on a .ts file of this project.
 * @param file URL of the file, usually `new URL('./name.ts', import.meta.url)`
 */
export function startWorker(file: URL, options: WorkerOptions = {}): Worker {
  return new Worker(file, {
    ...options,
    execArgv: ['--import', import.meta.url, ...(options.execArgv ?? [])],
  })
}
