/**
 * The file descriptors of the process: the limit, how many clients it allows, and whether the descriptors
 * needed for saves, logs and links are running out. Log lines and errors are Redis's.
 *
 * Redis reserves 32 for itself. Node needs about twenty before the first client, and more if the
 * configuration requires files and sockets; so the reserve is computed from those in use and those planned,
 * and is at least 32. Some more are kept for servers, sentinels and tools (shared/net/reserve.ts).
 *
 * Node raises the soft limit to the hard one when it starts; Redis does this itself and logs it.
 */
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'
import type { Log } from '../../ports/log.ts'
import { limitOpenFiles } from '../libc.ts'

const KEPT_MIN = 32
/** Reserved for the process itself: a save, a rewrite and a name lookup at the same time. */
const SPARE = 6
/** Reserved for probes and scrapes of the control plane; not available to clients. */
const PROBES = 2
/** The most that are kept for peers; with a low limit, a quarter of what Redis would give to clients. */
const PEERS_MAX = 64
/** Those of a thread's event loop. */
export const THREAD_DESCRIPTORS = 6
/** Below this limit, a thread's descriptors are too expensive. */
const TIGHT = 1024

export class Descriptors {
  readonly forPeers: number
  /** The limit on open descriptors; Infinity when there is none. */
  private limit: number
  /** Number of descriptors that are not available to clients. */
  private readonly kept: number
  private readonly forProbes: number

  /**
   * @param planned how many descriptors the process will open besides those of its clients
   * @param controlled whether it has a control plane
   * @param optional how many more it will keep, unless descriptors are `tight`
   */
  constructor(planned: number, controlled: boolean, optional = 0) {
    this.limit = openFilesLimit()
    this.forProbes = controlled ? PROBES : 0
    const further = this.tight ? 0 : optional
    const own = Math.max(KEPT_MIN, openNow() + planned + further + this.forProbes + SPARE)
    this.forPeers = Math.max(0, Math.min(PEERS_MAX, Math.floor((this.limit - own) / 4)))
    this.kept = own + this.forPeers
  }

  /** Whether there are so few that optional threads should be avoided. */
  get tight(): boolean {
    return this.limit < TIGHT
  }

  /** How many are available to clients. */
  get room(): number {
    return this.limit - this.kept
  }

  /** How many of `maxclients` clients are possible, after raising the limit if the system allows it. */
  fit(maxclients: number, log: Log): number {
    const wanted = maxclients + this.kept
    if (this.limit >= wanted) return maxclients
    const before = this.limit
    if (limitOpenFiles(wanted)) {
      this.limit = wanted
      const from = `(it was originally set to ${before})`
      log.notice(`Increased maximum number of open files to ${wanted} ${from}.`)
      return maxclients
    }
    const { room } = this
    if (room < 1) return 0
    log.warning(
      `You requested maxclients of ${maxclients} requiring at least ${wanted} max file descriptors.`,
    )
    log.warning(
      `Server can't set maximum open files to ${wanted} because of OS error: Operation not permitted.`,
    )
    log.warning(
      `Current maximum open files is ${before}. maxclients has been reduced to ${room} to compensate for ` +
        "low ulimit. If you need higher maxclients increase 'ulimit -n'.",
    )
    return room
  }

  /** The fatal error when `fit` has found no descriptor for any client. */
  shortage(maxclients: number): string {
    return (
      `Your current 'ulimit -n' of ${this.limit} is not enough for the server to start. Please increase ` +
      `your open file limit to at least ${maxclients + this.kept}. Exiting.`
    )
  }

  /**
   * Whether a socket just accepted took one of the last descriptors: the system assigns the lowest free one,
   * so its number shows how many are in use.
   * @param fd -1 where the platform hides it
   * @param probe for the control plane, which may use a few more than clients
   */
  scarce(fd: number, probe = false): boolean {
    return fd >= this.limit - SPARE - (probe ? 0 : this.forProbes)
  }

  /** Whether the next socket would be `scarce`, or within `margin` descriptors of that. */
  exhausted(margin = 0): boolean {
    try {
      const fd = openSync('/dev/null', 'r')
      closeSync(fd)
      return this.scarce(fd + margin)
    } catch (error) {
      return (error as NodeJS.ErrnoException).code === 'EMFILE'
    }
  }
}

/** The soft limit on open files. */
function openFilesLimit(): number {
  try {
    const soft = /^Max open files +(\w+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1]
    if (soft !== undefined) return soft === 'unlimited' ? Number.POSITIVE_INFINITY : Number(soft)
  } catch {}
  return reportedLimit()
}

/** The limit on systems without /proc, from the diagnostic report, which takes some milliseconds. */
function reportedLimit(): number {
  // Omits the network interfaces, whose names it would look up.
  const report = process.report as NodeJS.ProcessReport & { excludeNetwork: boolean }
  const { excludeNetwork } = report
  report.excludeNetwork = true
  const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft?: unknown } } }
  report.excludeNetwork = excludeNetwork
  const soft = Number(userLimits?.open_files?.soft)
  return Number.isFinite(soft) ? soft : Number.POSITIVE_INFINITY
}

function openNow(): number {
  try {
    // One of the entries is the descriptor of the directory itself.
    return readdirSync('/dev/fd').length - 1
  } catch {
    return KEPT_MIN - SPARE
  }
}
