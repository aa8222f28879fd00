// A CPU limit as a container has it: a cgroup whose processes all stop when they have used a period's quota.
import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const isVersion2 = existsSync('/sys/fs/cgroup/cgroup.controllers')
const root = isVersion2 ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu'
/** The kernel's default. */
const periodUs = 100_000

/** @param percent of one processor @returns the path of a cgroup, which is removed after this process ends */
export function createCgroup(percent: number): string {
  try {
    const path = mkdtempSync(join(root, 'holdfast-lab-'))
    // It must be empty for that, and after Ctrl-C the sandbox outlives this process.
    const remove = 'cat; for _ in $(seq 30); do rmdir "$0" && break; sleep 1; done'
    spawn('sh', ['-c', remove, path], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] }).unref()
    writeFileSync(join(path, isVersion2 ? 'cpu.max' : 'cpu.cfs_quota_us'), `${(periodUs * percent) / 100}`)
    return path
  } catch (error) {
    throw new Error(
      `CPU_PERCENT needs root, and the cpu controller in ${root} (${(error as Error).message}).`,
    )
  }
}

/** Its later children are limited too. */
export function limit(cgroup: string, pid: number): void {
  writeFileSync(join(cgroup, 'cgroup.procs'), `${pid}`)
}

export function throttling(cgroup: string): string {
  const stat = readFileSync(join(cgroup, 'cpu.stat'), 'latin1')
  const [periods, throttled] = stat.match(/(?<=^nr_(periods|throttled) )\d+/gm)!
  return `The CPU limit was reached in ${throttled} of ${periods} periods.`
}
