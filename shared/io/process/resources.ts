/**
 * Measures what the machine has left for this process. Disks are asked in the background, one question at a
 * time, because a mount may hang. Only Linux tells the wait for a processor and the memory of all processes.
 */
import { readFileSync, statfs } from 'node:fs'
import { totalmem } from 'node:os'
import { resolve } from 'node:path'
import type { CpuShares, DiskSpace, Resources } from '../../ports/process.ts'
import { beat } from '../beat.ts'

const PERIOD_MS = 5000
/** The processor is judged over so many periods. */
const PERIODS = 2

type Disk = 'disk' | 'backupDisk'

/** Empty if it cannot be read. */
function read(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}

/** What this process may take: the limit of its container, else the memory of the machine. It may change. */
export function memoryLimit(): number {
  return Math.min(process.constrainedMemory() || Number.POSITIVE_INFINITY, totalmem())
}

/** Only anonymous pages count: the system gives up its cache of files before it kills anybody. */
function measureMemory(): Resources['memory'] {
  const limit = memoryLimit()
  const shared =
    limit < totalmem()
      ? usedInCgroup()
      : 1024 * Number(/^AnonPages: +(\d+)/m.exec(read('/proc/meminfo'))?.[1])
  return { limit, used: shared || 0 }
}

function usedInCgroup(): number {
  const groups = read('/proc/self/cgroup')
  const v1 = /:memory:(.*)/.exec(groups)?.[1]
  const root = `/sys/fs/cgroup${v1 === undefined ? '' : '/memory'}`
  // A container may have its own group mounted as the root.
  const stat =
    read(`${root}${v1 ?? /^0::(.*)/m.exec(groups)?.[1]}/memory.stat`) || read(`${root}/memory.stat`)
  return Number(/^(?:anon|total_rss) (\d+)/m.exec(stat)?.[1])
}

export class ResourceGauge implements Resources {
  disk: DiskSpace | null = null
  backupDisk: DiskSpace | null = null
  diskChecks = 0
  readonly checkDisk: () => void
  cpu: CpuShares | null = null
  private measured: Resources['memory'] | null = null
  private readonly asked = new Set<Disk>()
  /** Nanoseconds, the oldest first. */
  private readonly times: { at: number; ran: number; waited: number }[] = []

  /** @param backupTo returns the store that this directive names, or '' */
  constructor(backupTo: () => string = () => '') {
    const askDisks = (): void => {
      this.ask('disk', '.')
      const to = backupTo()
      if (to !== '' && !to.startsWith('s3://')) this.ask('backupDisk', to)
      else this.backupDisk = null
    }
    this.checkDisk = askDisks
    setImmediate(askDisks)
    beat.every(PERIOD_MS, () => {
      askDisks()
      this.measureProcessor()
      this.measured = null
    })
  }

  get memory(): Resources['memory'] {
    return (this.measured ??= measureMemory())
  }

  private ask(which: Disk, directory: string): void {
    if (this.asked.has(which)) return
    this.asked.add(which)
    statfs(directory, (error, stats) => {
      this.asked.delete(which)
      if (which === 'disk') this.diskChecks++
      this[which] = null
      // Not every file system tells its size, or counts its inodes.
      if (error !== null || stats.blocks === 0) return
      const free = stats.files > 0 && stats.ffree === 0 ? 0 : stats.bavail * stats.frsize
      try {
        this[which] = { path: resolve(directory), free, total: stats.blocks * stats.frsize }
      } catch {
        // The working directory has been removed.
      }
    })
  }

  /** The wait includes the time for which a cgroup's quota has held the thread back. */
  private measureProcessor(): void {
    const [ran, waited] = read('/proc/self/schedstat').split(' ').map(Number)
    if (!ran || waited === undefined) return
    const at = performance.now() * 1e6
    if (this.times.push({ at, ran, waited }) <= PERIODS) return
    const then = this.times.shift()!
    const share = (ns: number): number => Math.min(1, ns / (at - then.at))
    this.cpu = { running: share(ran - then.ran), waiting: share(waited - then.waited) }
  }
}
