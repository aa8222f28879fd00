/** Finds the append only file that a path means. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { Mistake } from '../mistake.ts'
import { orCannot } from './failure.ts'

/** A file stands for itself; a directory for the manifest in it, or in its `appendonlydir`. */
export function findAof(path: string): string {
  if (!orCannot(`read ${path}`, () => statSync(path)).isDirectory()) return path
  const inner = join(path, 'appendonlydir')
  const directory = existsSync(inner) ? inner : path
  const names = orCannot(`read ${directory}`, () => readdirSync(directory))
  const [manifest, ...others] = names.filter(name => name.endsWith('.manifest') && !name.startsWith('temp-'))
  if (manifest === undefined) throw new Mistake(`${directory} holds no manifest of an append only file.`)
  if (others.length > 0) throw new Mistake(`${directory} holds several manifests; name one of them.`)
  return join(directory, manifest)
}
