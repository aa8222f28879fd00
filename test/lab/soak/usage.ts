// What the soak measures, and by how much each figure may rise.
import { readdirSync, type Stats, statSync } from 'node:fs'
import { join } from 'node:path'
import { rssBytes } from '../../benchmark/process-usage.ts'
import type { Tolerance } from './flatness.ts'

const mebibyte = 2 ** 20

export const tolerances = {
  'memory MiB': { amount: 8, share: 0.05 },
  descriptors: { amount: 3, share: 0 },
  'disk MiB': { amount: 1, share: 0.5 },
  'median ms': { amount: 1, share: 1 },
  'p99 ms': { amount: 20, share: 1 },
} satisfies Record<string, Tolerance>

export type Measure = keyof typeof tolerances
export type Usage = Partial<Record<Measure, number>>
/** By the name of a process or an application, and `backups`. */
export type Sample = Record<string, Usage>

const statOf = (path: string): Stats | undefined => statSync(path, { throwIfNoEntry: false })

/** None if it was removed meanwhile. */
function pathsIn(directory: string): string[] {
  try {
    return readdirSync(directory).map(name => join(directory, name))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    return []
  }
}

export function mebibytesIn(path: string): number {
  const stat = statOf(path)
  if (!stat?.isDirectory()) return (stat?.size ?? 0) / mebibyte
  return pathsIn(path).reduce((sum, each) => sum + mebibytesIn(each), 0)
}

/** @param path its files. Those that are deleted and still open take room too. */
export function usageOf(pid: number, path: string): Usage {
  const descriptors = pathsIn(`/proc/${pid}/fd`)
  const deleted = descriptors.filter(each => statOf(each)?.nlink === 0)
  return {
    'memory MiB': rssBytes(pid) / mebibyte,
    descriptors: descriptors.length,
    'disk MiB': [path, ...deleted].reduce((sum, each) => sum + mebibytesIn(each), 0),
  }
}
