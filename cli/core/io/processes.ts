/** What the system tells of another process: through /proc, or as on macOS through `ps` and `lsof`. */
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'

const HAS_PROC = existsSync('/proc/self/cmdline')

export function commandLine(pid: number): string {
  if (!HAS_PROC) return outputOf('ps', '-o', 'command=', '-p', `${pid}`)
  return unlessGone(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')) ?? ''
}

export function workingDirectory(pid: number): string | undefined {
  return HAS_PROC ? unlessGone(() => readlinkSync(`/proc/${pid}/cwd`)) : lsof(pid, 'cwd')[0]
}

export function openFiles(pid: number): string[] {
  if (!HAS_PROC) return lsof(pid, '^cwd')
  const descriptors = unlessGone(() => readdirSync(`/proc/${pid}/fd`)) ?? []
  return descriptors.flatMap(fd => unlessGone(() => readlinkSync(`/proc/${pid}/fd/${fd}`)) ?? [])
}

/** Leaves out the paths that it has escaped, which would pass for other files. */
function lsof(pid: number, descriptors: string): string[] {
  const fields = outputOf('lsof', '-nPa', '-Fn', '-d', descriptors, '-p', `${pid}`)
  return fields.match(/(?<=^n)[^\\\n]+$/gm) ?? []
}

function outputOf(program: string, ...args: string[]): string {
  return spawnSync(program, args, { encoding: 'utf8' }).stdout ?? ''
}

function unlessGone<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
