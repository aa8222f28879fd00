// A plain `holdfast up`. Only for a sandbox, where its default ports are free, and whose end is also its own.
import { execFile, execFileSync, spawn } from 'node:child_process'
import { existsSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Layout, layout, type Program, proxyOffset } from '../../../cli/core/local/layout.ts'
import { until } from '../clock.ts'

const cli = join(import.meta.dirname, '../../../dist/cli/main.js')
const port = 6379
export const proxyPort = port + proxyOffset

/** A gigabyte of writes outgrows the default backup-max-size, with or without faults. */
const onlyShortBackups = /^mymaster: 1 problem$.*^warning: Backups do not go back far enough/ms

export interface Up extends Layout {
  objection(tool: string): Promise<string | undefined>
}

/** Runs a tool of `holdfast`. @returns its output if it fails */
export function objectionOf(...args: string[]): Promise<string | undefined> {
  return new Promise(resolve =>
    execFile(process.execPath, [cli, ...args], (error, out, err) =>
      resolve(error === null ? undefined : `holdfast ${args[0]} exits with ${error.code}:\n${out}${err}`),
    ),
  )
}

export async function startUp(directory: string, ...flags: string[]): Promise<Up> {
  const data = join(directory, 'data')
  const log = openSync(join(directory, 'up.log'), 'a')
  execFileSync('ip', ['link', 'set', 'lo', 'up'])
  spawn(process.execPath, [cli, 'up', '--data', data, '--no-password', ...flags], {
    stdio: ['ignore', log, log],
  })
  const objection = async (tool: string) => {
    const text = await objectionOf(tool, '--data', data)
    if (text === undefined || onlyShortBackups.test(text)) return undefined
    // Each start of the tool takes the processor from the servers.
    await sleep(1500)
    return text
  }
  await until(() => objection('status'))
  return { ...layout({ port, sentinelPort: 26379, shards: 0, busPort: 0 }, data), objection }
}

export function pidOf({ pidPath }: Pick<Program, 'pidPath'>): number {
  return Number.parseInt(readFileSync(pidPath, 'latin1'), 10)
}

/** The supervisor will start it again. */
export function kill(program: Program): Promise<void> {
  const pid = pidOf(program)
  process.kill(pid, 'SIGKILL')
  return until(() => (existsSync(`/proc/${pid}`) ? `the killed ${program.name} is still there` : undefined))
}
