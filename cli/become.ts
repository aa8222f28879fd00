/* Turns this process into a server or a sentinel. */
import { extname, join } from 'node:path'

export type Kind = 'server' | 'sentinel'

/** The file that Node runs for a server or a sentinel: a bundle if this is one, else the source. */
export function entryPoint(kind: Kind): string {
  return join(import.meta.dirname, '..', kind, `main${extname(import.meta.filename)}`)
}

/**
 * Runs an entry point as if this process had been started with it.
 * @param program the file with which the process starts itself again, as a daemon for example
 */
export async function become(kind: Kind, args: readonly string[], program = entryPoint(kind)): Promise<void> {
  process.argv = [process.execPath, program, ...args]
  await (kind === 'server' ? import('../server/main.ts') : import('../sentinel/main.ts'))
}
