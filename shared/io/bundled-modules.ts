/*
 * Replaces typescript-modules.ts in the bundles of dist/: the stack trace of a crash refers to lines of the
 * sources, and a thread's program is started directly.
 */
import { readFileSync } from 'node:fs'
import type { SourceMap, SourceOrigin } from 'node:module'
import { dirname, resolve } from 'node:path'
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

/** @param file URL of the thread's program */
export function startWorker(file: URL, options: WorkerOptions = {}): Worker {
  return new (process.getBuiltinModule('node:worker_threads').Worker)(file, options)
}
