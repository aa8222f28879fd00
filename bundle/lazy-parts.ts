/** Makes the copy of the parts that requests load, which server/io/lazy-module.ts keeps in memory. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { OutputChunk } from 'rolldown'
import { COMMAND_DOCS } from './command-docs.ts'

/** @param chunks all that were made for the server, of which `main` is loaded at the start */
export function writeLazyParts(directory: string, main: OutputChunk, chunks: readonly OutputChunk[]): void {
  const sources = main.moduleIds.filter(id => /\/server\/io\/[^/]+\.ts$/.test(id)).flatMap(lazySourcesOf)
  sources.push(COMMAND_DOCS)
  const parts = new Set(sources.map(source => chunks.find(chunk => chunk.facadeModuleId === source)!))
  for (const { imports } of parts) {
    for (const chunk of chunks) if (chunk !== main && imports.includes(chunk.fileName)) parts.add(chunk)
  }
  const codes = Object.fromEntries(Array.from(parts, ({ fileName, code }) => [fileName, code]))
  writeFileSync(join(directory, 'lazy-parts.json.gz'), gzipSync(JSON.stringify(codes)))
}

/** A module that calls `lazyModule` names them in `new URL` or in a `require`. */
function lazySourcesOf(id: string): string[] {
  const code = readFileSync(id, 'utf8')
  const named = code.includes('lazyModule') ? code.matchAll(/\('(\.[^']+\.ts)'/g) : []
  return Array.from(named, ([, specifier]) => resolve(dirname(id), specifier!))
}
