/** Makes the copy of a program's later parts and threads, for shared/io/bundled-modules.ts. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import type { OutputChunk } from 'rolldown'

/** @param chunks all that were made for the program, of which `main` is loaded at the start */
export function writeLazyParts(directory: string, main: OutputChunk, chunks: readonly OutputChunk[]): void {
  const codes = Object.fromEntries(
    chunks.filter(each => each !== main).map(each => [each.fileName, each.code]),
  )
  writeFileSync(join(directory, 'lazy-parts.json.gz'), gzipSync(JSON.stringify(codes)))
}
