/*
 * Replaces typescript-modules.ts in the bundles of dist/: the stack trace of a crash refers to lines of the
 * sources, a thread's program is started directly, and code still loads after an upgrade has removed
 * its file.
 */
import { existsSync, readFileSync } from 'node:fs'
import type { SourceMap, SourceOrigin } from 'node:module'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { Worker, WorkerOptions } from 'node:worker_threads'

const maps = new Map<string, SourceMap | null>()

/** Takes 0.1 to 0.2 s the first time: a map is as large as its program. */
function mapOf(file: string): SourceMap | null {
  let map = maps.get(file)
  if (map === undefined) {
    const { SourceMap } = process.getBuiltinModule('node:module')
    try {
      map = new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')))
    } catch {
      map = null
    }
    maps.set(file, map)
  }
  return map
}

/** A position in a bundle as one in the source, if that is known. */
function inSource(position: string, file: string, line: string, column: string): string {
  const origin = mapOf(file)?.findOrigin(Number(line), Number(column)) as SourceOrigin | undefined
  if (origin?.fileName === undefined) return position
  return `${resolve(dirname(file), origin.fileName)}:${origin.lineNumber}:${origin.columnNumber}`
}

// Not for every trace: Node reads that of each socket error, and clients would wait for the map.
process.on('uncaughtExceptionMonitor', error => {
  if (error?.stack) error.stack = error.stack.replace(/(?<=[ (])(\/.+\.js):(\d+):(\d+)/g, inSource)
})

/** A compressed copy of the program's parts (bundle/lazy-parts.ts). */
let copy: Buffer | null = null

function removedCode(file: URL): string | undefined {
  if (copy === null || existsSync(file)) return undefined
  return JSON.parse(process.getBuiltinModule('node:zlib').gunzipSync(copy).toString())[
    basename(file.pathname)
  ]
}

/** @param directory that of the program's files */
export function keepLazyParts(directory: string): void {
  copy = readFileSync(join(directory, 'lazy-parts.json.gz'))
  process.getBuiltinModule('node:module').registerHooks({
    resolve(specifier, context, next) {
      if (!/^[./].*\.js$/.test(specifier)) return next(specifier, context)
      // The program of a pod runs in the same process, and has parts of its own.
      const from = context.parentURL?.startsWith('file:')
        ? dirname(fileURLToPath(context.parentURL))
        : directory
      const file = pathToFileURL(resolve(from, specifier))
      return existsSync(file) ? next(specifier, context) : { url: file.href, shortCircuit: true }
    },
    load(url, context, next) {
      const source = url.startsWith('file:') ? removedCode(new URL(url)) : undefined
      return source === undefined ? next(url, context) : { format: 'commonjs', source, shortCircuit: true }
    },
  })
}

/** @param file URL of the thread's program */
export function startWorker(file: URL, options: WorkerOptions = {}): Worker {
  const code = removedCode(file)
  const { Worker } = process.getBuiltinModule('node:worker_threads')
  return new Worker(code ?? file, { ...options, eval: code !== undefined })
}
