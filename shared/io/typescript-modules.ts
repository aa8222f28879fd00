/*
 * Runs the sources, where the bundles have bundled-modules.ts. It resolves the project's own imports without
 * the disk, which shortens a start.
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
