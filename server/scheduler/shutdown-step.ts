/** What the parts of a server do before its process ends. */
import type { Task } from './task.ts'

export interface ShutdownOptions {
  save: boolean | null
  now: boolean
  force: boolean
  /**
   * A primary first hands over to a replica, through the sentinels that watch it or, if there are none, by
   * itself.
   */
  failover: boolean
  /** A primary of a cluster refuses to shut down while it has slots. */
  safe?: boolean
}

/** Returns false when it failed and the process should go on. */
export type ShutdownStep = (options: ShutdownOptions, abandoned: () => boolean) => Task<boolean>
