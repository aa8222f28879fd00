/** The control plane's share of the descriptors of its process. */
import type { ConfigStore } from '../config/store.ts'
import type { Descriptors } from '../io/net/descriptors.ts'
import { Connections } from './connections.ts'

export interface Room {
  /** Those of all addresses of control-bind. */
  readonly connections: Connections
  /** Whether a descriptor (-1: unknown) is one of the last. */
  readonly full: (fd: number) => boolean
}

/** The most connections, by the limit on open files: `short` has no room for them beside `maxclients`. */
const MOST = { ample: 128, short: 32, tight: 8 }

export function roomBy(store: ConfigStore, descriptors: Descriptors): Room {
  const most = (): number => {
    if (descriptors.tight) return MOST.tight
    // Twice the connections: the process has files and sockets of its own, too.
    return descriptors.scarce(store.number('maxclients') + 2 * MOST.ample) ? MOST.short : MOST.ample
  }
  return {
    connections: new Connections(most),
    full: fd => descriptors.scarce(fd, true),
  }
}
