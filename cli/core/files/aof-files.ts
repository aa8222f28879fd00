/** Finds the data files that a path means. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { orCannot } from '../errors/failure.ts'
import { Mistake } from '../errors/mistake.ts'

/** A file stands for itself; a directory for the manifest in it, or in its `appendonlydir`. */
export function findAof(path: string): string {
  if (!orCannot(`read ${path}`, () => statSync(path)).isDirectory()) return path
  const inner = join(path, 'appendonlydir')
  const directory = existsSync(inner) ? inner : path
  const names = orCannot(`read ${directory}`, () => readdirSync(directory))
  const [manifest, ...others] = names.filter(isManifest)
  if (manifest === undefined) throw new Mistake(`${directory} holds no manifest of an append only file.`)
  if (others.length > 0) throw new Mistake(`${directory} holds several manifests; name one of them.`)
  return join(directory, manifest)
}

/**
 * A file stands for itself; a directory for the RDB files and append only files in it, and for the manifests
 * in its subdirectories, because `appenddirname` may be any name.
 */
export function dataFilesAt(path: string): string[] {
  if (path === '-' || !orCannot(`read ${path}`, () => statSync(path)).isDirectory()) return [path]
  const names = orCannot(`read ${path}`, () => readdirSync(path)).sort()
  const manifests = names.filter(isManifest)
  const isPart = (name: string) =>
    /\.\d+\.(base|incr)\.(rdb|aof)$/.test(name) &&
    manifests.some(each => name.startsWith(each.slice(0, -'manifest'.length)))
  const single = names.filter(name => /\.(rdb|aof)$/.test(name) && !name.startsWith('temp-') && !isPart(name))
  const below = names.flatMap(name => manifestsIn(join(path, name), name === 'appendonlydir'))
  const all = [...[...single, ...manifests].map(name => join(path, name)), ...below]
  if (all.length === 0) throw new Mistake(`${path} holds no RDB file and no append only file.`)
  return all
}

/** @param isNeeded whether it is a mistake if the directory cannot be read; lost+found never can */
function manifestsIn(directory: string, isNeeded: boolean): string[] {
  try {
    const names = orCannot(`read ${directory}`, () => readdirSync(directory))
    return names.filter(isManifest).map(name => join(directory, name))
  } catch (error) {
    if (isNeeded) throw error
    return []
  }
}

function isManifest(name: string): boolean {
  return name.endsWith('.manifest') && !name.startsWith('temp-')
}
