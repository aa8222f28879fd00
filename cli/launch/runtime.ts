/* What Holdfast needs of the Node that runs it. */
import { isBuiltin } from 'node:module'

export const NEEDED_MAJOR = 26

/** Whether this process can be a server. */
export function isSuitable(): boolean {
  return Number.parseInt(process.versions.node, 10) >= NEEDED_MAJOR && isBuiltin('node:ffi')
}
