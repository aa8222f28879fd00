/* Turns this process into a server, a sentinel or a proxy. */
import { extname, join } from 'node:path'

export type Kind = 'server' | 'sentinel'
export type Program = Kind | 'proxy'

/** The file that Node runs for a program: a bundle if this is one, else the source. */
export function entryPoint(kind: Program | 'cli'): string {
  return join(import.meta.dirname, '..', kind, `main${extname(import.meta.filename)}`)
}

/**
 * Runs an entry point as if this process had been started with it.
 * @param program the file with which the process starts itself again, as a daemon for example
 */
export async function become(
  kind: Program,
  args: readonly string[],
  program = entryPoint(kind),
): Promise<void> {
  process.argv = [process.execPath, program, ...args]
  if (kind === 'proxy') await import('../proxy/main.ts')
  else await (kind === 'server' ? import('../server/main.ts') : import('../sentinel/main.ts'))
}
