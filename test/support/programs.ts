/*
 * The programs that tests start: the bundles of dist/, which ship and start in a third of the time, or with
 * FORM=sources the sources. A separate test (forms.test.ts) checks that both behave alike.
 */
import { join } from 'node:path'
import { bundle } from '../../bundle/bundle.ts'

const root = join(import.meta.dirname, '../..')

export const node = process.execPath

export type Program = 'server' | 'sentinel' | 'proxy' | 'cli'
export type Form = 'bundle' | 'sources'

const chosen: Form = process.env.FORM === 'sources' ? 'sources' : 'bundle'

/** IO_THREADS=3 starts the tests' servers with that many threads, unless a test names a number itself. */
export const ioThreads: readonly string[] = process.env.IO_THREADS
  ? ['--io-threads', process.env.IO_THREADS]
  : []

/** The file that Node runs. */
export function program(name: Program, form = chosen): string {
  return form === 'sources' ? join(root, name, 'main.ts') : join(root, 'dist', name, 'main.js')
}

/** Set when the bundles have already been checked, for the child processes. */
const MARK = 'HOLDFAST_TEST_PROGRAMS'

/** Rebuilds the bundles if the sources have changed. vitest calls it once per run (`globalSetup`). */
export default async function preparePrograms(): Promise<void> {
  if (process.env[MARK] !== undefined) return
  await bundle()
  process.env[MARK] = 'fresh'
}
